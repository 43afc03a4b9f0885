import { expect, it } from 'vitest'
import { Semaphore } from '../src/semaphore.ts'

it('a semaphore admits tasks in order, also after one has failed', async () => {
  const semaphore = new Semaphore(1)
  const first = Promise.withResolvers<void>()
  const order: number[] = []
  const failed = semaphore.run(() => first.promise)
  const rest = [1, 2, 3].map((n) => semaphore.run(async () => order.push(n)))
  expect(order).toEqual([])
  first.reject(new Error('broken'))
  await expect(failed).rejects.toThrow('broken')
  await Promise.all(rest)
  expect(order).toEqual([1, 2, 3])
  expect(semaphore.held).toBe(0)
})

it('an abort ends only its own wait for a permit', async () => {
  const semaphore = new Semaphore(1)
  await expect(semaphore.acquire(AbortSignal.abort(new Error('early')))).rejects.toThrow('early')
  expect(semaphore.tryAcquire()).toBe(true)
  const control = new AbortController()
  const granted = semaphore.acquire(control.signal)
  const aborted = semaphore.acquire(control.signal)
  const last = semaphore.acquire()
  semaphore.release()
  expect(semaphore.tryAcquire()).toBe(false)
  control.abort(new Error('enough'))
  await expect(aborted).rejects.toThrow('enough')
  await granted
  expect(semaphore.waiting).toBe(1)
  semaphore.release()
  await last
  expect(semaphore.held).toBe(1)
})
