import { type AbortOptions, ClusterError, isClusterError } from '@cluster/interface'
import type { ConfChange, NodeId, RaftStatus } from '../core/types.ts'
import { notLeader } from './refusals.ts'

/** The part of a `RaftNode` through which members are added and removed. */
export interface Group {
  status(): RaftStatus
  changeMembership(change: ConfChange, options?: AbortOptions): Promise<void>
  nextTick(options?: AbortOptions): Promise<void>
}

/** A peer within this many entries of the leader counts as caught up: one or two messages close the gap. */
const LAG_MAX = 64

/**
 * Adds a peer as a non-voter and promotes it once it has caught up (dissertation 4.2.1), so that the quorum never
 * depends on an offline or lagging peer. Each step rereads the configuration, which may change concurrently.
 */
export async function addMember(group: Group, id: NodeId, options: AbortOptions): Promise<void> {
  let isAdded = false
  for (;;) {
    const suffrage = suffrageOf(group, id)
    if (suffrage === 'voter') return
    if (suffrage === undefined && isAdded) throw new ClusterError('NOT_A_MEMBER', { peer: id })
    if (suffrage === undefined) isAdded = await tryChange(group, { type: 'add-non-voter', id }, options)
    else if (hasCaughtUp(group, id)) await tryChange(group, { type: 'add-voter', id }, options)
    isAdded ||= suffrage !== undefined
    if (suffrageOf(group, id) !== 'voter') await group.nextTick(options)
  }
}

const suffrageOf = (group: Group, id: NodeId) =>
  group.status().configuration.servers.find((server) => server.id === id)?.suffrage

function hasCaughtUp(group: Group, id: NodeId): boolean {
  const { role, leader, lastIndex, progress } = group.status()
  if (role !== 'leader') throw notLeader(leader)
  const peer = progress.find((one) => one.id === id)
  return peer?.state === 'replicate' && lastIndex - peer.match <= LAG_MAX
}

/** Attempts a membership change. Returns false if another change is still pending. */
async function tryChange(group: Group, wanted: ConfChange, options: AbortOptions): Promise<boolean> {
  try {
    await group.changeMembership(wanted, options)
    return true
  } catch (err) {
    if (isClusterError(err, 'MEMBERSHIP_CHANGE_PENDING')) return false
    throw err
  }
}
