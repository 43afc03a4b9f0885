import { expect, test } from 'vitest'
import { READS_WAITING_MAX, ReadIndex } from '../../src/core/read-index.ts'

test('reads that arrive during a round wait for the next one', () => {
  const reads = new ReadIndex()
  reads.add(1)
  reads.startRound(10, 5)
  reads.add(2)
  expect(reads.round).toEqual({ id: 10, index: 5, contexts: [1] })
  reads.finishRound()
  expect([reads.isWaiting, reads.round]).toEqual([true, undefined])
  reads.startRound(11, 6)
  expect(reads.round?.contexts).toEqual([2])
})

test('limits pending reads and loses none', () => {
  const reads = new ReadIndex()
  const accepted = Array.from({ length: READS_WAITING_MAX }, (_, i) => reads.add(i))
  expect(accepted.every(Boolean)).toBe(true)
  expect(reads.add(-1)).toBe(false)
  reads.startRound(1, 1)
  expect(reads.add(-1)).toBe(false)
  expect(reads.drain()).toHaveLength(READS_WAITING_MAX)
  expect(reads.size).toBe(0)
})
