import type { AbortOptions, CidText } from '@cluster/interface'

/**
 * `started`: a pin or an unpin was asked of IPFS and its outcome is not known. `held`: IPFS said that it holds the pin.
 * `claimed` and `adopted` are the same for pins that were made without the name that the cluster gives its pins: by an
 * earlier release, or by the Go peer whose place this one took. `adding`: no pin of the pinset, but one that holds an add until
 * its pins are made (`adder/add-holds.ts`). `damaged`, `adopted-damaged`: IPFS has lost blocks of the pin.
 * `unpinned-damaged`: no pin any more, but IPFS may still store its corrupt blocks, and would use them for the next one.
 * Without an entry the cluster never pinned the CID here, and leaves it alone.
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

/** Whether the entry stands for a pin that the pinset asked for. */
export const isPinMark = (mark: LedgerMark | undefined): boolean =>
  mark !== undefined && mark !== 'adding' && mark !== 'unpinned-damaged'
export const isHeldMark = (mark: LedgerMark | undefined): boolean => mark === 'held' || mark === 'adopted'
export const isDamagedMark = (mark: LedgerMark | undefined): boolean =>
  mark === 'damaged' || mark === 'adopted-damaged' || mark === 'unpinned-damaged'

/**
 * Which pins of the IPFS daemon are the cluster's own work. It is what makes a sweep safe: pins that people made with
 * `ipfs pin add` have no entry. An entry is written before the pin is asked for and removed after the unpin, so that a
 * crash between the two leaves at most an entry too many, which the next sweep removes.
 */
export interface PinLedger {
  /** Entries were lost to a damaged disk. What has none may be a user's pin, unless it has the name of the cluster's. */
  readonly hasLost?: boolean
  get(cid: CidText): Promise<LedgerMark | undefined>
  /** `held` and `adopted` may reach the disk after it resolves, and are read in any case. All others are on disk by then. */
  set(cid: CidText, mark: LedgerMark): Promise<void>
  /** May be on disk later, too. */
  delete(cid: CidText): Promise<void>
  /** Chunks, in the order of the CIDs' bytes, as those of the pinset. */
  list(options?: AbortOptions): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]>
}

/** Whether the ledger has an entry for a pin of the pinset. */
export async function hasEntries(ledger: PinLedger): Promise<boolean> {
  for await (const entries of ledger.list()) if (entries.some(([, mark]) => isPinMark(mark))) return true
  return false
}
