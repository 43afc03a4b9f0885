import type { ErrorCode } from './errors.ts'
import type { CidText, PeerId, Pin } from './pin.ts'
import type { TrackerStatus } from './status.ts'

/** An operation on a CID in the IPFS daemon. Times are unix milliseconds. */
export interface OperationExplanation {
  /** `remote`: unpinning a pin that is allocated to other peers now. */
  kind: 'pin' | 'unpin' | 'remote'
  status: TrackerStatus
  attempts: number
  /** When the status last changed. */
  since: number
  queue: 'priority' | 'normal' | 'unpin' | undefined
  /**
   * The kind of slot that a pin runs in or waits for: for content that is `local`, that a `member` holds, or that needs a
   * `search`. `check`: that is being found out. Missing for unpins, and from peers of earlier releases.
   */
  slot?: 'local' | 'check' | 'member' | 'search' | undefined
  /** How many operations are before it in the queue. */
  position: number | undefined
  startedAt: number | undefined
  /** These belong to the attempt that is running, or else to the last one. */
  blocks: number | undefined
  bytes: number | undefined
  /** Blocks a second, from the start of the attempt until now, or until its last block if it has ended. */
  blockRate: number | undefined
  lastProgressAt: number | undefined
  /** No block has come for a while: no peer of IPFS that has the content was found. */
  stalled: boolean
  lastError: string
  lastErrorCode: ErrorCode | undefined
  /** When the next automatic attempt starts. */
  nextTryAt: number | undefined
}

/** What the tracker of one peer knows of a CID. */
export interface TrackerExplanation {
  cid: CidText
  /** Whether the cluster itself pinned the CID in this IPFS daemon, according to its records. */
  ledger: 'started' | 'held' | undefined
  /** Set while the IPFS daemon does not answer: nothing is pinned or unpinned. */
  ipfsAway: { error: string; sinceMs: number } | undefined
  /** Pins wait for a garbage collection to end. */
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
   * Whether the pin is in the pinset of that peer. This and the next two are undefined for a Go peer, and for a peer
   * that does not answer.
   */
  inPinset: boolean | undefined
  /** How the IPFS daemon of that peer pins it: `recursive`, `direct` or `unpinned`; or the error that it gives. */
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
