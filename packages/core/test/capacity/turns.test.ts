import { expect, it, vi } from 'vitest'
import { Turns } from '../../src/capacity/turns.ts'

const turnOf = (cid: string, size?: number, failures = 1) => ({ cid, size, failures, preempt: vi.fn() })

it('a smaller pin preempts a larger one, and keeps its turn when that ends', () => {
  const turns = new Turns()
  const [large, small] = [turnOf('large', 5), turnOf('small', 1)]
  expect([turns.take(large), turns.take(small)]).toEqual([true, true])
  expect(large.preempt).toHaveBeenCalledOnce()
  turns.end(large, { hasFit: false })
  expect([turns.take(turnOf('equal', 1)), turns.take(turnOf('unknown'))]).toEqual([false, false])
  expect(turns.end(small, { hasFit: true })).toEqual(['large', 'equal', 'unknown'])
})

it('a pin that does not fit releases no other, and frees the turn', () => {
  const turns = new Turns()
  const [small, large] = [turnOf('small', 1), turnOf('large', 5)]
  expect([turns.take(small), turns.take(large)]).toEqual([true, false])
  expect(turns.end(small, { hasFit: false })).toEqual([])
  expect(turns.take(large)).toBe(true)
})

it('a pin of unknown size preempts one that has filled the disk more often', () => {
  const turns = new Turns()
  expect([turns.take(turnOf('known', 5, 2)), turns.take(turnOf('unknown'))]).toEqual([true, true])
})
