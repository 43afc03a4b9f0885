import { describe, expect, test } from 'vitest'
import type { Entry } from '../../src/core/types.ts'
import { EntryType } from '../../src/core/types.ts'
import { blank, bootstrapped, Cluster, defaults, TestServer, voters } from './cluster.ts'

const abc = bootstrapped(voters('a', 'b', 'c'))
const server = (initial = abc, random?: () => number) =>
  new TestServer('a', initial, random === undefined ? {} : { random })

function tick(one: TestServer, times: number) {
  const sent = []
  for (let i = 0; i < times; i++) {
    one.core.step({ type: 'tick' })
    sent.push(...one.drain())
  }
  return sent
}

/** Ticks until the server's election timer fires once. */
function fire(one: TestServer): void {
  for (let ticks = 0; one.status.role === 'follower' && ticks < 20; ticks++) tick(one, 1)
}

/** A server whose log entries have these terms. */
function withLog(...terms: number[]): TestServer {
  const entries: Entry[] = terms.map((term, i) => ({
    index: i + 2,
    term,
    type: EntryType.command,
    data: new Uint8Array(0),
  }))
  const term = terms.at(-1) ?? 1
  return server({ ...abc, hardState: { term, vote: undefined }, entries: [...abc.entries, ...entries] })
}

describe('paper 5.1: terms', () => {
  test('a server adopts a higher term', () => {
    const one = server()
    one.receive('b', 'heartbeat', { term: 7 })
    expect(one.status).toMatchObject({ term: 7, leader: 'b', role: 'follower' })
    expect(one.disk.hardState).toMatchObject({ term: 7, vote: undefined })
  })

  test('a leader that learns of a higher term steps down', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('a').receive('b', 'append-response', { term: 9 })
    expect(cluster.at('a').status).toMatchObject({ term: 9, role: 'follower', leader: undefined })
  })

  test('a request with a stale term is rejected with the current term', () => {
    const one = server()
    one.receive('b', 'heartbeat', { term: 7 })
    for (const type of ['append', 'heartbeat'] as const) {
      expect(one.receive('c', type, { term: 6 })).toMatchObject([{ success: false, term: 7 }])
    }
    expect(one.receive('c', 'vote', { term: 6, lastIndex: 9, lastTerm: 6 })).toMatchObject([
      { granted: false, term: 7 },
    ])
  })
})

