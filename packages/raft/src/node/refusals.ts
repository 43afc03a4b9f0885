import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import type { RaftConfig } from '../config.ts'
import { DivergedLogError } from '../core/invariants.ts'
import type { NodeId, Refusal, RefusalCode } from '../core/types.ts'

type Table = Record<RefusalCode, (leader: NodeId | undefined, target: NodeId | undefined) => ClusterError>

/**
 * Maps the refusal codes of the Raft core to `ClusterError`s. The core cannot create those errors itself, because it
 * has no dependencies.
 */
export function refusalErrors({ tailEntriesMax }: RaftConfig) {
  const table: Table = {
    NOT_LEADER: (leader) => notLeader(leader),
    PROPOSAL_DROPPED: () => new ClusterError('PROPOSAL_DROPPED', {}),
    CONF_CHANGE_PENDING: () => new ClusterError('MEMBERSHIP_CHANGE_PENDING', {}),
    LAST_VOTER: () => new ClusterError('LAST_PEER', {}),
    UNKNOWN_SERVER: (_, target) => new ClusterError('NOT_A_MEMBER', { peer: target ?? 'another voter' }),
    // A proposal refused during a leadership transfer is safe to retry on the new leader.
    TRANSFER_IN_PROGRESS: () => new ClusterError('PROPOSAL_DROPPED', {}),
    LOG_FULL: () => new ClusterError('BUSY', { queue: 'raft log', limit: tailEntriesMax }),
  }
  return ({ code, leader }: Refusal, target?: NodeId): ClusterError => table[code](leader, target)
}

/** Converts the cause of a fatal stop to a `ClusterError`. */
export function fatalError(cause: unknown): ClusterError {
  if (isClusterError(cause)) return cause
  if (cause instanceof DivergedLogError) {
    const { index, leader } = cause
    return new ClusterError('TWO_HISTORIES', { index, leader }, { cause })
  }
  return new ClusterError('INTERNAL', { why: errorText(cause) }, { cause })
}

export const notLeader = (leader: NodeId | undefined): ClusterError =>
  new ClusterError('NOT_LEADER', leader === undefined ? {} : { leader })
