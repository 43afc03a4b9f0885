import { expect, test } from 'vitest'
import type { RaftInput } from '../../src/core/types.ts'
import { bootstrapped, Cluster, TestServer, voters } from './cluster.ts'

const inputs: RaftInput[] = [
  { type: 'propose', context: 1, data: [new Uint8Array(1)] },
  { type: 'conf-change', context: 2, change: { type: 'add-voter', id: 'x' } },
  { type: 'read', context: 3 },
  { type: 'transfer', context: 4, to: 'b' },
]

test.each(inputs)('a non-leader rejects $type without side effects', (input) => {
  const one = new TestServer('a', bootstrapped(voters('a', 'b', 'c')), {})
  const before = one.status
  one.core.step(input)
  one.drain()
  expect(one.outputs).toMatchObject([
    { refused: [{ code: 'NOT_LEADER' }], entries: [], hardState: undefined, messages: [] },
  ])
  expect(one.status).toEqual(before)
})

test('a batch is appended completely or not at all', () => {
  const cluster = new Cluster(['a'], { tailEntriesMax: 10, tailBytesMax: 2000 })
  cluster.tick('a')
  const { lastIndex, term } = cluster.at('a').status
  const propose = (...sizes: number[]) =>
    cluster.step('a', { type: 'propose', context: 1, data: sizes.map((size) => new Uint8Array(size)) })
  propose(1, 1, 1, 1, 1, 1, 1, 1, 1)
  propose(500, 500, 1500)
  propose()
  expect(cluster.at('a').outputs.flatMap((output) => output.refused.map((refusal) => refusal.code))).toEqual([
    'LOG_FULL',
    'LOG_FULL',
    'PROPOSAL_DROPPED',
  ])
  expect(cluster.at('a').status.lastIndex).toBe(lastIndex)
  propose(1, 2, 3)
  expect(cluster.at('a').outputs.flatMap((output) => output.proposed)).toEqual([
    { context: 1, term, first: lastIndex + 1, last: lastIndex + 3 },
  ])
})

test('a follower with a full log rejects appends, and the leader retries from the same index', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { tailEntriesMax: 20 })
  cluster.elect('a')
  cluster.run(4)
  for (let round = 0; round < 6; round++) {
    cluster.propose('a', ...Array.from({ length: 8 }, (_, i) => `x${round}-${i}`))
    cluster.run(2)
    for (const id of ['a', 'b']) cluster.at(id).compact(cluster.at(id).status.applied, 0)
  }
  // Follower c has never compacted its log, but still holds at most twice `tailEntriesMax` entries.
  expect(cluster.at('c').status.tailEntries).toBeLessThanOrEqual(40)
  cluster.at('c').compact(cluster.at('c').status.applied, 0)
  cluster.run(6)
  expect(cluster.at('c').status.lastIndex).toBe(cluster.at('a').status.lastIndex)
})

test('a follower with a full log accepts appends if compaction cannot free space', () => {
  const one = new TestServer('a', bootstrapped(voters('a', 'b', 'c')), { tailEntriesMax: 4 })
  const append = (index: number, commit: number) =>
    one.receive('b', 'append', { prevIndex: index - 1, prevTerm: 1, entries: [entryAt(index, 1)], commit })
  // Nothing is committed, so a snapshot cannot free space. The follower must keep accepting appends, or its entries
  // could never commit.
  for (let index = 2; index <= 20; index++) expect(append(index, 0)).toMatchObject([{ success: true }])
  one.receive('b', 'append', { prevIndex: 20, prevTerm: 1, commit: 20 })
  expect(append(21, 20)).toMatchObject([{ success: false, noRetryBackoff: false }])
  one.compact(20, 0)
  expect(append(21, 20)).toMatchObject([{ success: true }])
})

test.each([
  ['a NaN index', { prevIndex: Number.NaN }],
  ['a fractional term', { term: 1.5 }],
  ['entries with a gap', { prevIndex: 1, prevTerm: 1, entries: [entryAt(3, 1)] }],
  ['entries of a later term than its own', { prevIndex: 1, prevTerm: 1, entries: [entryAt(2, 7)], term: 5 }],
  ['entries with decreasing terms', { prevIndex: 1, prevTerm: 3, entries: [entryAt(2, 2)], term: 5 }],
  [
    'a configuration entry without a configuration',
    { prevIndex: 1, prevTerm: 1, entries: [{ ...entryAt(2, 1), type: 5 as const }] },
  ],
])('a message with %s is dropped', (_, fields) => {
  const one = new TestServer('a', bootstrapped(voters('a', 'b', 'c')), {})
  const before = one.status
  expect(one.receive('b', 'append', fields)).toEqual([])
  expect(one.status).toEqual(before)
  expect(one.outputs.flatMap((output) => output.trace)).toMatchObject([{ text: 'malformed message' }])
})

test('drops a message addressed to another server, or sent by itself', () => {
  const one = new TestServer('a', bootstrapped(voters('a', 'b', 'c')), {})
  expect(one.receive('a', 'heartbeat', { term: 9 })).toEqual([])
  expect(one.receive('b', 'heartbeat', { term: 9, to: 'c' })).toEqual([])
  expect(one.status.term).toBe(1)
})

function entryAt(index: number, term: number) {
  return { index, term, type: 0 as const, data: new Uint8Array(0) }
}
