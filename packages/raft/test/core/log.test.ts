import { describe, expect, test } from 'vitest'
import { RaftInvariantError } from '../../src/core/invariants.ts'
import { entryBytes, RaftLog } from '../../src/core/log.ts'
import { type Entry, EntryType } from '../../src/core/types.ts'

const entry = (index: number, term: number, size = 0): Entry => ({
  index,
  term,
  type: EntryType.command,
  data: new Uint8Array(size),
})
const entries = (from: number, to: number, term = 1) =>
  Array.from({ length: to - from + 1 }, (_, i) => entry(from + i, term))

function logOf(list: readonly Entry[]): RaftLog {
  const log = new RaftLog()
  for (const one of list) log.append(one)
  return log
}

describe('the log', () => {
  test('keeps no more memory than the data of an entry needs', () => {
    const data = Buffer.alloc(65_536, 'pool').subarray(100, 300)
    const kept = logOf([{ ...entry(1, 1), data }]).at(1)
    expect(kept).toEqual({ ...entry(1, 1), data })
    expect(kept?.data.buffer.byteLength).toBe(200)
  })

  test('knows the terms of its base and its entries only', () => {
    const log = RaftLog.restore({ index: 3, term: 2 }, entries(4, 6, 3), 3)
    expect([2, 3, 4, 6, 7].map((index) => log.termAt(index))).toEqual([undefined, 2, 3, 3, undefined])
    expect([log.baseIndex, log.lastIndex, log.lastTerm]).toEqual([3, 6, 3])
  })

  test('matches compacted indexes, but not indexes past the end', () => {
    const log = RaftLog.restore({ index: 3, term: 2 }, entries(4, 6, 3), 3)
    expect(log.matches(1, 99)).toBe(true)
    expect(log.matches(3, 2)).toBe(true)
    expect(log.matches(3, 1)).toBe(false)
    expect(log.matches(7, 3)).toBe(false)
  })

  test('rejects gaps and decreasing terms', () => {
    const log = logOf(entries(1, 3, 5))
    expect(() => log.append(entry(5, 5))).toThrow(RaftInvariantError)
    expect(() => log.append(entry(4, 4))).toThrow('terms never decrease along the log (term=4 last=5)')
  })

  test('slices within the entry and byte limits, returning at least one entry', () => {
    const log = logOf([entry(1, 1, 100), entry(2, 1, 100), entry(3, 1, 100)])
    const size = entryBytes(entry(1, 1, 100))
    expect(log.slice(1, 2, 10_000)).toHaveLength(2)
    expect(log.slice(1, 64, 2 * size)).toHaveLength(2)
    expect(log.slice(2, 64, 2 * size - 1).map((one) => one.index)).toEqual([2])
    expect(log.slice(1, 64, 1)).toHaveLength(1)
    expect(log.slice(4, 64, 10_000)).toEqual([])
    expect(log.slice(1, 0, 10_000)).toEqual([])
  })

  test('hands out each entry once, when it is committed and durable', () => {
    const log = logOf(entries(1, 4))
    log.commitTo(3)
    expect(log.takeCommitted()).toEqual([])
    log.persistedTo(2)
    expect(log.takeCommitted().map((one) => one.index)).toEqual([1, 2])
    log.persistedTo(4)
    expect(log.takeCommitted().map((one) => one.index)).toEqual([3])
    expect(log.takeCommitted()).toEqual([])
  })

  test('keeps the commit index monotonic and within the log', () => {
    const log = logOf(entries(1, 4))
    expect(log.commitTo(3)).toBe(true)
    expect(log.commitTo(2)).toBe(false)
    expect(log.commit).toBe(3)
    expect(() => log.commitTo(5)).toThrow(RaftInvariantError)
  })

  test('lowers the persisted index and the byte count on truncation', () => {
    const log = logOf([entry(1, 1, 10), entry(2, 1, 20), entry(3, 1, 30)])
    const before = log.bytes
    log.persistedTo(3)
    log.truncateFrom(3)
    expect([log.lastIndex, log.persisted]).toEqual([2, 2])
    expect(log.bytes).toBe(before - entryBytes(entry(3, 1, 30)))
    log.commitTo(2)
    expect(() => log.truncateFrom(2)).toThrow('committed entries are never truncated (index=2 commit=2)')
  })

  test('keeps trailing entries on compaction, limited by count and bytes', () => {
    const log = logOf(Array.from({ length: 10 }, (_, i) => entry(i + 1, 1, 36)))
    const keep = (entriesMax: number, bytes: number) => log.compactionPoint(8, { entries: entriesMax, bytes })
    expect(keep(0, 1000)).toBe(8)
    expect(keep(3, 1000)).toBe(5)
    expect(keep(3, 250)).toBe(6)
    expect(keep(100, 100_000)).toBe(0)
  })

  test('compacts only applied entries', () => {
    const log = logOf(entries(1, 5))
    log.persistedTo(5)
    log.commitTo(4)
    log.takeCommitted()
    log.appliedTo(3)
    expect(() => log.dropTo(4)).toThrow(RaftInvariantError)
    log.dropTo(3)
    expect([log.baseIndex, log.length, log.termAt(3), log.lastIndex]).toEqual([3, 2, 1, 5])
    log.dropTo(2)
    expect(log.baseIndex).toBe(3)
  })

  test('is replaced entirely by a snapshot', () => {
    const log = logOf(entries(1, 5))
    log.persistedTo(5)
    log.reset({ index: 9, term: 4 })
    expect([log.baseIndex, log.lastIndex, log.commit, log.applied, log.bytes]).toEqual([9, 9, 9, 9, 0])
    expect(log.persisted).toBe(0)
    expect(() => log.reset({ index: 8, term: 4 })).toThrow(RaftInvariantError)
  })

  test('tolerates an apply that finishes after a snapshot is installed', () => {
    const log = logOf(entries(1, 5))
    log.reset({ index: 9, term: 4 })
    log.appliedTo(3)
    expect(log.applied).toBe(9)
  })
})

describe('a log loaded from disk', () => {
  test('may overlap the snapshot', () => {
    const log = RaftLog.restore({ index: 5, term: 1 }, entries(3, 8), 6)
    expect([log.baseIndex, log.lastIndex, log.commit, log.applied]).toEqual([3, 8, 6, 6])
    expect(RaftLog.restore({ index: 5, term: 1 }, entries(1, 8), 2)).toMatchObject({
      baseIndex: 0,
      commit: 5,
      applied: 2,
    })
  })

  test('may be empty, with and without a snapshot', () => {
    expect(RaftLog.restore(undefined, [], 0)).toMatchObject({ baseIndex: 0, lastIndex: 0, commit: 0 })
    expect(RaftLog.restore({ index: 5, term: 3 }, [], 5)).toMatchObject({ baseIndex: 5, lastIndex: 5, lastTerm: 3 })
  })

  test.each([
    ['a gap after the snapshot', { index: 3, term: 1 }, entries(5, 6), 3],
    ['a conflicting entry at the snapshot index', { index: 3, term: 2 }, entries(1, 6), 3],
    ['a log that ends before the snapshot', { index: 9, term: 1 }, entries(1, 6), 6],
    ['missing initial entries and no snapshot', undefined, entries(2, 6), 0],
    ['a state machine ahead of the log', undefined, entries(1, 6), 7],
    ['a state machine behind the log', { index: 5, term: 1 }, entries(5, 8), 3],
  ])('is rejected with %s', (_, snapshot, list, applied) => {
    expect(() => RaftLog.restore(snapshot, list, applied)).toThrow(RaftInvariantError)
  })
})