describe('paper 5.2: leader election', () => {
  test('a server starts as a follower, and stays one while it hears from a leader', () => {
    const one = server()
    expect(one.status.role).toBe('follower')
    for (let i = 0; i < 100; i++) {
      tick(one, 5)
      one.receive('b', 'heartbeat', { term: 2 })
    }
    expect(one.status).toMatchObject({ role: 'follower', leader: 'b', term: 2 })
  })

  test('election timeouts are drawn from [n, 2n)', () => {
    for (const draw of [0, 0.35, 0.999]) {
      const one = server(abc, () => draw)
      one.receive('b', 'heartbeat')
      const timeout = defaults.electionTicks + Math.floor(draw * defaults.electionTicks)
      expect(tick(one, timeout - 1)).toEqual([])
      expect(tick(one, 1).map((message) => message.type)).toEqual(['pre-vote', 'pre-vote'])
    }
  })

  test('a newly started server campaigns often for two election timeouts, as others may be starting too', () => {
    const one = server(abc, () => 0.5)
    const times = Array.from({ length: 60 }, (_, i) => (tick(one, 1).length > 0 ? i + 1 : 0)).filter((at) => at > 0)
    expect(times).toEqual([3, 6, 9, 12, 15, 18, 21, 36, 51])
  })

  test('a candidate with a majority becomes leader and sends heartbeats immediately', () => {
    const cluster = new Cluster(['a', 'b', 'c', 'd', 'e'])
    cluster.cut('d', 'e')
    cluster.elect('a')
    expect(cluster.at('b').status).toMatchObject({ leader: 'a', role: 'follower' })
  })

  test('no leader is elected without a majority', () => {
    const cluster = new Cluster(['a', 'b', 'c', 'd', 'e'])
    cluster.cut('c', 'd', 'e')
    expect(() => cluster.elect('a')).toThrow('a was not elected')
  })

  test('a candidate that hears from the leader of its term follows it', () => {
    const one = server()
    fire(one)
    one.receive('b', 'pre-vote-response', { id: 1, term: 2 })
    expect(one.status).toMatchObject({ role: 'candidate', term: 2 })
    one.receive('c', 'heartbeat', { term: 2 })
    expect(one.status).toMatchObject({ role: 'follower', leader: 'c', term: 2 })
  })

  test('a server votes for one candidate per term, and may repeat that vote', () => {
    const one = server()
    const asks = { term: 5, lastIndex: 1, lastTerm: 1 }
    expect(one.receive('b', 'vote', asks)).toMatchObject([{ granted: true, term: 5 }])
    expect(one.receive('c', 'vote', asks)).toMatchObject([{ granted: false, term: 5 }])
    expect(one.receive('b', 'vote', asks)).toMatchObject([{ granted: true, term: 5 }])
    expect(one.receive('c', 'vote', { ...asks, term: 6 })).toMatchObject([{ granted: true, term: 6 }])
  })

  test('a vote is persisted before it is sent, and survives a crash', () => {
    const one = server()
    one.syncs = false
    const asks = { term: 5, lastIndex: 1, lastTerm: 1 }
    expect(one.receive('b', 'vote', asks)).toEqual([])
    expect(one.sync()).toMatchObject([{ type: 'vote-response', granted: true }])
    expect(one.disk.hardState).toMatchObject({ term: 5, vote: 'b' })
    const again = server({ ...abc, hardState: one.disk.hardState })
    expect(again.receive('c', 'vote', asks)).toMatchObject([{ granted: false }])
  })

  test('a candidate requests votes and counts its own only after persisting term and vote', () => {
    const one = server()
    one.syncs = false
    fire(one)
    expect(one.receive('b', 'pre-vote-response', { id: 1, term: 2 })).toEqual([])
    one.receive('b', 'vote-response', { id: 3, term: 2 })
    expect(one.status.role).toBe('candidate')
    expect(one.sync().map((message) => message.type)).toEqual(['vote', 'vote'])
    expect(one.status.role).toBe('leader')
  })

  test('a vote counts once, and only in response to the matching request', () => {
    const cluster = new Cluster(['a', 'b', 'c', 'd', 'e'])
    const one = cluster.at('a')
    fire(one)
    for (let i = 0; i < 3; i++) one.receive('b', 'pre-vote-response', { id: 1, term: 2 })
    one.receive('c', 'pre-vote-response', { id: 99, term: 2 })
    expect(one.status.role).toBe('pre-candidate')
    one.receive('c', 'pre-vote-response', { id: 2, term: 2 })
    expect(one.status.role).toBe('candidate')
  })
})

describe('paper 5.4.1: election restriction', () => {
  test.each([
    ['the same last entry', 3, 2, true],
    ['a newer last term', 1, 3, true],
    ['a longer log of the same term', 9, 2, true],
    ['an older last term', 9, 1, false],
    ['a shorter log of the same term', 2, 2, false],
  ])('a candidate with %s', (_, lastIndex, lastTerm, granted) => {
    for (const type of ['vote', 'pre-vote'] as const) {
      expect(withLog(2, 2).receive('b', type, { term: 9, lastIndex, lastTerm })).toMatchObject([{ granted }])
    }
  })
})

describe('dissertation 9.6: pre-vote', () => {
  test('changes no state on either side', () => {
    const one = server()
    const before = { ...one.disk.hardState }
    expect(one.receive('b', 'pre-vote', { term: 8, lastIndex: 1, lastTerm: 1 })).toMatchObject([
      { granted: true, term: 8 },
    ])
    expect(one.receive('c', 'pre-vote', { term: 8, lastIndex: 1, lastTerm: 1 })).toMatchObject([
      { granted: true, term: 8 },
    ])
    tick(one, 20)
    expect(one.status).toMatchObject({ role: 'pre-candidate', term: 1 })
    expect(one.disk.hardState).toMatchObject(before)
  })

  test('a partitioned server does not increment its term', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.cut('c')
    cluster.run(200)
    expect(cluster.at('c').status.term).toBe(cluster.at('a').status.term)
    cluster.heal()
    cluster.run(5)
    expect(cluster.at('a').status).toMatchObject({ role: 'leader', term: 2 })
  })

  test('is rejected within the minimum election timeout of leader contact, and granted afterwards', () => {
    const one = server(abc, () => 0.99)
    one.receive('b', 'heartbeat', { term: 2 })
    const asks = { term: 3, lastIndex: 1, lastTerm: 1 }
    tick(one, defaults.electionTicks - 1)
    expect(one.receive('c', 'pre-vote', asks)).toMatchObject([{ granted: false, term: 2 }])
    tick(one, 1)
    expect(one.receive('c', 'pre-vote', asks)).toMatchObject([{ granted: true, term: 3 }])
  })

  test('a grant that arrives after the leader was heard again does not raise the term', () => {
    const one = server()
    fire(one)
    one.receive('c', 'heartbeat', { term: 1 })
    one.receive('b', 'pre-vote-response', { id: 1, term: 2, granted: true })
    expect(one.status).toMatchObject({ role: 'follower', leader: 'c', term: 1 })
  })

  test("adopts a response's term only if it is higher than the proposed term", () => {
    const one = server()
    fire(one)
    one.receive('b', 'pre-vote-response', { id: 1, term: 2, granted: false })
    expect(one.status).toMatchObject({ role: 'pre-candidate', term: 1 })
    one.receive('c', 'pre-vote-response', { id: 2, term: 3, granted: false })
    expect(one.status).toMatchObject({ role: 'follower', term: 3 })
  })
})

