import type { AbortOptions, CidText } from '@cluster/interface'

/**
 * The state of a CID in the ledger. A CID without an entry was never pinned here by the cluster, and is left alone.
 * - `started`: a pin or unpin request was sent to IPFS, and its outcome is unknown.
 * - `held`: IPFS has confirmed the pin.
 * - `claimed`, `adopted`: like `started` and `held`, for pins that lack the cluster's pin name because they were
 * created by an earlier release, or by the Go peer that this peer replaced.
 * - `adding`: not in the pinset, but a temporary pin that protects the blocks of an add (`adder/add-holds.ts`).
 * - `damaged`, `adopted-damaged`: IPFS has lost blocks of the pin.
 * - `unpinned-damaged`: no longer pinned, but IPFS may still store corrupt blocks and would reuse them for a new pin.
 */
export type LedgerMark =
  | 'started'
  | 'held'
  | 'claimed'
  | 'adopted'
  | 'adding'
  | 'damaged'
  | 'adopted-damaged'
  | 'unpinned-damaged'

/** Whether the entry represents a pin that was created for the pinset. */
export const isPinMark = (mark: LedgerMark | undefined): boolean =>
  mark !== undefined && mark !== 'adding' && mark !== 'unpinned-damaged'
export const isHeldMark = (mark: LedgerMark | undefined): boolean => mark === 'held' || mark === 'adopted'
export const isDamagedMark = (mark: LedgerMark | undefined): boolean =>
  mark === 'damaged' || mark === 'adopted-damaged' || mark === 'unpinned-damaged'

/**
 * Records which pins of the IPFS daemon the cluster has created. This makes sweeps safe, since pins that users created
 * with `ipfs pin add` have no entry. An entry is written before the pin request and removed after the unpin, so a crash
 * in between leaves at most a stale entry, which the next sweep removes.
 */
export interface PinLedger {
  /**
   * Whether entries were lost to disk corruption. A pin without an entry may be a user's, unless it has the cluster's
   * name.
   */
  readonly hasLost?: boolean
  get(cid: CidText): Promise<LedgerMark | undefined>
  /**
   * Resolves once the mark is on disk, except for `held` and `adopted`, which are written later but readable at once.
   */
  set(cid: CidText, mark: LedgerMark): Promise<void>
  /** May resolve before the deletion is on disk. */
  delete(cid: CidText): Promise<void>
  /** Yields chunks in the byte order of the CIDs, the same order as the pinset. */
  list(options?: AbortOptions): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]>
}

/** Whether the ledger has an entry for a pin of the pinset. */
export async function hasEntries(ledger: PinLedger): Promise<boolean> {
  for await (const entries of ledger.list()) if (entries.some(([, mark]) => isPinMark(mark))) return true
  return false
}
