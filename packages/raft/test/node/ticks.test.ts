import { VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { Ticks } from '../../src/node/ticks.ts'

const TICK_MS = 50
/** The follower's election timeout, in ticks. */
const TIMEOUT = 20

/** A fake follower that counts ticks until its election timeout, and counts timer wake-ups. */
function follower() {
  const clock = new VirtualClock()
  const seen = { counted: 0, wakeUps: 0, missedAt: undefined as number | undefined }
  const start = clock.now()
  const ticks = new Ticks({
    clock: {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      schedule: (delay, run) =>
        clock.schedule(delay, () => {
          seen.wakeUps++
          run()
        }),
    },
    tickMs: TICK_MS,
    idleTicks: () => Math.max(0, TIMEOUT - seen.counted - 1),
    count: () => void seen.counted++,
    onTick: () => {
      if (++seen.counted >= TIMEOUT) seen.missedAt ??= clock.now() - start
    },
  })
  const hear = () => {
    ticks.catchUp()
    seen.counted = 0
    ticks.adjust()
  }
  return { clock, seen, ticks, hear }
}

test('a follower with a live leader wakes about once per election timeout, not on every tick', async () => {
  const { clock, seen, ticks, hear } = follower()
  ticks.start()
  for (let i = 0; i < 50; i++) {
    await clock.advance(200)
    hear()
  }
  expect(seen.missedAt).toBeUndefined()
  expect(seen.wakeUps).toBeLessThan(15)
  ticks.end()
})

test('detects a failed leader as promptly as if it woke on every tick', async () => {
  const { clock, seen, ticks, hear } = follower()
  ticks.start()
  await clock.advance(430)
  hear()
  await clock.advance(2 * TIMEOUT * TICK_MS)
  // The follower last heard from the leader in the middle of a tick. That partial tick counts as a full one.
  expect(seen.missedAt).toBeGreaterThan(430 + (TIMEOUT - 1) * TICK_MS)
  expect(seen.missedAt).toBeLessThanOrEqual(430 + (TIMEOUT + 1) * TICK_MS)
  ticks.end()
})

test('next() is not delayed by idle ticks, and resolves when ticking ends', async () => {
  const { clock, ticks } = follower()
  ticks.start()
  await clock.advance(70)
  const order: string[] = []
  void ticks.next().then(() => order.push('next'))
  await clock.advance(TICK_MS)
  expect(order).toEqual(['next'])
  void ticks.next().then(() => order.push('end'))
  ticks.end()
  await clock.advance(0)
  expect(order).toEqual(['next', 'end'])
})
