import { describe, expect, test } from 'vitest'
import { isQuorum, quorumIndex, quorumSize, voteResult } from '../../src/core/quorum.ts'

describe('quorum', () => {
  test('any two majorities share a member', () => {
    expect([1, 2, 3, 4, 5, 6, 7].map(quorumSize)).toEqual([1, 2, 2, 3, 3, 4, 4])
    for (let voters = 1; voters <= 9; voters++) expect(2 * quorumSize(voters)).toBeGreaterThan(voters)
  })

  test.each([
    [[5], 5],
    [[5, 3], 3],
    [[5, 3, 9], 5],
    [[5, 3, 9, 1], 3],
    [[0, 0, 7, 7, 7], 7],
    [[], 0],
  ])('the quorum index of %j is %i', (matches, index) => {
    const ids = matches.map((_, i) => `n${i}`)
    expect(quorumIndex(ids, (id) => matches[ids.indexOf(id)] ?? 0)).toBe(index)
  })

  test('an empty voter set has no quorum', () => {
    expect(isQuorum([], () => true)).toBe(false)
  })

  test('an election stays open while outstanding votes can decide it', () => {
    const voters = ['a', 'b', 'c', 'd', 'e']
    const result = (votes: Record<string, boolean>) => voteResult(voters, new Map(Object.entries(votes)))
    expect(result({ a: true, b: true })).toBe('open')
    expect(result({ a: true, b: true, c: true })).toBe('won')
    expect(result({ a: true, b: false, c: false })).toBe('open')
    expect(result({ a: true, b: false, c: false, d: false })).toBe('lost')
    expect(result({ a: true, x: true, y: true })).toBe('open')
  })
})
