import { type AbortOptions, type Clock, ClusterError, isClusterError, isOneOf, type PeerId } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { Membership } from './membership.ts'
import { whileLeads } from './while-leads.ts'

export interface ConsistentReadDeps {
  readonly raft: Pick<RaftNode, 'id' | 'appliedIndex' | 'readIndex' | 'waitApplied' | 'nextTick'>
  readonly membership: Pick<Membership, 'leader' | 'onLook' | 'whenLeader' | 'missing'>
  readonly remote: Pick<RemotePeers, 'readIndex'>
  readonly clock: Clock
  /** How long to try; 0 means until the signal fires. */
  readonly waitForLeaderMs: number
}

/** The leader has changed, or cannot be reached. Then the question is repeated. */
const AGAIN: readonly string[] = ['NOT_LEADER', 'PROPOSAL_DROPPED', 'PEER_UNREACHABLE', 'RPC_LOST']
/** The errors with which a Go leader refuses a method that it does not know. */
const UNKNOWN: readonly string[] = ['RPC_NOT_AUTHORIZED', 'RPC_FAILED']

/**
 * Resolves when this peer has applied everything that was acknowledged before the call: what is read after that is
 * linearizable (raft dissertation 6.4). Throws NO_LEADER, CATCHING_UP, NO_CONSISTENT_READ.
 */
export async function readBarrier(deps: ConsistentReadDeps, options: AbortOptions = {}): Promise<void> {
  const { raft, membership, clock, waitForLeaderMs } = deps
  const deadline = new Deadline(clock, waitForLeaderMs, options)
  let target: number | undefined
  try {
    target = await leaderIndex(deps, deadline)
    await raft.waitApplied(target, deadline)
  } catch (err) {
    if (!deadline.hasPassed || options.signal?.aborted || isClusterError(err)) throw err
    if (target !== undefined)
      throw new ClusterError('CATCHING_UP', { applied: raft.appliedIndex, target }, { cause: err })
    const missing = [...membership.missing()]
    throw new ClusterError('NO_LEADER', { waitedMs: Math.round(deadline.elapsedMs), missing }, { cause: err })
  } finally {
    deadline.end()
  }
}

async function leaderIndex(deps: ConsistentReadDeps, deadline: Deadline): Promise<number> {
  const { raft, membership } = deps
  for (;;) {
    const leader = await membership.whenLeader(deadline)
    try {
      return await indexOf(deps, leader, deadline)
    } catch (err) {
      if (!isOneOf(err, AGAIN)) throw err
      await raft.nextTick(deadline)
    }
  }
}

async function indexOf(deps: ConsistentReadDeps, leader: PeerId, options: AbortOptions): Promise<number> {
  const { raft, remote, membership } = deps
  if (leader === raft.id) return ownReadIndex(raft, options)
  try {
    return await whileLeads(membership, leader, options, (asked) => remote.readIndex(leader, asked))
  } catch (err) {
    if (isOneOf(err, UNKNOWN)) throw new ClusterError('NO_CONSISTENT_READ', { leader }, { cause: err })
    throw err
  }
}

/** The index of a consistent read, on the leader. Throws NOT_LEADER, BUSY. */
export async function ownReadIndex(
  raft: Pick<RaftNode, 'readIndex' | 'appliedIndex'>,
  options: AbortOptions = {},
): Promise<number> {
  await raft.readIndex(options)
  // It resolves when that index is applied here.
  return raft.appliedIndex
}
