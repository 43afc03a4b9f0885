import { describe, expect, test } from 'vitest'
import { blank, bootstrapped, Cluster, change, leading, members, TestServer, texts, voters } from './cluster.ts'

const refusals = (cluster: Cluster, id = 'a') =>
  cluster.at(id).outputs.flatMap((output) => output.refused.map((refusal) => refusal.code))

describe('dissertation 4.1: one server at a time', () => {
  test('a configuration takes effect on append, so an offline joiner can block its own addition', () => {
    const cluster = leading('a')
    change(cluster, 'add-voter', 'b')
    expect(members(cluster.at('a'))).toEqual(['a', 'b'])
    expect(cluster.at('a').status.commit).toBe(2)
    cluster.start('b', blank)
    cluster.run(4)
    // The joiner `b` has no log, so the leader demotes it to a non-voter until it has caught up.
    expect(cluster.at('a').status.commit).toBe(4)
    expect(members(cluster.at('b'))).toEqual(['a', '(b)'])
  })

  test('removing voters shrinks the quorum', () => {
    const cluster = leading('a', 'b')
    cluster.cut('b')
    change(cluster, 'remove', 'b')
    expect(cluster.at('a').status.commit).toBe(3)
  })

  test('a second change waits for the first', () => {
    const cluster = leading('a', 'b', 'c')
    change(cluster, 'add-non-voter', 'd')
    change(cluster, 'remove', 'c')
    expect(refusals(cluster)).toEqual(['CONF_CHANGE_PENDING'])
    cluster.settle()
    change(cluster, 'remove', 'c')
    cluster.settle()
    expect(members(cluster.at('a'))).toEqual(['a', 'b', '(d)'])
  })

  test('a change waits until an entry of the current term is committed (2015 correction)', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.at('a').syncs = false
    for (let i = 0; i < 30 && cluster.at('a').status.role !== 'leader'; i++) {
      cluster.tick('a')
      cluster.sync('a')
      cluster.settle()
      cluster.sync('a')
      while (cluster.network.length > 0 && cluster.at('a').status.role !== 'leader') cluster.deliver()
    }
    cluster.cut('b', 'c')
    expect(cluster.at('a').status).toMatchObject({ role: 'leader', commit: 0 })
    change(cluster, 'add-non-voter', 'd')
    expect(refusals(cluster)).toEqual(['CONF_CHANGE_PENDING'])
    cluster.heal()
    cluster.sync('a')
    cluster.run(4)
    change(cluster, 'add-non-voter', 'd')
    expect(refusals(cluster)).toEqual(['CONF_CHANGE_PENDING'])
  })

  test('truncating a configuration entry reverts the change', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('a')
    change(cluster, 'remove', 'c')
    expect(members(cluster.at('a'))).toEqual(['a', 'b'])
    for (const id of ['b', 'c']) cluster.step(id, { type: 'disconnected', peer: 'a' })
    cluster.elect('b')
    cluster.heal()
    cluster.run(4)
    expect(members(cluster.at('a'))).toEqual(['a', 'b', 'c'])
  })

  test.each([
    ['remove', 'x', 'UNKNOWN_SERVER'],
    ['demote', 'x', 'UNKNOWN_SERVER'],
    ['remove', 'a', 'LAST_VOTER'],
    ['demote', 'a', 'LAST_VOTER'],
  ] as const)('rejects %s %s with %s', (type, id, code) => {
    const cluster = leading('a')
    const before = cluster.at('a').status
    change(cluster, type, id)
    expect(refusals(cluster)).toEqual([code])
    expect(cluster.at('a').status).toEqual(before)
  })
})

describe('dissertation 4.2.1: catching up new servers', () => {
  test('a non-voter receives the log but does not vote', () => {
    const cluster = leading('a', 'b')
    cluster.start('c', blank)
    change(cluster, 'add-non-voter', 'c')
    cluster.run(4)
    cluster.propose('a', 'x')
    cluster.settle()
    expect(texts(cluster.at('c').applied)).toEqual(['x'])
    cluster.cut('b')
    cluster.propose('a', 'y')
    cluster.run(4)
    expect(texts(cluster.at('a').applied)).toEqual(['x'])
  })

  test('the status shows when a non-voter can be promoted', () => {
    const cluster = leading('a', 'b')
    cluster.start('c', blank)
    change(cluster, 'add-non-voter', 'c')
    cluster.run(4)
    const { lastIndex, progress } = cluster.at('a').status
    expect(progress.find((peer) => peer.id === 'c')).toMatchObject({
      match: lastIndex,
      suffrage: 'non-voter',
      state: 'replicate',
    })
  })
})

