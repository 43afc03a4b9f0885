import { yieldToEventLoop } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, test, vi } from 'vitest'
import { Batcher } from '../../src/node/batcher.ts'

const proposal = (index: number) => ({ context: index, term: 1, first: index, last: index })

/** Creates the batcher of a leader that has just committed a batch of `count` proposals. */
function after(count: number) {
  const clock = new VirtualClock()
  const onAnnounce = vi.fn()
  const batcher = new Batcher(clock, { onGathered: () => undefined, onAnnounce })
  batcher.onProposed(Array.from({ length: count }, (_, i) => proposal(i + 1)))
  batcher.onCommitted(count, true)
  return { clock, batcher, onAnnounce }
}

test('the next proposal of a single client does not wait', () => {
  expect(after(1).batcher.isGathering).toBe(false)
})

test('after a large batch, the next one starts once all its clients have proposed again', () => {
  const { batcher } = after(8)
  for (let back = 0; back < 7; back++) batcher.onQueued()
  expect(batcher.isGathering).toBe(true)
  batcher.onQueued()
  expect(batcher.isGathering).toBe(false)
})

test('lingers at most one millisecond for clients that do not propose again', async () => {
  const { batcher, clock } = after(8)
  await clock.advance(1)
  await yieldToEventLoop()
  expect(batcher.isGathering).toBe(false)
})

test('announces the commit index separately only if no entries follow', async () => {
  const { batcher, clock, onAnnounce } = after(1)
  batcher.onProposed([proposal(2)])
  await clock.advance(10)
  expect(onAnnounce).not.toHaveBeenCalled()
  batcher.onCommitted(2, true)
  await clock.advance(10)
  expect(onAnnounce).toHaveBeenCalledOnce()
})
