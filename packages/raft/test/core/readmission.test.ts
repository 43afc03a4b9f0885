import { describe, expect, test } from 'vitest'
import { DivergedLogError } from '../../src/core/invariants.ts'
import type { Message, NodeId } from '../../src/core/types.ts'
import { blank, bootstrapped, Cluster, change, leading, members, TestServer, texts, voters } from './cluster.ts'

/** Replaces the server's disk with an empty one. */
const lose = (cluster: Cluster, id: NodeId) => {
  cluster.network = cluster.network.filter((message) => message.from !== id && message.to !== id)
  return cluster.start(id, blank)
}

describe('a server with an empty disk', () => {
  const asks = { term: 3, lastIndex: 9, lastTerm: 2 }

  test('does not vote, campaign or acknowledge entries', () => {
    const one = new TestServer('b', blank, {})
    expect(one.receive('a', 'vote', asks)).toMatchObject([{ granted: false }])
    expect(one.receive('a', 'heartbeat', { term: 3, group: '' })).toMatchObject([{ success: false }])
    const entries = [{ index: 1, term: 3, type: 0 as const, data: new Uint8Array(1) }]
    expect(one.receive('a', 'append', { term: 3, group: '', entries, commit: 1 })).toMatchObject([{ success: false }])
    expect(one.receive('a', 'snapshot', { term: 3, group: '', meta: snapshotOf('a') })).toMatchObject([
      { success: false },
    ])
    for (let i = 0; i < 100; i++) one.core.step({ type: 'tick' })
    expect(one.drain()).toEqual([])
    expect(one.status).toMatchObject({ memory: 'blank', lastIndex: 0, term: 0 })
  })

  test('follows a leader that admits its incarnation, and votes once its log reaches `since`', () => {
    const one = new TestServer('b', blank, {})
    const [answer] = one.receive('a', 'heartbeat', { term: 3, group: '' })
    const life = answer?.type === 'heartbeat-response' ? (answer.blank ?? 0) : 0
    const admits = (of: number) => ({ term: 3, group: '', admits: { life: of, since: 2, group: undefined } })
    expect(one.receive('a', 'append', admits(life + 1))).toMatchObject([{ success: false, blank: life }])
    expect(one.receive('a', 'append', admits(life))).toMatchObject([{ success: true, isReturning: true }])
    expect(one.status.memory).toBe('returning')
    expect(one.receive('c', 'vote', { ...asks, term: 4 })).toMatchObject([{ granted: false }])
    const again = new TestServer('b', { ...blank, hardState: one.disk.hardState }, {})
    expect(again.status).toMatchObject({ memory: 'returning', term: 3 })
    const entries = [1, 2].map((index) => ({ index, term: 3, type: 0 as const, data: new Uint8Array(1) }))
    expect(again.receive('a', 'append', { term: 3, group: '', entries })).toMatchObject([{ isReturning: false }])
    expect(again.status.memory).toBe('whole')
  })

  test('reports that it has caught up only once that is durable', () => {
    const hardState = { term: 3, vote: 'a', since: 2, group: '' }
    const one = new TestServer('b', { ...blank, hardState }, {})
    one.syncs = false
    const entries = [1, 2].map((index) => ({ index, term: 3, type: 0 as const, data: new Uint8Array(1) }))
    expect(one.receive('a', 'append', { term: 3, group: '', entries })).toEqual([])
    expect(one.receive('a', 'heartbeat', { term: 3, group: '' })).toMatchObject([{ isReturning: true }])
    expect(one.sync()).toMatchObject([{ type: 'append-response', isReturning: false }])
    expect(one.receive('a', 'heartbeat', { term: 3, group: '' })).toMatchObject([{ isReturning: false }])
  })

  test('cannot vote in the term of its admission, since an earlier incarnation may have voted', () => {
    const one = new TestServer('b', blank, {})
    // This append request imitates a Go (hashicorp/raft) leader. Go leaders have no procedure for readmitting a server
    // that lost its log, so such a server follows a Go leader right away.
    const configuration = { servers: voters('a', 'b', 'c') }
    const entries = [{ index: 1, term: 1, type: 5 as const, data: new Uint8Array(0), configuration }]
    one.receive('a', 'append', { term: 3, entries, commit: 1 })
    expect(one.status.memory).toBe('whole')
    one.core.step({ type: 'disconnected', peer: 'a' })
    expect(one.receive('c', 'vote', { ...asks, term: 3 })).toMatchObject([{ granted: false }])
    expect(one.receive('c', 'vote', { ...asks, term: 4 })).toMatchObject([{ granted: true }])
  })

  test('is not captured by a leader without admission whose commit index is too low', () => {
    const one = new TestServer('b', blank, {})
    expect(one.receive('a', 'append', { term: 3, prevIndex: 8, prevTerm: 3, commit: 8 })).toMatchObject([
      { success: false, noRetryBackoff: true, lastIndex: 0 },
    ])
    expect(one.receive('c', 'vote', { term: 4, lastIndex: 9, lastTerm: 3 })).toMatchObject([{ granted: false }])
  })
})

