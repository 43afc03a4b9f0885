import { describe, expect, test } from 'vitest'
import { RaftInvariantError } from '../../src/core/invariants.ts'
import type { AppendRequest, Entry, Message, SnapshotMeta } from '../../src/core/types.ts'
import { EntryType } from '../../src/core/types.ts'
import { blank, bootstrapped, Cluster, defaults, TestServer, texts, voters } from './cluster.ts'

const abc = bootstrapped(voters('a', 'b', 'c'))
const server = (initial = abc, config = {}) => new TestServer('a', initial, config)
const entry = (index: number, term: number, size = 1): Entry => ({
  index,
  term,
  type: EntryType.command,
  data: new Uint8Array(size),
})
const terms = (one: TestServer) => one.disk.log.map((each) => each.term)

/** Creates a follower in term 9. `list` gives the term of each log entry, starting at index 1. */
function follower(...list: number[]): TestServer {
  const [first, ...rest] = abc.entries
  const entries = [...(first === undefined ? [] : [first]), ...rest]
  for (const term of list.slice(1)) entries.push(entry(entries.length + 1, term))
  return server({ ...abc, hardState: { term: 9, vote: undefined }, entries })
}

describe('paper 5.3: log replication', () => {
  test('rejects an append whose previous entry is missing', () => {
    const one = follower(1, 2)
    expect(one.receive('b', 'append', { prevIndex: 3, prevTerm: 2, entries: [entry(4, 9)] })).toMatchObject([
      { success: false, noRetryBackoff: true, lastIndex: 2, term: 9 },
    ])
  })

  test('rejects an append whose previous entry has a different term, without truncating', () => {
    const one = follower(1, 2, 2)
    expect(one.receive('b', 'append', { prevIndex: 3, prevTerm: 3, entries: [entry(4, 9)] })).toMatchObject([
      { success: false, noRetryBackoff: true, lastIndex: 3 },
    ])
    expect(terms(one)).toEqual([1, 2, 2])
  })

  test('truncates from the first conflicting entry', () => {
    const one = follower(1, 2, 2, 2)
    one.receive('b', 'append', { prevIndex: 2, prevTerm: 2, entries: [entry(3, 4)] })
    expect(terms(one)).toEqual([1, 2, 4])
  })

  test('does not truncate on entries that already exist', () => {
    const one = follower(1, 2, 2, 2)
    one.receive('b', 'append', { prevIndex: 1, prevTerm: 1, entries: [entry(2, 2)] })
    expect(terms(one)).toEqual([1, 2, 2, 2])
  })

  test('advances the commit index only as far as the logs are known to match', () => {
    const one = follower(1, 2, 2, 2)
    one.receive('b', 'append', { prevIndex: 1, prevTerm: 1, entries: [entry(2, 2)], commit: 4 })
    expect(one.status.commit).toBe(2)
    one.receive('b', 'append', { prevIndex: 2, prevTerm: 2, entries: [entry(3, 2)], commit: 2 })
    expect(one.status.commit).toBe(2)
  })

  test('responds only after the write', () => {
    const one = follower(1)
    one.syncs = false
    expect(one.receive('b', 'append', { prevIndex: 1, prevTerm: 1, entries: [entry(2, 9)] })).toEqual([])
    // The response to an empty append must also wait for the disk, since a success response would acknowledge the
    // entries that are still being written.
    expect(one.receive('b', 'append', { id: 2, prevIndex: 2, prevTerm: 9 })).toEqual([])
    expect(one.sync()).toMatchObject([
      { id: 1, success: true },
      { id: 2, success: true },
    ])
  })

  test('responds to a heartbeat without waiting for the disk, unless its term is new', () => {
    const one = follower(1)
    one.syncs = false
    one.receive('b', 'append', { prevIndex: 1, prevTerm: 1, entries: [entry(2, 9)] })
    expect(one.receive('b', 'heartbeat', { id: 2 })).toMatchObject([{ id: 2, success: true }])
    expect(one.receive('c', 'heartbeat', { id: 3, term: 10 })).toEqual([])
    expect(one.sync()).toMatchObject([{ id: 1 }, { id: 3, term: 10, success: true }])
  })

  test('stops with a detailed error when an entry conflicts with a committed one', () => {
    const one = follower(1, 2)
    one.receive('b', 'append', { prevIndex: 2, prevTerm: 2, commit: 2 })
    const bad = () => one.receive('b', 'append', { prevIndex: 1, prevTerm: 1, entries: [entry(2, 3)] })
    expect(bad).toThrow(RaftInvariantError)
    expect(bad).toThrow('index=2 commit=2 termHere=2 termOfLeader=3')
  })

  test('applies committed entries in order, once they are locally durable', () => {
    const one = follower(1)
    one.syncs = false
    one.receive('b', 'append', { prevIndex: 1, prevTerm: 1, entries: [entry(2, 9)], commit: 2 })
    expect(one.applied.map((each) => each.index)).toEqual([1])
    one.sync()
    one.drain()
    expect(one.applied.map((each) => each.index)).toEqual([1, 2])
  })
})

