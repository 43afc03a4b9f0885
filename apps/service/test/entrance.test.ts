import { ClusterError, type PeerId } from '@cluster/interface'
import type { LogStatus, Request } from '@cluster/raft'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { Entrance } from '../src/peer/entrance.ts'
import type { JoinRemote } from '../src/peer/join.ts'
import { LogStatuses } from '../src/peer/log-statuses.ts'
import { infoOf } from './peer-info.ts'

const signal = new AbortController().signal

interface Cluster {
  readonly members: readonly PeerId[]
  /** Whether its peers are of this release. */
  readonly isOurs: boolean
  readonly leader: PeerId
}

/** Peer `x` before a cluster, which remembers what it was asked. */
function before({ members, isOurs, leader }: Cluster, isToldToJoin = true) {
  const calls: string[] = []
  let listed = members
  const remote: JoinRemote = {
    id: async (peer) => infoOf(peer, listed),
    clusterId: async () => undefined,
    rmPeer: async (peer: PeerId, removed: PeerId) => {
      calls.push(`${peer}: remove ${removed}`)
      if (peer !== leader) throw new ClusterError('NOT_LEADER', { leader })
      listed = listed.filter((id) => id !== removed)
    },
    peerAdd: async (peer: PeerId, added: PeerId) => {
      calls.push(`${peer}: add ${added}`)
      return infoOf(added)
    },
  }
  const word = (): LogStatus => ({
    ...{ log: 'member', group: 'one', isNew: false },
    members: listed.map((id) => ({ id, suffrage: 'voter' })),
  })
  const requestLogStatus = async () => {
    if (!isOurs) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Consensus.Standing' })
    return word()
  }
  const standings = new LogStatuses({ requestLogStatus, remote })
  standings.say(() => ({ ...word(), log: 'lost' }))
  const network = { book: { addressesOf: () => [] } }
  const clock = new VirtualClock()
  const target = {
    peer: 'a',
    address: '/p2p/a',
    info: { clusterPeers: members },
    clusterId: 'one',
    cluster: new Set(members),
  }
  const deps = { self: 'x', network, remote, clock, logger: new MemoryLogger(), standings }
  return { entrance: new Entrance(deps, target, { isToldToJoin }), calls, clock }
}

const heartbeat = (from: PeerId, group?: string): Request => ({
  ...{ type: 'heartbeat', id: 1, from, to: 'x', term: 3, group },
})

describe('a peer without a log', () => {
  test('that is new asks to be let in, and then hears every leader of that cluster', async () => {
    const { entrance, calls } = before({ members: ['a', 'b'], isOurs: false, leader: 'b' })
    expect(entrance.admits(heartbeat('b'))).toBe(false)
    await entrance.ask(signal)
    expect(calls).toEqual(['a: add x'])
    expect(entrance.admits(heartbeat('b'))).toBe(true)
    expect(entrance.admits(heartbeat('b', 'one'))).toBe(true)
    // A member that has joined since is known by the name of the cluster, a stranger by none.
    expect(entrance.admits(heartbeat('d', 'one'))).toBe(true)
    expect(entrance.admits(heartbeat('d', 'two'))).toBe(false)
    expect(entrance.admits(heartbeat('d'))).toBe(false)
  })

  test('that its cluster lists leaves it to the leader, if that can say its group', async () => {
    const { entrance, calls } = before({ members: ['a', 'b', 'x'], isOurs: true, leader: 'b' }, false)
    await entrance.ask(signal)
    expect(calls).toEqual([])
    expect(entrance.isAsking).toBe(false)
    expect(entrance.admits(heartbeat('b', 'one'))).toBe(true)
  })

  test('that a cluster of Go lists is taken out before it is let in, and hears no leader until then', async () => {
    const { entrance, calls, clock } = before({ members: ['a', 'b', 'x'], isOurs: false, leader: 'b' }, false)
    const asked = entrance.ask(signal)
    await settle()
    expect(entrance.admits(heartbeat('b'))).toBe(false)
    await clock.advance(1_000)
    await asked
    expect(calls).toEqual(['a: remove x', 'b: remove x', 'a: add x'])
    expect(entrance.admits(heartbeat('b'))).toBe(true)
    // The leader came while it asked: that is no reason to ask once more.
    void entrance.askAgainIfNeeded(signal)
    await settle()
    expect(calls).toHaveLength(3)
  })

  test('is taken out as well when a Go peer turns out to lead', async () => {
    const { entrance, calls } = before({ members: ['a', 'b', 'x'], isOurs: true, leader: 'b' }, false)
    await entrance.ask(signal)
    const again = entrance.askAgainIfNeeded(signal)
    expect(entrance.admits(heartbeat('b'))).toBe(false)
    await again
    expect(calls).toEqual(['b: remove x', 'a: add x'])
    expect(entrance.admits(heartbeat('b'))).toBe(true)
  })
})