describe('a voter that has lost its disk', () => {
  test('is demoted, catches up and can be promoted again', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.propose('a', 'x')
    cluster.run(2)
    lose(cluster, 'b')
    cluster.run(6)
    expect(members(cluster.at('a'))).toEqual(['a', '(b)', 'c'])
    expect(texts(cluster.at('b').applied)).toEqual(['x'])
    expect(cluster.at('b').status).toMatchObject({ memory: 'whole', group: cluster.at('a').status.group })
    change(cluster, 'add-voter', 'b')
    cluster.run(2)
    expect(members(cluster.at('b'))).toEqual(['a', 'b', 'c'])
  })

  test('does not help elect a voter that lacks the lost entries', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    cluster.propose('a', 'x')
    cluster.run(2)
    lose(cluster, 'b')
    const a = cluster.at('a')
    cluster.stop('a')
    cluster.heal()
    cluster.run(200)
    expect(cluster.leader()).toBeUndefined()
    cluster.servers.set('a', a)
    cluster.restart('a')
    cluster.run(60)
    for (const id of ['a', 'b', 'c']) expect(texts(cluster.at(id).applied)).toEqual(['x'])
  })

  test('is excluded from quorums from its first response on', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    lose(cluster, 'b')
    cluster.propose('a', 'x')
    cluster.run(4)
    expect(texts(cluster.at('a').applied)).toEqual([])
    cluster.run(20)
    expect(cluster.leader()).toBeUndefined()
  })

  test('recovers in a two-voter group', () => {
    const cluster = leading('a', 'b')
    lose(cluster, 'b')
    cluster.run(4)
    expect(cluster.leader()).toBe('a')
    expect(members(cluster.at('b'))).toEqual(['a', '(b)'])
  })

  test('is admitted only once, despite delayed responses from before its admission', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.propose('a', 'x')
    const late: Message[] = []
    while (cluster.network.length > 0) {
      const message = cluster.deliver()
      if (message?.from === 'b') late.push(message)
    }
    lose(cluster, 'b')
    cluster.run(6)
    const { lastIndex } = cluster.at('a').status
    for (const message of late) cluster.step('a', { type: 'message', message })
    cluster.run(4)
    expect(cluster.at('a').status.lastIndex).toBe(lastIndex)
    expect(late.length).toBeGreaterThan(0)
  })

  test('stays a voter when a response from before it had the log arrives late', () => {
    const cluster = leading('a', 'b', 'c')
    lose(cluster, 'b')
    const early: Message[] = []
    for (let i = 0; i < 200 && cluster.at('b').status.memory !== 'whole'; i++) {
      const message = cluster.deliver()
      if (message?.from === 'b' && message.type === 'append-response') early.push(message)
      if (message === undefined) for (const id of ['a', 'b', 'c']) cluster.tick(id)
    }
    cluster.run(4)
    change(cluster, 'add-voter', 'b')
    cluster.run(4)
    expect(members(cluster.at('a'))).toEqual(['a', 'b', 'c'])
    for (const message of early) cluster.step('a', { type: 'message', message })
    cluster.run(4)
    expect(early.length).toBeGreaterThan(0)
    expect(members(cluster.at('a'))).toEqual(['a', 'b', 'c'])
  })

  test('catches up from a leader with a compacted log', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.propose('a', 'x', 'y')
    cluster.run(4)
    cluster.at('a').compact(cluster.at('a').status.applied, 0)
    lose(cluster, 'b')
    cluster.run(30)
    expect(cluster.at('b').status).toMatchObject({ memory: 'whole', commit: cluster.at('a').status.commit })
  })

  test('is not promoted by a leader that does not know the state of its log', () => {
    const cluster = leading('a', 'b', 'c')
    change(cluster, 'demote', 'b')
    cluster.run(2)
    cluster.cut('b')
    cluster.step('a', { type: 'transfer', context: 1, to: 'c' })
    cluster.run(4)
    cluster.step('c', { type: 'conf-change', context: 1, change: { type: 'add-voter', id: 'b' } })
    expect(cluster.at('c').outputs.flatMap(({ refused }) => refused)).toMatchObject([{ code: 'CONF_CHANGE_PENDING' }])
  })
})

