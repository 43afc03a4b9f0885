import { VirtualClock } from '@cluster/testkit-base'
import { expect, test, vi } from 'vitest'
import type { OneAtATime } from '../src/batches.ts'
import { type BatchedCall, Batches, yieldToEventLoop } from '../src/index.ts'

/** Creates a `Batches` instance whose batches stay pending until the test settles them. */
function manualBatches(max = 10, oneAtATime?: OneAtATime<unknown>) {
  const started: { calls: readonly BatchedCall<number, string>[]; signal: AbortSignal }[] = []
  const batches = new Batches<number, string>(
    max,
    async (calls, { signal }) => void started.push({ calls, signal }),
    oneAtATime,
  )
  return { batches, started, args: () => started.map(({ calls }) => calls.map(({ arg }) => arg)) }
}

test('calls in one event-loop iteration share size-limited batches, and later calls do not wait for them', async () => {
  const { batches, args } = manualBatches(2)
  for (const n of [1, 2, 3]) void batches.call(n)
  await yieldToEventLoop()
  void batches.call(4)
  await yieldToEventLoop()
  expect(args()).toEqual([[1, 2], [3], [4]])
})

test('a batch error rejects the unsettled calls', async () => {
  const batches = new Batches<number, string>(10, async ([first]) => {
    first?.resolve('done')
    throw new Error('broken')
  })
  expect(await Promise.allSettled([batches.call(1), batches.call(2)])).toEqual([
    { status: 'fulfilled', value: 'done' },
    { status: 'rejected', reason: new Error('broken') },
  ])
})

test('omits a call that is cancelled before its batch starts', async () => {
  const { batches, args } = manualBatches()
  const control = new AbortController()
  const cancelled = batches.call(1, control)
  void batches.call(2)
  control.abort(new Error('gone'))
  await expect(cancelled).rejects.toThrow('gone')
  await expect(batches.call(3, control)).rejects.toThrow('gone')
  await yieldToEventLoop()
  expect(args()).toEqual([[2]])
})

test('a batch continues when a caller aborts, and is cancelled once the other calls are settled', async () => {
  const { batches, started } = manualBatches()
  const control = new AbortController()
  const [leaving, staying] = [batches.call(1, control), batches.call(2)]
  await yieldToEventLoop()
  control.abort(new Error('gone'))
  await expect(leaving).rejects.toThrow('gone')
  expect(started[0]?.signal.aborted).toBe(false)
  started[0]?.calls[1]?.resolve('done')
  expect(await staying).toBe('done')
  expect(started[0]?.signal.aborted).toBe(true)
})

test('one at a time, the calls that are made during a batch form the next, which waits only so long', async () => {
  const clock = new VirtualClock()
  const { batches, started, args } = manualBatches(10, { clock, waitMs: 1_000 })
  const callInTurn = async (...numbers: number[]) => {
    for (const n of numbers) {
      void batches.call(n)
      await yieldToEventLoop()
    }
  }
  await callInTurn(1, 2, 3)
  expect(args()).toEqual([[1]])
  started[0]?.calls[0]?.resolve('done')
  await vi.waitFor(() => expect(args()).toEqual([[1], [2, 3]]), { interval: 1 })
  await callInTurn(4)
  await clock.advance(999)
  expect(started).toHaveLength(2)
  await clock.advance(1)
  await yieldToEventLoop()
  expect(args()).toEqual([[1], [2, 3], [4]])
})
