import { type AbortOptions, type Clock, ClusterError, isClusterError, isOneOf, type PeerId } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import { readIndexOf } from '../fallbacks.ts'
import type { RaftRemote } from '../remote.ts'
import type { Membership } from './membership.ts'
import { whileLeader } from './while-leader.ts'

export interface ConsistentReadDeps {
  readonly raft: Pick<RaftNode, 'id' | 'appliedIndex' | 'readIndex' | 'waitApplied' | 'nextTick'>
  readonly membership: Pick<Membership, 'leader' | 'onLook' | 'whenLeader' | 'missing'>
  readonly remote: Pick<RaftRemote, 'readIndex'>
  readonly clock: Clock
  /** Overall timeout; 0 waits until the signal aborts. */
  readonly waitForLeaderMs: number
}

/** Errors that mean the leader has changed or is unreachable. The request is retried. */
const RETRIABLE: readonly string[] = ['NOT_LEADER', 'PROPOSAL_DROPPED', 'PEER_UNREACHABLE', 'RPC_LOST']

/**
 * Resolves when this peer has applied every write acknowledged before the call, so that subsequent reads are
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
      if (!isOneOf(err, RETRIABLE)) throw err
      await raft.nextTick(deadline)
    }
  }
}

async function indexOf(deps: ConsistentReadDeps, leader: PeerId, options: AbortOptions): Promise<number> {
  const { raft, remote, membership } = deps
  if (leader === raft.id) return ownReadIndex(raft, options)
  return whileLeader(membership, leader, options, (call) => readIndexOf(remote, leader, call))
}

/**
 * Returns the log index that a linearizable read must wait for. Call this only on the leader. Throws NOT_LEADER, BUSY.
 */
export async function ownReadIndex(
  raft: Pick<RaftNode, 'readIndex' | 'appliedIndex'>,
  options: AbortOptions = {},
): Promise<number> {
  await raft.readIndex(options)
  // `readIndex` resolves only once that index is applied locally.
  return raft.appliedIndex
}
