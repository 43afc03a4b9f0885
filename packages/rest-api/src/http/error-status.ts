import { type ErrorCode, isClusterError } from '@cluster/interface'

/**
 * The HTTP status of each error code. An error that also exists in Go gets the status that Go peers send: 404 for a
 * missing pin, and 500 otherwise.
 */
export const STATUS: Readonly<Record<ErrorCode, number>> = {
  NOT_LEADER: 500,
  NO_LEADER: 500,
  NO_CONSISTENT_READ: 501,
  CONSENSUS_UNSUPPORTED: 501,
  PROPOSAL_DROPPED: 500,
  UNKNOWN_OUTCOME: 500,
  BUSY: 503,
  CATCHING_UP: 503,
  MEMBERSHIP_CHANGE_PENDING: 409,
  LAST_PEER: 500,
  PEER_NEEDED: 409,
  QUORUM_NEEDED: 409,
  CANCELLED: 409,
  STARTING: 503,
  STOPPED: 503,
  PIN_NOT_FOUND: 404,
  OPERATION_NOT_FOUND: 404,
  HISTORY_INCOMPLETE: 503,
  TOO_MANY_REMOVALS: 409,
  PIN_INVALID: 500,
  FOLLOWER_MODE: 500,
  NOT_ENOUGH_PEERS: 500,
  UNAUTHORIZED: 401,
  FOREIGN_PAGE: 403,
  BAD_REQUEST: 400,
  PEER_UNREACHABLE: 500,
  SECRET_MISMATCH: 500,
  NOT_A_MEMBER: 500,
  JOIN_REFUSED: 500,
  JOIN_INTENT: 500,
  REMOVED: 500,
  LOG_MISSING: 500,
  PEERSET_MISMATCH: 500,
  RPC_NOT_AUTHORIZED: 500,
  RPC_LOST: 500,
  RPC_FAILED: 500,
  IPFS_UNREACHABLE: 500,
  IPFS_FAILED: 500,
  IPFS_NO_PROGRESS: 500,
  IPFS_NO_SPACE: 500,
  NO_IPFS_DAEMON: 501,
  SHARDS_UNKNOWN: 500,
  CONTENT_NOT_HERE: 500,
  CONTENT_DAMAGED: 500,
  PINNED_BY_USER: 500,
  GC_MUST_WAIT: 503,
  COPIES_PENDING: 500,
  CONFIG_INVALID: 500,
  CONFIG_MISSING: 500,
  CONFIG_UNREACHABLE: 500,
  LOCKED: 500,
  IDENTITY_IN_USE: 500,
  PORT_IN_USE: 500,
  DATA_DAMAGED: 500,
  BACKUP_DAMAGED: 400,
  DISK_FAILED: 500,
  WRONG_CLUSTER: 500,
  TWO_HISTORIES: 500,
  NEWER_DATA: 500,
  GO_DATA: 500,
  PINSETS_DIFFER: 500,
  PINSET_DIVERGED: 503,
  INTERNAL: 500,
}

/** The HTTP status for any thrown value. */
export const errorStatus = (err: unknown): number => (isClusterError(err) ? STATUS[err.code] : 500)

/** Whether an error is unexpected, and not just caused by a client that has closed its connection. */
export const isUnexpected = (err: unknown, { destroyed }: { readonly destroyed: boolean }): boolean =>
  !isClusterError(err) && !(destroyed && err instanceof Error && err.name === 'AbortError')