test('a voter whose disk was rolled back is demoted until it has caught up', () => {
  const cluster = leading('a', 'b', 'c')
  const copy = structuredClone(cluster.at('b').disk)
  cluster.propose('a', 'x')
  cluster.run(2)
  cluster.step('a', { type: 'disconnected', peer: 'b' })
  cluster.start('b', { ...blank, hardState: copy.hardState, entries: copy.log })
  cluster.propose('a', 'y')
  cluster.run(6)
  expect(members(cluster.at('a'))).toEqual(['a', '(b)', 'c'])
  expect(texts(cluster.at('b').applied)).toEqual(['x', 'y'])
})

test('rejects a candidate whose log ends before a known commit index', () => {
  const one = new TestServer('a', bootstrapped(voters('a', 'b', 'c')), {})
  one.receive('b', 'append', { term: 2, prevIndex: 1, prevTerm: 1, commit: 7 })
  one.core.step({ type: 'disconnected', peer: 'b' })
  expect(one.receive('c', 'vote', { term: 3, lastIndex: 6, lastTerm: 2 })).toMatchObject([{ granted: false }])
  expect(one.receive('c', 'vote', { term: 4, lastIndex: 7, lastTerm: 2 })).toMatchObject([{ granted: true }])
})

test('a readmitted server does not become leader while replaying its time as sole voter', () => {
  const cluster = leading('a')
  for (const id of ['b', 'c']) {
    cluster.start(id, blank)
    for (const type of ['add-non-voter', 'add-voter'] as const) {
      change(cluster, type, id)
      cluster.run(6)
    }
  }
  cluster.step('a', { type: 'transfer', context: 1, to: 'b' })
  cluster.run(4)
  cluster.step('b', { type: 'conf-change', context: 1, change: { type: 'remove', id: 'a' } })
  cluster.run(4)
  lose(cluster, 'a')
  cluster.step('b', { type: 'conf-change', context: 1, change: { type: 'add-non-voter', id: 'a' } })
  // Tick the readmitted server `a` after every delivered message, to give it every chance to start an election.
  for (let i = 0; i < 60; i++) {
    cluster.deliver()
    cluster.tick('a')
    expect(cluster.at('a').status.role).toBe('follower')
    if (cluster.network.length === 0) cluster.tick('b')
  }
  expect(members(cluster.at('a'))).toEqual(['b', 'c', '(a)'])
})

test('stops and reports the index instead of truncating committed entries that conflict with the leader', () => {
  const command = (index: number, term: number) => ({ index, term, type: 0 as const, data: new Uint8Array(1) })
  const entries = [...bootstrapped(voters('a', 'b')).entries, command(2, 2), command(3, 2)]
  const initial = { ...blank, hardState: { term: 2, vote: undefined }, entries, applied: 3 }
  for (const [prevIndex, sent] of [
    [1, [command(2, 3)]],
    [3, []],
  ] as const) {
    const one = new TestServer('a', initial, {})
    const append = { term: 4, prevIndex, prevTerm: prevIndex === 1 ? 1 : 3, entries: sent }
    expect(() => one.receive('b', 'append', append)).toThrow(DivergedLogError)
    expect(one.disk.log).toEqual(entries)
  }
})