describe('paper 5.3: the leader', () => {
  const leading = (config = {}) => {
    const cluster = new Cluster(['a', 'b', 'c'], config)
    cluster.elect('a')
    cluster.run(4)
    return cluster
  }
  const appendsTo = (messages: readonly Message[], to: string) =>
    messages.filter((message): message is AppendRequest => message.type === 'append' && message.to === to)

  test('batches the proposals of one iteration into one message per peer', () => {
    const cluster = leading()
    const { core } = cluster.at('a')
    for (let i = 0; i < 5; i++) core.step({ type: 'propose', context: i, data: [new Uint8Array(1)] })
    const appends = appendsTo(cluster.at('a').drain(), 'b')
    expect(appends.map((message) => message.entries.length)).toEqual([5])
  })

  test('limits entries per message, bytes per message and messages in flight', () => {
    const cluster = leading({ appendEntriesMax: 3, appendBytesMax: 400, inflightMax: 2 })
    cluster.step('a', { type: 'propose', context: 1, data: Array.from({ length: 20 }, () => new Uint8Array(10)) })
    expect(appendsTo(cluster.network, 'b').map((message) => message.entries.length)).toEqual([3, 3])
    cluster.settle()
    cluster.step('a', { type: 'propose', context: 2, data: [new Uint8Array(300), new Uint8Array(300)] })
    expect(appendsTo(cluster.network, 'b').map((message) => message.entries.length)).toEqual([1, 1])
    cluster.settle()
    expect(cluster.at('c').status.lastIndex).toBe(24)
  })

  test('probes an unreachable peer once per heartbeat, not in a busy loop', () => {
    const cluster = leading()
    cluster.cut('c')
    cluster.propose('a', 'x')
    let asked = 0
    for (let i = 0; i < 20; i++) {
      cluster.tick('a')
      cluster.tick('b')
      asked += appendsTo(cluster.network, 'c').length
      cluster.settle()
    }
    expect(asked).toBeLessThanOrEqual(11)
  })

  test('catches up a peer that was offline', () => {
    const cluster = leading()
    cluster.cut('c')
    for (let i = 0; i < 100; i++) {
      cluster.propose('a', `x${i}`)
      cluster.settle()
    }
    cluster.heal()
    cluster.run(3)
    expect(texts(cluster.at('c').applied)).toHaveLength(100)
  })

  test('announces the commit index to one follower without messaging the other', () => {
    const cluster = leading()
    cluster.propose('a', 'x')
    while (cluster.network.length > 0) cluster.deliver()
    cluster.step('a', { type: 'announce', to: 'b' })
    expect(cluster.network.map(({ to }) => to)).toEqual(['b'])
    cluster.deliver()
    expect(texts(cluster.at('b').applied)).toEqual(['x'])
  })

  test('piggybacks the commit index on the next entries', () => {
    const cluster = leading()
    cluster.propose('a', 'x')
    while (cluster.network.length > 0) cluster.deliver()
    expect(texts(cluster.at('a').applied)).toEqual(['x'])
    expect(texts(cluster.at('b').applied)).toEqual([])
    cluster.propose('a', 'y')
    while (cluster.network.length > 0) cluster.deliver()
    expect(texts(cluster.at('b').applied)).toEqual(['x'])
  })

  test('sends the commit index without entries on announce and on each tick', () => {
    for (const type of ['announce', 'tick'] as const) {
      const cluster = leading()
      cluster.propose('a', 'x')
      while (cluster.network.length > 0) cluster.deliver()
      cluster.step('a', { type })
      while (cluster.network.length > 0) cluster.deliver()
      expect(texts(cluster.at('b').applied)).toEqual(['x'])
    }
  })
})

describe('paper 5.4.2: committing entries from previous terms', () => {
  test('an entry of an old term is not committed by counting', () => {
    const one = follower(1, 2)
    while (one.status.role === 'follower') one.core.step({ type: 'tick' })
    one.drain()
    one.receive('b', 'pre-vote-response', { id: 1, term: 10 })
    one.receive('b', 'vote-response', { id: 3, term: 10 })
    expect(one.status).toMatchObject({ role: 'leader', term: 10, commit: 0, lastIndex: 3 })
    const asked = one.outputs.flatMap((output) => output.messages).filter((message) => message.type === 'append')
    const probe = asked.find((message) => message.to === 'b')
    expect(probe).toMatchObject({ prevIndex: 2, entries: [{ index: 3, type: EntryType.noop }] })
    // Server b lacks entry 2, which precedes the noop. It therefore rejects the first append, and the leader resends
    // the log from entry 2.
    one.receive('b', 'append-response', { id: probe?.id ?? 0, success: false, noRetryBackoff: true, lastIndex: 1 })
    expect(one.status.commit).toBe(0)
    const again = one.outputs.at(-1)?.messages.find((message) => message.type === 'append')
    one.receive('b', 'append-response', { id: again?.id ?? 0, success: true })
    expect(one.status.commit).toBe(3)
  })
})

