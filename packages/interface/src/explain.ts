import type { ErrorCode } from './errors.ts'
import type { CidText, PeerId, Pin } from './pin.ts'
import type { TrackerStatus } from './status.ts'

/** An operation on a CID in the IPFS daemon. Times are unix milliseconds. */
export interface OperationExplanation {
  /**
   * The kind of operation. `remote` means that this peer unpins its replica, because the pin is now allocated to other
   * peers.
   */
  kind: 'pin' | 'unpin' | 'remote'
  status: TrackerStatus
  attempts: number
  /** When the status last changed. */
  since: number
  queue: 'priority' | 'normal' | 'unpin' | undefined
  /**
   * The concurrency pool that the pin runs in or waits for, which depends on where its content is: `local` (in this
   * IPFS node), `member` (on another cluster peer) or `search` (must be found on the network). `check` means that the
   * location is still being determined. Missing for unpins.
   */
  slot?: 'local' | 'check' | 'member' | 'search' | undefined
  /** Number of operations ahead of this one in the queue. */
  position: number | undefined
  startedAt: number | undefined
  /** Blocks fetched by the running attempt or, if none is running, by the last attempt. */
  blocks: number | undefined
  bytes: number | undefined
  /**
   * The average fetch rate of the pin attempt, in blocks per second. For a running attempt, the rate is measured up to
   * now. For an attempt that has ended, it is measured up to the arrival of the last block.
   */
  blockRate: number | undefined
  lastProgressAt: number | undefined
  /** True if no block has arrived recently. */
  stalled: boolean
  /** Why no block arrives, if IPFS has reported that. The REST API has it only as the peer's `cause` and `fix`. */
  stall?: { cause: string; fix: string } | undefined
  lastError: string
  lastErrorCode: ErrorCode | undefined
  /** When the next automatic attempt starts. */
  nextTryAt: number | undefined
}

/** The state of a CID in one peer's pin tracker. */
export interface TrackerExplanation {
  cid: CidText
  /**
   * The entry for this CID in the peer's ledger, which records the pins that the cluster created in IPFS. The entry is
   * `started` once pinning has begun, and `held` once pinning has completed. Undefined if there is no entry.
   */
  ledger: 'started' | 'held' | undefined
  /** Set while the IPFS daemon is unreachable. Pinning and unpinning are suspended. */
  ipfsAway: { error: string; sinceMs: number } | undefined
  /** Pinning is paused until a garbage collection finishes. */
  paused: boolean
  operation: OperationExplanation | undefined
}

/** Explains the status of a pin on one peer. */
export interface PeerExplanation {
  peer: PeerId
  peername: string
  allocated: boolean
  /** Why the pin is, or is not, allocated to this peer. */
  allocation: string
  status: TrackerStatus
  error: string
  /**
   * Whether the pin is in this peer's copy of the pinset. `inPinset`, `ipfs` and `tracker` are undefined for Go peers
   * and unreachable peers.
   */
  inPinset: boolean | undefined
  /** The pin status in this peer's IPFS daemon (`recursive`, `direct` or `unpinned`), or the daemon's error. */
  ipfs: string | undefined
  tracker: TrackerExplanation | undefined
  /** The most likely cause of the status. Empty when all is well. */
  cause: string
  fix: string
}

export interface PinExplanation {
  cid: CidText
  /** Undefined if the CID is not in the pinset. */
  pin: Pin | undefined
  peers: readonly PeerExplanation[]
}
