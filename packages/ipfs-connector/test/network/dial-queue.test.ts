import { unlessAborted } from '@cluster/runtime'
import { settle } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { DialQueue } from '../../src/embedded/network/dial-queue.ts'

function queueOfTwo() {
  const queue = new DialQueue(2)
  const running = new Map<string, (result: string) => void>()
  const dial = (name: string, rank: number, outer?: AbortSignal) =>
    queue.run(rank, outer, (signal) => {
      const { promise, resolve } = Promise.withResolvers<string>()
      running.set(name, resolve)
      return unlessAborted(promise, signal).finally(() => running.delete(name))
    })
  return {
    dial,
    finish: (name: string) => running.get(name)?.(name),
    names: () => settle().then(() => [...running.keys()]),
  }
}

it('lets a dial of a lower rank preempt another, which starts again afterwards', async () => {
  const { dial, finish, names } = queueOfTwo()
  const [, second] = [dial('first', 0), dial('second', 1), dial('third', 2)]
  expect(await names()).toEqual(['first', 'second'])
  void dial('new', 0)
  expect(await names()).toEqual(['first', 'new'])
  finish('new')
  expect(await names()).toEqual(['first', 'second'])
  finish('second')
  expect([await second, await names()]).toEqual(['second', ['first', 'third']])
})

it('runs dials of one rank in their order, except those that are cancelled', async () => {
  const { dial, finish, names } = queueOfTwo()
  const caller = new AbortController()
  const [, , cancelled] = [dial('a', 0), dial('b', 0), dial('c', 0, caller.signal), dial('d', 0)]
  caller.abort(new Error('the pin has ended'))
  await expect(cancelled).rejects.toThrow('the pin has ended')
  expect(await names()).toEqual(['a', 'b'])
  finish('a')
  expect(await names()).toEqual(['b', 'd'])
})
