import { Readable } from 'node:stream'
import { expect, it, vi } from 'vitest'
import { yieldToEventLoop } from '../src/abort.ts'
import { inParallel, mapInParallel } from '../src/parallel.ts'

it.each([
  ['an array', () => [0, 1, 2, 3]],
  ['a stream', () => Readable.from([0, 1, 2, 3])],
])('after an error, a pool takes no more from %s, and waits for its workers', async (_, source) => {
  const jobs = [0, 1, 2].map(() => Promise.withResolvers<void>())
  const work = vi.fn(async (n: number) => await jobs[n]?.promise)
  const onError = vi.fn()
  const pool = inParallel<number>(source(), 3, work).catch(onError)
  await yieldToEventLoop()
  jobs[2]?.reject(new Error('first'))
  await yieldToEventLoop()
  jobs[1]?.resolve()
  await yieldToEventLoop()
  expect(onError).not.toHaveBeenCalled()
  jobs[0]?.reject(new Error('second'))
  await pool
  expect(onError).toHaveBeenCalledWith(new Error('first'))
  expect(work).toHaveBeenCalledTimes(3)
})

it('a pool fails if its source does', async () => {
  async function* source() {
    yield 1
    throw new Error('truncated')
  }
  await expect(inParallel(source(), 2, async () => {})).rejects.toThrow('truncated')
})

it('a slow item holds up no other, and keeps its place in the results', async () => {
  const last = Promise.withResolvers<void>()
  const results = await mapInParallel([1, 2, 3, 4], 2, async (n) => {
    if (n === 1) await last.promise
    if (n === 4) last.resolve()
    return 10 * n
  })
  expect(results).toEqual([10, 20, 30, 40])
})
