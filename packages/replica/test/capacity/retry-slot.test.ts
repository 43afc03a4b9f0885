import { expect, it, vi } from 'vitest'
import { RetrySlot } from '../../src/capacity/retry-slot.ts'

const candidateOf = (cid: string, size?: number, failures = 1) => ({ cid, size, failures, preempt: vi.fn() })

it('a smaller pin preempts a larger one, and keeps the retry slot when the larger one ends', () => {
  const retrySlot = new RetrySlot()
  const [large, small] = [candidateOf('large', 5), candidateOf('small', 1)]
  expect([retrySlot.take(large), retrySlot.take(small)]).toEqual([true, true])
  expect(large.preempt).toHaveBeenCalledOnce()
  retrySlot.end(large, { hasFit: false })
  expect([retrySlot.take(candidateOf('equal', 1)), retrySlot.take(candidateOf('unknown'))]).toEqual([false, false])
  expect(retrySlot.end(small, { hasFit: true })).toEqual(['large', 'equal', 'unknown'])
})

it('a pin that does not fit frees the retry slot, but releases no waiting pins', () => {
  const retrySlot = new RetrySlot()
  const [small, large] = [candidateOf('small', 1), candidateOf('large', 5)]
  expect([retrySlot.take(small), retrySlot.take(large)]).toEqual([true, false])
  expect(retrySlot.end(small, { hasFit: false })).toEqual([])
  expect(retrySlot.take(large)).toBe(true)
})

it('a pin of unknown size preempts one that has filled the disk more often', () => {
  const retrySlot = new RetrySlot()
  expect([retrySlot.take(candidateOf('known', 5, 2)), retrySlot.take(candidateOf('unknown'))]).toEqual([true, true])
})