describe('dissertation 6.2: leader lease', () => {
  test('a leader that loses its quorum steps down without changing the term', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.cut('b', 'c')
    for (let i = 0; i < defaults.leaseTicks; i++) cluster.tick('a')
    expect(cluster.at('a').status).toMatchObject({ role: 'follower', leader: undefined, term: 2 })
  })

  test('one of two followers is enough', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.cut('c')
    cluster.run(100)
    expect(cluster.leader()).toBe('a')
  })
})

describe('startup', () => {
  test('a single voter leads at its first tick', () => {
    const one = server(bootstrapped(voters('a')))
    expect(tick(one, 1)).toEqual([])
    expect(one.status).toMatchObject({ role: 'leader', commit: 2 })
  })

  test('a single voter of many members needs no election timeout either', () => {
    const servers = [...voters('a'), { id: 'b', suffrage: 'non-voter' as const }]
    const one = server(bootstrapped(servers))
    tick(one, 1)
    expect(one.status.role).toBe('leader')
  })

  test.each([
    ['an empty configuration', blank],
    ['a configuration without it', bootstrapped(voters('b', 'c'))],
    ['a configuration that has it as a non-voter', bootstrapped([...voters('b'), { id: 'a', suffrage: 'non-voter' }])],
  ])('a server with %s never campaigns', (_, initial) => {
    expect(tick(server(initial), 500)).toEqual([])
  })
})

describe('a closed connection', () => {
  const following = () => {
    const one = server()
    one.receive('b', 'heartbeat', { term: 2 })
    return one
  }

  test('to the leader triggers a pre-vote within two ticks', () => {
    const one = following()
    one.core.step({ type: 'disconnected', peer: 'b' })
    expect(tick(one, 2).map((message) => message.type)).toEqual(['pre-vote', 'pre-vote'])
  })

  test('to another peer is ignored', () => {
    const one = following()
    one.core.step({ type: 'disconnected', peer: 'c' })
    expect(tick(one, 5)).toEqual([])
    expect(one.status.leader).toBe('b')
  })

  test('does not trigger a campaign on a follower that has just granted a pre-vote', () => {
    const asksAfter = (hasSaidYes: boolean): number => {
      const one = server(abc, () => 0)
      one.receive('b', 'heartbeat', { term: 2 })
      one.core.step({ type: 'disconnected', peer: 'b' })
      if (hasSaidYes) one.receive('c', 'pre-vote', { term: 3, lastIndex: 1, lastTerm: 1 })
      let ticks = 1
      while (tick(one, 1).length === 0) ticks++
      return ticks
    }
    expect([asksAfter(false), asksAfter(true)]).toEqual([1, 2])
  })

  test('leads to a quick retry after a split vote', () => {
    const one = server(abc, () => 0)
    one.receive('b', 'heartbeat', { term: 2 })
    one.core.step({ type: 'disconnected', peer: 'b' })
    tick(one, 1)
    one.receive('c', 'pre-vote-response', { id: 2, term: 3 })
    expect(one.status).toMatchObject({ role: 'candidate', term: 3 })
    expect(tick(one, 5)).toEqual([])
    one.receive('b', 'vote-response', { id: 3, term: 3, granted: false })
    one.receive('c', 'vote-response', { id: 4, term: 3, granted: false })
    expect(tick(one, 2).map((message) => message.type)).toEqual(['pre-vote', 'pre-vote'])
  })

  test('changes nothing if the leader is heard again', () => {
    const one = following()
    one.core.step({ type: 'disconnected', peer: 'b' })
    one.receive('b', 'heartbeat', { term: 2 })
    expect(tick(one, 5)).toEqual([])
    expect(one.status).toMatchObject({ leader: 'b', term: 2, role: 'follower' })
  })
})
