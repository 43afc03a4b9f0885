import type { AbortOptions, CidText } from '@cluster/interface'

/** What the ledger knows about the IPFS pin of a CID. The cluster never unpins a CID that has no entry. */
export interface LedgerEntry {
  /**
   * - `requested`: a pin or unpin request was sent to IPFS, and its outcome is unknown.
   * - `pinned`: IPFS has confirmed the pin.
   * - `damaged`: IPFS has lost blocks of the pin.
   * - `unpinned`: a damaged pin was removed, but IPFS may still store its corrupt blocks, and reuse them for a new pin.
   * - `temporary`: the pin is not for the pinset, but protects blocks for a while (`replica/src/blocks/store/leases.ts`).
   */
  readonly state: 'requested' | 'pinned' | 'damaged' | 'unpinned' | 'temporary'
  /**
   * The IPFS pin is the cluster's even without the cluster's pin name, since a Go peer or a release before 1.0.0 may
   * have created it. `Ledger.presume` sets this. Never set in the states `unpinned` and `temporary`.
   */
  readonly isAdopted: boolean
  /** Only the root block is known to be pinned. Set only in the state `pinned`. */
  readonly isDirect: boolean
  /** IPFS had confirmed the whole pin before it was asked to pin it again. Set only in the state `requested`. */
  readonly wasPinned: boolean
}

const entry = (state: LedgerEntry['state'], flags?: Partial<LedgerEntry>): LedgerEntry => ({
  state,
  isAdopted: false,
  isDirect: false,
  wasPinned: false,
  ...flags,
})

/** All valid entries, by the names under which they are stored. */
export const ENTRIES = {
  started: entry('requested'),
  presumed: entry('requested', { isAdopted: true }),
  restarted: entry('requested', { wasPinned: true }),
  'adopted-restarted': entry('requested', { isAdopted: true, wasPinned: true }),
  held: entry('pinned'),
  adopted: entry('pinned', { isAdopted: true }),
  'held-direct': entry('pinned', { isDirect: true }),
  'adopted-direct': entry('pinned', { isAdopted: true, isDirect: true }),
  damaged: entry('damaged'),
  'adopted-damaged': entry('damaged', { isAdopted: true }),
  'unpinned-damaged': entry('unpinned'),
  adding: entry('temporary'),
} as const

/** The stored form of a `LedgerEntry`. */
export type LedgerMark = keyof typeof ENTRIES

/** Ignores the flags that the state does not allow. */
export function markOf({ state, isAdopted, isDirect, wasPinned }: LedgerEntry): LedgerMark {
  if (state === 'temporary') return 'adding'
  if (state === 'unpinned') return 'unpinned-damaged'
  if (state === 'requested' && wasPinned) return isAdopted ? 'adopted-restarted' : 'restarted'
  if (state === 'requested') return isAdopted ? 'presumed' : 'started'
  if (state === 'damaged') return isAdopted ? 'adopted-damaged' : 'damaged'
  const mark = isAdopted ? 'adopted' : 'held'
  return isDirect ? `${mark}-direct` : mark
}

/** Stores the entries of a `Ledger`. */
export interface PinLedger {
  /** Whether entries were lost to disk corruption. */
  readonly hasLost?: boolean
  get(cid: CidText): Promise<LedgerMark | undefined>
  /** False only if the CID certainly has no entry. Never throws. Without it, any CID may have one. */
  mayHave?(cid: CidText): boolean
  /** Returns the last `requestIndex` that was set for the entry, or 0. */
  requestIndex?(cid: CidText): number
  /**
   * Resolves once the entry is on disk. One in the state `pinned` is readable at once, but may be written later.
   * `requestIndex` is the pinset's applied index at a pin request. Without it, the entry keeps the one that it has.
   */
  set(cid: CidText, mark: LedgerMark, requestIndex?: number): Promise<void>
  /** May resolve before the deletion is on disk. */
  delete(cid: CidText): Promise<void>
  /** Yields all entries in chunks, in the byte order of the CIDs, which is also the order of the pinset. */
  list(options?: AbortOptions): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]>
}