describe('dissertation 4.2.2: removing the current leader', () => {
  test('it leads until the removal commits, without counting itself, and then steps down', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    change(cluster, 'remove', 'a')
    cluster.settle()
    // A commit now needs both b and c. The leader's own copy of an entry no longer counts towards the quorum.
    expect(cluster.at('a').status).toMatchObject({ role: 'leader', commit: 2 })
    cluster.heal()
    cluster.run(3)
    expect(cluster.at('a').status).toMatchObject({ role: 'follower', commit: 3 })
    expect(['b', 'c']).toContain(cluster.leader())
  })

  test('it never campaigns again', () => {
    const cluster = leading('a', 'b', 'c')
    change(cluster, 'remove', 'a')
    cluster.settle()
    cluster.tick('a', 200)
    expect(cluster.network.filter((message) => message.from === 'a')).toEqual([])
  })
})

describe('removal, as in hashicorp/raft', () => {
  test('a removed peer learns of its removal and receives nothing after it', () => {
    const cluster = leading('a', 'b', 'c')
    change(cluster, 'remove', 'c')
    cluster.run(4)
    expect(cluster.at('c').status.committedConfiguration.servers.map((each) => each.id)).toEqual(['a', 'b'])
    cluster.propose('a', 'x')
    cluster.tick('a', 5)
    expect(cluster.network.filter((message) => message.to === 'c')).toEqual([])
  })

  test('a removed peer is not sent a commit index beyond its removal', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    change(cluster, 'remove', 'c')
    cluster.propose('a', 'x')
    cluster.settle()
    expect(cluster.at('a').status.commit).toBe(4)
    cluster.heal()
    const told: number[] = []
    for (let ticks = 0; ticks < 20; ticks++) {
      cluster.tick('a')
      while (cluster.network.length > 0) {
        const message = cluster.deliver()
        if (message?.type === 'append' && message.to === 'c') told.push(message.commit)
      }
    }
    expect(Math.max(...told)).toBe(3)
    expect(cluster.at('c').status.committedConfiguration.servers.map((each) => each.id)).toEqual(['a', 'b'])
  })

  test('the leader stops contacting an unreachable removed peer', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    change(cluster, 'remove', 'c')
    cluster.run(60)
    cluster.tick('a', 5)
    expect(cluster.network.filter((message) => message.to === 'c')).toEqual([])
  })

  test('a re-added peer resumes from its existing log', () => {
    const cluster = leading('a', 'b', 'c')
    change(cluster, 'remove', 'c')
    cluster.run(4)
    cluster.propose('a', 'x')
    cluster.settle()
    change(cluster, 'add-voter', 'c')
    cluster.run(4)
    expect(texts(cluster.at('c').applied)).toEqual(['x'])
    expect(members(cluster.at('c'))).toEqual(['a', 'b', 'c'])
  })

  test('a removed peer cannot depose the leader', () => {
    const cluster = leading('a', 'b', 'c')
    change(cluster, 'remove', 'c')
    cluster.run(4)
    for (const type of ['vote', 'pre-vote'] as const) {
      const asks = { term: 99, lastIndex: 99, lastTerm: 98, leadershipTransfer: true }
      expect(cluster.at('a').receive('c', type, asks)).toMatchObject([{ granted: false, term: 2 }])
      expect(cluster.at('b').receive('c', type, asks)).toMatchObject([{ granted: false, term: 2 }])
    }
    cluster.at('a').receive('c', 'append-response', { term: 99 })
    cluster.at('b').receive('c', 'heartbeat', { term: 99 })
    cluster.at('b').receive('c', 'append', { term: 99 })
    expect([cluster.at('a').status.term, cluster.at('b').status.term]).toEqual([2, 2])
  })
})

