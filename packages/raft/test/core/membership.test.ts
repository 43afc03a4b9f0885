import { describe, expect, test } from 'vitest'
import { RaftInvariantError } from '../../src/core/invariants.ts'
import { bootstrapEntry, changeConfiguration, isConfiguration, Membership } from '../../src/core/membership.ts'
import { type Configuration, type Entry, EntryType } from '../../src/core/types.ts'

/** Builds a configuration from names: `a` is a voter, and `(a)` is a non-voter. */
function configuration(...names: string[]): Configuration {
  return {
    servers: names.map((name) =>
      name.startsWith('(') ? { id: name.slice(1, -1), suffrage: 'non-voter' } : { id: name, suffrage: 'voter' },
    ),
  }
}
const at = (index: number, ...names: string[]): Entry => ({
  ...bootstrapEntry(configuration(...names)),
  index,
})

describe('changing a configuration', () => {
  const abc = configuration('a', 'b', '(c)')

  test.each([
    ['add-non-voter', 'd', configuration('a', 'b', '(c)', '(d)')],
    ['add-non-voter', 'c', abc],
    ['add-non-voter', 'a', abc],
    ['add-voter', 'd', configuration('a', 'b', '(c)', 'd')],
    ['add-voter', 'c', configuration('a', 'b', 'c')],
    ['demote', 'b', configuration('a', '(b)', '(c)')],
    ['demote', 'x', 'UNKNOWN_SERVER'],
    ['remove', 'a', configuration('b', '(c)')],
    ['remove', 'x', 'UNKNOWN_SERVER'],
  ] as const)('%s %s', (type, id, result) => {
    expect(changeConfiguration(abc, { type, id })).toEqual(result)
  })

  test('keeps the last voter', () => {
    expect(changeConfiguration(configuration('a', '(b)'), { type: 'remove', id: 'a' })).toBe('LAST_VOTER')
    expect(changeConfiguration(configuration('a', '(b)'), { type: 'demote', id: 'a' })).toBe('LAST_VOTER')
  })
})

describe('membership', () => {
  test('the latest configuration is active, committed or not (dissertation 4.1)', () => {
    const membership = new Membership()
    expect(membership.isEmpty).toBe(true)
    membership.append(at(1, 'a', 'b'))
    membership.append(at(5, 'a', 'b', '(c)'))
    expect(membership.latestIndex).toBe(5)
    expect(membership.voters).toEqual(['a', 'b'])
    expect(membership.committed).toEqual(configuration())
    expect(membership.commitTo(4)).toBe(true)
    expect(membership.committed).toEqual(configuration('a', 'b'))
    expect(membership.commitTo(4)).toBe(false)
    expect(membership.commitTo(9)).toBe(true)
    expect(membership.committedIndex).toBe(5)
  })

  test('truncation restores the previous configuration', () => {
    const membership = new Membership()
    for (const entry of [at(1, 'a'), at(3, 'a', 'b'), at(7, 'a', 'b', 'c')]) membership.append(entry)
    expect(membership.truncateFrom(8)).toBe(false)
    expect(membership.truncateFrom(4)).toBe(true)
    expect(membership.latest).toEqual(configuration('a', 'b'))
    membership.commitTo(3)
    expect(() => membership.truncateFrom(3)).toThrow(RaftInvariantError)
  })

  test('ignores entries that are not configurations', () => {
    const membership = new Membership()
    membership.append({ index: 1, term: 1, type: EntryType.command, data: new Uint8Array(0) })
    expect(membership.isEmpty).toBe(true)
  })

  test("a snapshot's configuration is committed", () => {
    const membership = new Membership()
    membership.append(at(1, 'a'))
    membership.reset({ configuration: configuration('b', '(c)'), configurationIndex: 4 })
    expect(membership.committed).toEqual(membership.latest)
    expect(membership.isSoleVoter('b')).toBe(true)
    expect(membership.contains('a')).toBe(false)
  })

  test('a voter may still lead until its removal is committed (dissertation 4.2.2)', () => {
    const membership = new Membership()
    membership.append(at(1, 'a', 'b'))
    membership.append(at(2, '(a)', 'b'))
    expect([membership.isVoter('a'), membership.mayLead('a'), membership.mayLead('b')]).toEqual([false, true, true])
    membership.commitTo(2)
    expect(membership.mayLead('a')).toBe(false)
  })
})

test('a valid configuration has a voter and no duplicates', () => {
  expect(isConfiguration(undefined)).toBe(false)
  expect(isConfiguration(configuration())).toBe(false)
  expect(isConfiguration(configuration('(a)'))).toBe(false)
  expect(isConfiguration(configuration('a', '(a)'))).toBe(false)
  expect(isConfiguration(configuration('a', '(b)'))).toBe(true)
})
