import { expect, test } from 'vitest'
import { type BatchedCall, Batches, yieldToEventLoop } from '../src/index.ts'

/** Batches that the test settles. */
function held(max = 10) {
  const begun: { calls: readonly BatchedCall<number, string>[]; signal: AbortSignal }[] = []
  const batches = new Batches<number, string>(max, async (calls, { signal }) => void begun.push({ calls, signal }))
  return { batches, begun, args: () => begun.map(({ calls }) => calls.map(({ arg }) => arg)) }
}

test('the calls of one turn share batches of a limited size, and later calls do not wait for them', async () => {
  const { batches, args } = held(2)
  for (const n of [1, 2, 3]) void batches.call(n)
  await yieldToEventLoop()
  void batches.call(4)
  await yieldToEventLoop()
  expect(args()).toEqual([[1, 2], [3], [4]])
})

test('the error of a batch goes to the calls that have no outcome yet', async () => {
  const batches = new Batches<number, string>(10, async ([first]) => {
    first?.resolve('done')
    throw new Error('broken')
  })
  expect(await Promise.allSettled([batches.call(1), batches.call(2)])).toEqual([
    { status: 'fulfilled', value: 'done' },
    { status: 'rejected', reason: new Error('broken') },
  ])
})

test('a call that is cancelled before its batch begins is left out', async () => {
  const { batches, args } = held()
  const control = new AbortController()
  const cancelled = batches.call(1, control)
  void batches.call(2)
  control.abort(new Error('gone'))
  await expect(cancelled).rejects.toThrow('gone')
  await expect(batches.call(3, control)).rejects.toThrow('gone')
  await yieldToEventLoop()
  expect(args()).toEqual([[2]])
})

test('a batch goes on when a caller leaves, and is cancelled when the others have their answers', async () => {
  const { batches, begun } = held()
  const control = new AbortController()
  const [leaving, staying] = [batches.call(1, control), batches.call(2)]
  await yieldToEventLoop()
  control.abort(new Error('gone'))
  await expect(leaving).rejects.toThrow('gone')
  expect(begun[0]?.signal.aborted).toBe(false)
  begun[0]?.calls[1]?.resolve('done')
  expect(await staying).toBe('done')
  expect(begun[0]?.signal.aborted).toBe(true)
})