describe('a non-member', () => {
  const member = () => new TestServer('a', bootstrapped(voters('a', 'b', 'c')), {})

  test('gets no vote', () => {
    expect(member().receive('x', 'vote', { term: 5, lastIndex: 9, lastTerm: 4 })).toMatchObject([
      { granted: false, term: 1 },
    ])
  })

  test('gets a vote if its log is ahead and there has been no leader for a long time', () => {
    const one = member()
    for (let i = 0; i < 40; i++) one.core.step({ type: 'tick' })
    one.drain()
    const asks = { term: 5, lastIndex: 9, lastTerm: 4 }
    expect(one.receive('x', 'pre-vote', { ...asks, lastIndex: 1, lastTerm: 1 })).toMatchObject([{ granted: false }])
    expect(one.receive('x', 'pre-vote', asks)).toMatchObject([{ granted: true }])
    expect(one.receive('x', 'vote', asks)).toMatchObject([{ granted: true, term: 5 }])
  })

  test('cannot exhaust the terms', () => {
    const one = member()
    for (let i = 0; i < 40; i++) one.core.step({ type: 'tick' })
    one.drain()
    const term = 2 ** 48
    expect(one.receive('x', 'heartbeat', { term })).toMatchObject([{ success: false }])
    expect(one.receive('x', 'vote', { term, lastIndex: 9, lastTerm: 4 })).toMatchObject([{ granted: false }])
    expect(one.status.term).toBeLessThan(10)
  })

  test('cannot lead in a term that has a leader', () => {
    const one = member()
    one.receive('b', 'heartbeat', { term: 2 })
    expect(one.receive('c', 'append', { term: 2 })).toMatchObject([{ success: false }])
    expect(one.status.leader).toBe('b')
  })
})

describe('a leader that joined while a member was offline', () => {
  /** Creates a group of a, b and c, in which c is cut off while a new server x joins and becomes leader. */
  const ledByX = () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    cluster.start('x', blank)
    change(cluster, 'add-non-voter', 'x')
    cluster.run(4)
    change(cluster, 'add-voter', 'x')
    cluster.run(4)
    cluster.step('a', { type: 'transfer', context: 1, to: 'x' })
    cluster.run(4)
    expect(cluster.leader()).toBe('x')
    return cluster
  }

  test.each([
    ['has waited', (_: Cluster) => {}],
    ['starts', (cluster: Cluster) => void cluster.restart('c')],
  ])('presents the group ID and is followed by that member, which %s', (_, before) => {
    const cluster = ledByX()
    before(cluster)
    cluster.heal()
    cluster.run(25)
    expect(cluster.at('c').status.leader).toBe('x')
    // Wait for the leader to retry.
    cluster.run(40)
    expect(members(cluster.at('c'))).toEqual(['a', 'b', 'c', 'x'])
    cluster.propose('x', 'y')
    cluster.run(4)
    expect(texts(cluster.at('c').applied)).toEqual(['y'])
    expect(cluster.leader()).toBe('x')
  })

  test('is followed even if every server that the member knew has been replaced', () => {
    const cluster = ledByX()
    for (const id of ['y', 'z']) {
      cluster.start(id, blank)
      for (const type of ['add-non-voter', 'add-voter'] as const) {
        cluster.step('x', { type: 'conf-change', context: 1, change: { type, id } })
        cluster.run(6)
      }
    }
    for (const id of ['a', 'b']) {
      cluster.step('x', { type: 'conf-change', context: 1, change: { type: 'remove', id } })
      cluster.run(6)
      cluster.stop(id)
    }
    expect(members(cluster.at('x'))).toEqual(['c', 'x', 'y', 'z'])
    cluster.restart('c')
    cluster.heal()
    cluster.run(60)
    expect(members(cluster.at('c'))).toEqual(['c', 'x', 'y', 'z'])
    expect(cluster.leader()).toBe('x')
  })

  test('is followed even if two lagging members can only reach each other', () => {
    const cluster = leading('a', 'b', 'c', 'd', 'e')
    cluster.cut('d', 'e')
    for (const id of ['x', 'y', 'z']) {
      cluster.start(id, blank)
      for (const type of ['add-non-voter', 'add-voter'] as const) {
        change(cluster, type, id)
        cluster.run(6)
      }
    }
    cluster.step('a', { type: 'transfer', context: 1, to: 'x' })
    cluster.run(4)
    for (const id of ['a', 'b', 'c']) cluster.stop(id)
    cluster.heal()
    cluster.run(80)
    for (const id of ['d', 'e', 'y', 'z'])
      expect(members(cluster.at(id))).toEqual(['a', 'b', 'c', 'd', 'e', 'x', 'y', 'z'])
    expect(cluster.leader()).toBeDefined()
  })
})

test('votes for a candidate listed as a non-voter, whose promotion this server may have missed', () => {
  const servers = [...voters('a', 'b'), { id: 'c', suffrage: 'non-voter' } as const]
  const one = new TestServer('a', bootstrapped(servers), {})
  const asks = { term: 5, lastIndex: 9, lastTerm: 4 }
  expect(one.receive('c', 'pre-vote', asks)).toMatchObject([{ granted: true }])
  expect(one.receive('c', 'vote', asks)).toMatchObject([{ granted: true, term: 5 }])
})