test('a snapshot never overwrites entries that a sole voter has committed', () => {
  const one = new TestServer('a', bootstrapped(voters('a')), {})
  one.core.step({ type: 'tick' })
  one.drain()
  const { log } = one.disk
  const { group, term } = one.status
  const meta = { ...snapshotOf('a', 'b'), index: 50, term: term + 1 }
  expect(() => one.receive('b', 'snapshot', { term: term + 1, group: group ?? '', meta })).toThrow(DivergedLogError)
  expect(one.disk.log).toEqual(log)
})

test('a readmitted server accepts a snapshot even while its log shows it as the sole voter', () => {
  const founding = bootstrapped(voters('a')).entries
  const again = new TestServer('a', { ...blank, hardState: { term: 5, vote: 'b', since: 20 }, entries: founding }, {})
  again.receive('b', 'append', { term: 5, prevIndex: 1, prevTerm: 1, commit: 1 })
  expect(again.status).toMatchObject({ memory: 'returning', commit: 1 })
  expect(again.receive('b', 'snapshot', { term: 5, meta: snapshotOf('b', 'c') })).toMatchObject([{ success: true }])
  expect(again.status).toMatchObject({ memory: 'whole', lastIndex: 20 })
})

const SKIPPING = { termSpread: 1_000, random: () => 0.5 }

test('the first election after a start skips terms, but one after a known leader does not', () => {
  const cluster = new Cluster(['a', 'b', 'c'], SKIPPING)
  cluster.elect('a')
  expect(cluster.at('b').status.term).toBe(502)
  cluster.stop('a')
  cluster.run(40)
  expect(cluster.at(cluster.leader() ?? '').status.term).toBe(503)
  for (const id of ['b', 'c']) cluster.restart(id)
  cluster.elect('b')
  expect(cluster.at('c').status.term).toBe(1_004)
})

test("a copy of a sole voter's disk leads in a different term, so diverged logs never match", () => {
  const before = new TestServer('a', bootstrapped(voters('a')), {})
  before.core.step({ type: 'tick' })
  before.drain()
  const { hardState, log: entries } = before.disk
  const lives = [0.2, 0.7].map((random) => {
    const life = new TestServer(
      'a',
      { ...blank, hardState, entries, applied: 0 },
      { ...SKIPPING, random: () => random },
    )
    life.core.step({ type: 'tick' })
    life.drain()
    return life
  })
  const [first, second] = lives.map(({ disk }) => disk.log.at(-1))
  expect(first?.index).toBe(second?.index)
  expect(first?.term).not.toBe(second?.term)
})

describe('a stalled disk', () => {
  test('makes the leader step down within an election timeout, so the others can continue', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.at('a').syncs = false
    cluster.propose('a', 'x')
    cluster.run(12)
    expect(cluster.at('a').status.role).toBe('follower')
    expect(['b', 'c']).toContain(cluster.leader())
    cluster.run(60)
    expect(cluster.leader()).not.toBe('a')
  })

  test('does not depose a sole voter, since no other server could lead', () => {
    const cluster = leading('a')
    const { term } = cluster.at('a').status
    cluster.at('a').syncs = false
    cluster.propose('a', 'x')
    cluster.run(30)
    expect(texts(cluster.at('a').applied)).toEqual([])
    cluster.at('a').syncs = true
    cluster.sync('a')
    cluster.run(1)
    expect(cluster.at('a').status).toMatchObject({ role: 'leader', term })
    expect(texts(cluster.at('a').applied)).toEqual(['x'])
  })
})

function snapshotOf(...ids: NodeId[]) {
  return { index: 20, term: 3, configuration: { servers: voters(...ids) }, configurationIndex: 1 }
}
