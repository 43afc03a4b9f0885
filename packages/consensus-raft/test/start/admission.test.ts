import { ClusterError, type PeerId } from '@cluster/interface'
import type { LogStatus, Request } from '@cluster/raft'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { LogStatuses } from '../../src/membership/log-statuses.ts'
import { Admission } from '../../src/start/admission.ts'
import type { JoinRemote } from '../../src/start/join.ts'
import { infoOf } from './peer-info.ts'

const signal = new AbortController().signal

interface Cluster {
  readonly members: readonly PeerId[]
  /** True if the cluster's peers run this release, false if they are Go peers. */
  readonly supportsLogStatus: boolean
  readonly leader: PeerId
}

/** Sets up the joining peer `x` and a fake cluster that records the calls it receives from `x`. */
function setUp({ members, supportsLogStatus, leader }: Cluster, isToldToJoin = true) {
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
  const status = (): LogStatus => ({
    log: 'member',
    group: 'one',
    isNew: false,
    members: listed.map((id) => ({ id, suffrage: 'voter' })),
  })
  const requestLogStatus = async () => {
    if (!supportsLogStatus) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Consensus.Standing' })
    return status()
  }
  const logStatuses = new LogStatuses({ self: 'x', clock: new VirtualClock(), requestLogStatus, remote })
  logStatuses.setOwn(() => ({ ...status(), log: 'lost' }))
  const network = { book: { addressesOf: () => [] } }
  const clock = new VirtualClock()
  const target = {
    peer: 'a',
    address: '/p2p/a',
    info: { clusterPeers: members },
    clusterId: 'one',
    cluster: new Set(members),
  }
  const deps = { self: 'x', network, remote, clock, logger: new MemoryLogger(), logStatuses }
  return { admission: new Admission(deps, target, { isToldToJoin }), calls, clock }
}

const heartbeat = (from: PeerId, group?: string): Request => ({
  type: 'heartbeat',
  id: 1,
  from,
  to: 'x',
  term: 3,
  group,
})

describe('a peer without a log', () => {
  test('asks to join if it is new, and then accepts every leader of that cluster', async () => {
    const { admission, calls } = setUp({ members: ['a', 'b'], supportsLogStatus: false, leader: 'b' })
    expect(admission.admits(heartbeat('b'))).toBe(false)
    await admission.ask(signal)
    expect(calls).toEqual(['a: add x'])
    expect(admission.admits(heartbeat('b'))).toBe(true)
    expect(admission.admits(heartbeat('b', 'one'))).toBe(true)
    // Peer `d` is not in the known peerset, like a member that joined later. Its messages are accepted only if they
    // carry the right cluster id.
    expect(admission.admits(heartbeat('d', 'one'))).toBe(true)
    expect(admission.admits(heartbeat('d', 'two'))).toBe(false)
    expect(admission.admits(heartbeat('d'))).toBe(false)
  })

  test('waits for the leader to readmit it if it is listed and the leader sends a group', async () => {
    const { admission, calls } = setUp({ members: ['a', 'b', 'x'], supportsLogStatus: true, leader: 'b' }, false)
    await admission.ask(signal)
    expect(calls).toEqual([])
    expect(admission.isJoining).toBe(false)
    expect(admission.admits(heartbeat('b', 'one'))).toBe(true)
  })

  test('has itself removed before rejoining a Go cluster that lists it, and accepts no leader until then', async () => {
    const { admission, calls, clock } = setUp(
      { members: ['a', 'b', 'x'], supportsLogStatus: false, leader: 'b' },
      false,
    )
    const asked = admission.ask(signal)
    await settle()
    expect(admission.admits(heartbeat('b'))).toBe(false)
    await clock.advance(1_000)
    await asked
    expect(calls).toEqual(['a: remove x', 'b: remove x', 'a: add x'])
    expect(admission.admits(heartbeat('b'))).toBe(true)
    // The leader's heartbeat arrived while the join was in progress, so it must not make the peer leave and join again.
    void admission.rejoinIfNeeded(signal)
    await settle()
    expect(calls).toHaveLength(3)
  })

  test('also has itself removed if the leader turns out to be a Go peer', async () => {
    const { admission, calls } = setUp({ members: ['a', 'b', 'x'], supportsLogStatus: true, leader: 'b' }, false)
    await admission.ask(signal)
    const again = admission.rejoinIfNeeded(signal)
    expect(admission.admits(heartbeat('b'))).toBe(false)
    await again
    expect(calls).toEqual(['b: remove x', 'a: add x'])
    expect(admission.admits(heartbeat('b'))).toBe(true)
  })
})
