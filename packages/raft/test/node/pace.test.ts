import { yieldToEventLoop } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, test, vi } from 'vitest'
import { Pace } from '../../src/node/pace.ts'

const proposal = (index: number) => ({ context: index, term: 1, first: index, last: index })

/** A leader that has just committed a batch of so many proposals. */
function after(count: number) {
  const clock = new VirtualClock()
  const onAnnounce = vi.fn()
  const pace = new Pace(clock, { onGathered: () => undefined, onAnnounce })
  pace.onProposed(Array.from({ length: count }, (_, i) => proposal(i + 1)))
  pace.onCommitted(count, true)
  return { clock, pace, onAnnounce }
}

test('the next proposal of a single client does not wait', () => {
  expect(after(1).pace.isGathering).toBe(false)
})

test('after a batch of many clients, the next one begins when they are all back', () => {
  const { pace } = after(8)
  for (let back = 0; back < 7; back++) pace.onQueued()
  expect(pace.isGathering).toBe(true)
  pace.onQueued()
  expect(pace.isGathering).toBe(false)
})

test('clients that do not come back are waited for one millisecond', async () => {
  const { pace, clock } = after(8)
  await clock.advance(1)
  await yieldToEventLoop()
  expect(pace.isGathering).toBe(false)
})

test('a commit gets a message of its own only if no entries follow', async () => {
  const { pace, clock, onAnnounce } = after(1)
  pace.onProposed([proposal(2)])
  await clock.advance(10)
  expect(onAnnounce).not.toHaveBeenCalled()
  pace.onCommitted(2, true)
  await clock.advance(10)
  expect(onAnnounce).toHaveBeenCalledOnce()
})