describe('paper 5.5: crashes', () => {
  test('resending entries to a follower that crashed before responding is harmless', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.run(4)
    cluster.propose('a', 'x')
    cluster.settle()
    cluster.restart('b')
    cluster.propose('a', 'y')
    cluster.run(5)
    expect(texts(cluster.at('b').applied)).toEqual(['x', 'y'])
  })
})

test('a follower that restarted unnoticed learns the commit index within an election timeout', () => {
  const cluster = new Cluster(['a', 'b', 'c'])
  cluster.elect('a')
  cluster.propose('a', 'x')
  cluster.run(4)
  const { disk } = cluster.at('b')
  cluster.start('b', { ...blank, hardState: disk.hardState, entries: disk.log })
  cluster.run(defaults.electionTicks)
  expect(texts(cluster.at('b').applied)).toEqual(['x'])
})

describe('paper 7: snapshots', () => {
  const meta: SnapshotMeta = {
    index: 20,
    term: 8,
    configuration: { servers: voters('a', 'b', 'c') },
    configurationIndex: 1,
  }

  test('a newer snapshot replaces the log and configuration, and is acknowledged once durable', () => {
    const one = follower(1)
    one.syncs = false
    expect(one.receive('b', 'snapshot', { term: 9, meta })).toEqual([])
    expect(one.outputs.at(-1)).toMatchObject({ snapshot: meta, entries: [] })
    expect(one.sync()).toMatchObject([{ type: 'snapshot-response', success: true, index: 20 }])
    expect(one.status).toMatchObject({ lastIndex: 20, commit: 20, applied: 20, snapshotIndex: 20 })
    expect(one.status.committedConfiguration).toEqual(meta.configuration)
  })

  test('a snapshot whose last entry is already in the log only advances the commit index', () => {
    const one = follower(1, 2, 2, 2)
    expect(one.receive('b', 'snapshot', { meta: { ...meta, index: 3, term: 2 } })).toMatchObject([{ success: true }])
    expect(one.status).toMatchObject({ commit: 3, lastIndex: 4, snapshotIndex: 0 })
    expect(one.outputs.every((output) => output.snapshot === undefined)).toBe(true)
  })

  test('a snapshot with a stale term is rejected', () => {
    expect(follower(1).receive('b', 'snapshot', { term: 8, meta })).toMatchObject([{ success: false, term: 9 }])
  })

  test('the log continues after a snapshot', () => {
    const one = follower(1)
    one.receive('b', 'snapshot', { term: 9, meta })
    expect(
      one.receive('b', 'append', { prevIndex: 20, prevTerm: 8, entries: [entry(21, 9)], commit: 21 }),
    ).toMatchObject([{ success: true }])
    // A delayed message from before the snapshot is not a conflict.
    expect(one.receive('b', 'append', { prevIndex: 5, prevTerm: 1, entries: [entry(6, 1)] })).toMatchObject([
      { success: true },
    ])
    expect(one.status).toMatchObject({ lastIndex: 21, commit: 21 })
  })

  test('no snapshot is read for an unreachable peer', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.run(4)
    cluster.cut('c')
    cluster.propose('a', 'x', 'y')
    cluster.run(20)
    cluster.at('a').compact(4, 0)
    cluster.run(20)
    const asked = () => cluster.at('a').outputs.flatMap((output) => output.snapshotsToSend).length
    expect(asked()).toBe(0)
    cluster.heal()
    cluster.run(4)
    expect(asked()).toBe(1)
    expect(cluster.at('c').status.commit).toBe(4)
  })

  test('a lost snapshot is resent, with at most one in flight', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.run(4)
    cluster.cut('c')
    cluster.propose('a', 'x', 'y')
    cluster.settle()
    cluster.at('a').compact(4, 0)
    cluster.heal()
    cluster.run(1)
    cluster.cutLink('a', 'c')
    cluster.run(6)
    cluster.heal()
    cluster.run(10)
    expect(cluster.at('c').status.commit).toBe(4)
  })

  test('compaction keeps trailing entries for slow followers, up to half of the limit', () => {
    const cluster = new Cluster(['a'], { tailEntriesMax: 20 })
    cluster.tick('a')
    cluster.propose('a', ...Array.from({ length: 18 }, (_, i) => `x${i}`))
    cluster.propose('a', 'too many')
    expect(cluster.at('a').outputs.flatMap((output) => output.refused)).toMatchObject([{ code: 'LOG_FULL' }])
    cluster.at('a').compact(20, 1000)
    expect(cluster.at('a').status).toMatchObject({ tailEntries: 10, snapshotIndex: 20 })
    cluster.propose('a', 'fits again')
    expect(texts(cluster.at('a').applied).at(-1)).toBe('fits again')
  })

  test('compaction keeps large trailing entries up to a quarter of the byte limit', () => {
    const cluster = new Cluster(['a'], { tailBytesMax: 20_000 })
    cluster.tick('a')
    cluster.propose('a', ...Array.from({ length: 15 }, () => 'x'.repeat(1_000)))
    cluster.at('a').compact(17, 1000)
    expect(cluster.at('a').status).toMatchObject({ tailEntries: 4, snapshotIndex: 17 })
  })
})
