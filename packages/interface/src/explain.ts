import type { ErrorCode } from './errors.ts'
import type { CidText, PeerId, Pin } from './pin.ts'
import type { TrackerStatus } from './status.ts'

/** An operation on a CID in the IPFS daemon. Times are unix milliseconds. */
export interface OperationExplanation {
  /** `remote`: unpinning a pin that is now allocated to other peers. */
  kind: 'pin' | 'unpin' | 'remote'
  status: TrackerStatus
  attempts: number
  /** When the status last changed. */
  since: number
  queue: 'priority' | 'normal' | 'unpin' | undefined
  /**
   * The kind of concurrency slot that the pin occupies or waits for: the content is `local`, is held by a `member`, or
   * needs a network `search`; `check` while that is being determined. Missing for unpins, and from peers running
   * earlier releases.
   */
  slot?: 'local' | 'check' | 'member' | 'search' | undefined
  /** Number of operations ahead of this one in the queue. */
  position: number | undefined
  startedAt: number | undefined
  /** Progress of the running attempt, or else of the last one. */
  blocks: number | undefined
  bytes: number | undefined
  /** Blocks per second since the attempt started, up to now or, if it has ended, up to its last block. */
  blockRate: number | undefined
  lastProgressAt: number | undefined
  /** No block has arrived recently: no IPFS node with the content was found. */
  stalled: boolean
  lastError: string
  lastErrorCode: ErrorCode | undefined
  /** When the next automatic attempt starts. */
  nextTryAt: number | undefined
}

/** The state of a CID in one peer's pin tracker. */
export interface TrackerExplanation {
  cid: CidText
  /** Whether the cluster itself pinned the CID in this IPFS daemon, according to its records. */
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
   * Whether the pin is in that peer's pinset. This field and the next two are undefined for Go peers and unreachable
   * peers.
   */
  inPinset: boolean | undefined
  /** The pin status in that peer's IPFS daemon (`recursive`, `direct` or `unpinned`), or the daemon's error. */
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
