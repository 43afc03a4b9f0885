import { UsageError } from '@cluster/cli'
import { type ErrorCode, isClusterError } from '@cluster/interface'

/** The exit codes. docs/reference/exit-codes.md explains them. */
export const EXIT = {
  ok: 0,
  /**
   * service.json, identity.json, an environment variable or an input file is invalid or missing. The Go program exits
   * with 1 for every kind of error.
   */
  config: 1,
  usage: 2,
  locked: 3,
  joinRefused: 4,
  noQuorum: 5,
  /** The disk is full, read-only or failing, or a file cannot be read or written. */
  io: 6,
  /**
   * This peer's data is corrupt, was written by a Go peer, or belongs to a different cluster (possibly one that no
   * longer exists).
   */
  data: 7,
  /** A port is in use, or a peer, IPFS or the remote configuration source is unreachable. */
  network: 8,
  /** The cluster rejected the request. */
  refused: 9,
  internal: 70,
} as const
export type ExitCode = (typeof EXIT)[keyof typeof EXIT]

export const EXIT_CODES: Readonly<Record<ErrorCode, ExitCode>> = {
  NOT_LEADER: EXIT.refused,
  NO_LEADER: EXIT.noQuorum,
  NO_CONSISTENT_READ: EXIT.refused,
  CONSENSUS_UNSUPPORTED: EXIT.refused,
  PROPOSAL_DROPPED: EXIT.refused,
  UNKNOWN_OUTCOME: EXIT.refused,
  BUSY: EXIT.refused,
  CATCHING_UP: EXIT.refused,
  NOT_SYNCED: EXIT.refused,
  NO_MEMBERSHIP: EXIT.refused,
  MEMBERSHIP_CHANGE_PENDING: EXIT.refused,
  LAST_PEER: EXIT.refused,
  STARTING: EXIT.refused,
  STOPPED: EXIT.refused,
  PIN_NOT_FOUND: EXIT.refused,
  OPERATION_NOT_FOUND: EXIT.refused,
  HISTORY_INCOMPLETE: EXIT.refused,
  TOO_MANY_REMOVALS: EXIT.refused,
  PIN_INVALID: EXIT.config,
  FOLLOWER_MODE: EXIT.refused,
  NOT_ENOUGH_PEERS: EXIT.refused,
  UNAUTHORIZED: EXIT.refused,
  BAD_REQUEST: EXIT.config,
  PEER_AMBIGUOUS: EXIT.config,
  PEER_UNREACHABLE: EXIT.network,
  SECRET_MISMATCH: EXIT.config,
  NOT_A_MEMBER: EXIT.refused,
  JOIN_REFUSED: EXIT.joinRefused,
  TOKEN_REFUSED: EXIT.joinRefused,
  INVITER_UNREACHABLE: EXIT.network,
  INVITATION_NOT_FOUND: EXIT.refused,
  REVOCATION_UNCONFIRMED: EXIT.network,
  OTHER_CLUSTER: EXIT.joinRefused,
  JOIN_INTENT: EXIT.joinRefused,
  REMOVED: EXIT.data,
  LOG_MISSING: EXIT.joinRefused,
  PEERSET_MISMATCH: EXIT.config,
  RPC_NOT_AUTHORIZED: EXIT.refused,
  RPC_LOST: EXIT.network,
  RPC_FAILED: EXIT.refused,
  IPFS_UNREACHABLE: EXIT.network,
  IPFS_FAILED: EXIT.network,
  IPFS_NO_PROGRESS: EXIT.network,
  IPFS_NO_SPACE: EXIT.io,
  IPFS_READ_ONLY: EXIT.io,
  IPFS_REJECTED: EXIT.network,
  NO_IPFS_DAEMON: EXIT.refused,
  SHARDS_UNKNOWN: EXIT.network,
  CONTENT_NOT_HERE: EXIT.network,
  CONTENT_DAMAGED: EXIT.data,
  PEER_NEEDED: EXIT.refused,
  LAST_REPLICA: EXIT.refused,
  QUORUM_NEEDED: EXIT.refused,
  CANCELLED: EXIT.refused,
  FOREIGN_PAGE: EXIT.refused,
  ACCESS_DENIED: EXIT.refused,
  ACCOUNTS_UNSUPPORTED: EXIT.refused,
  RELEASE_UNKNOWN: EXIT.refused,
  ACCOUNT_NOT_FOUND: EXIT.refused,
  ACCOUNT_EXISTS: EXIT.refused,
  ACCOUNT_NOT_EMPTY: EXIT.refused,
  ACCOUNT_SUSPENDED: EXIT.refused,
  UPLOAD_TOO_LARGE: EXIT.refused,
  TOKEN_NOT_FOUND: EXIT.refused,
  TOKEN_INVALID: EXIT.refused,
  TOKENS_SUSPENDED: EXIT.refused,
  SCOPE_MISSING: EXIT.refused,
  QUOTA_EXCEEDED: EXIT.refused,
  RATE_LIMITED: EXIT.refused,
  REQUEST_NOT_FOUND: EXIT.refused,
  VERSION_REFUSED: EXIT.refused,
  NAME_CHANGED: EXIT.refused,
  PIN_REQUESTED: EXIT.refused,
  PATH_NOT_FOUND: EXIT.refused,
  CONTENT_NOT_FOUND: EXIT.refused,
  CONTENT_UNAVAILABLE: EXIT.network,
  CONTENT_BLOCKED: EXIT.refused,
  SITE_NOT_FOUND: EXIT.refused,
  HOST_REFUSED: EXIT.refused,
  TAKEDOWN_NOT_FOUND: EXIT.refused,
  PINNED_BY_USER: EXIT.refused,
  GC_MUST_WAIT: EXIT.network,
  COPIES_PENDING: EXIT.network,
  CONFIG_INVALID: EXIT.config,
  CONFIG_MISSING: EXIT.config,
  CONFIG_UNREACHABLE: EXIT.network,
  LOCKED: EXIT.locked,
  // A supervisor retries after this code, and the disk may be mounted by then.
  WRONG_REPOSITORY: EXIT.io,
  IDENTITY_IN_USE: EXIT.locked,
  ADDRESS_UNAVAILABLE: EXIT.network,
  PORT_IN_USE: EXIT.network,
  DATA_DAMAGED: EXIT.data,
  BACKUP_DAMAGED: EXIT.config,
  PEER_FULL: EXIT.io,
  DISK_FAILED: EXIT.io,
  WRONG_CLUSTER: EXIT.data,
  SECOND_CLUSTER: EXIT.data,
  TWO_HISTORIES: EXIT.data,
  RECOVERY_REFUSED: EXIT.data,
  NEWER_DATA: EXIT.data,
  GO_DATA: EXIT.data,
  FORMER_DATA: EXIT.data,
  PINSETS_DIFFER: EXIT.data,
  PINSET_DIVERGED: EXIT.data,
  INTERNAL: EXIT.internal,
}

/** Returns the exit code for an error thrown by a command. */
export function exitCodeOf(err: unknown): ExitCode {
  if (err instanceof UsageError) return EXIT.usage
  return isClusterError(err) ? EXIT_CODES[err.code] : EXIT.internal
}
