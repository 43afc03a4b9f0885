import type { AbortOptions, Pin, ReadBack, ReadBackOptions } from '@cluster/interface'

export type Replica = Pick<Pin, 'cid' | 'maxDepth'>

/** `path` is one random path from the root to a leaf. */
export type Depth = 'root' | 'path' | 'whole'
export type Priority = 'handover' | 'retention' | 'quota' | 'verify' | 'scrub'

export interface CheckOptions extends AbortOptions, Pick<ReadBackOptions, 'pass' | 'skipsLeaves' | 'maxPaths'> {
  readonly depth: Depth
  readonly priority: Priority
  /** Accepts the result of a whole read that has ended within this time. By default the replica is read now. */
  readonly maxAgeMs?: number
  /** Who asks, such as an account. The clients of a priority take turns. */
  readonly client?: string | symbol
  /** The pin is known to be small, so it need not wait for large ones. */
  readonly isSmall?: boolean
  /** Pinning has failed, so missing blocks are to be expected. */
  readonly hasFailed?: boolean
  /** The check fails if IPFS stops delivering blocks, as that of a handover always does. */
  readonly failsIfIdle?: boolean
}

export interface CheckResult
  extends Pick<ReadBack, 'blocks' | 'bytes' | 'why' | 'isPartial' | 'notChecked' | 'damagedPaths' | 'malformed'> {
  /** `damaged`: a repair has begun. `incomplete`: blocks are bad, but this peer does not claim to have a replica. */
  readonly verdict: 'intact' | 'damaged' | 'incomplete'
  /** Set if this is the result of an earlier read. */
  readonly isCached?: true
}
