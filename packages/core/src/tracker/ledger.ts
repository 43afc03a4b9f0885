import type { AbortOptions, CidText, Pin } from '@cluster/interface'

/**
 * The state of a CID in the ledger of cluster-made pins. The cluster never unpins a CID that has no entry.
 * - `started`: a pin or unpin request was sent to IPFS, and its outcome is unknown.
 * - `held`: IPFS has confirmed the pin.
 * - `claimed`, `adopted`: like `started` and `held`, for pins that lack the cluster's pin name because they were
 * created by an earlier release, or by the Go peer that this peer replaced.
 * - `held-direct`, `adopted-direct`: like `held` and `adopted`, but only the root block is known to be pinned.
 * - `adding`: not in the pinset, but a temporary pin that protects the blocks of an add (`adder/add-holds.ts`).
 * - `damaged`, `adopted-damaged`: IPFS has lost blocks of the pin.
 * - `unpinned-damaged`: no longer pinned, but IPFS may still store corrupt blocks and would reuse them for a new pin.
 */
export type LedgerMark =
  | 'started'
  | 'held'
  | 'claimed'
  | 'adopted'
  | 'held-direct'
  | 'adopted-direct'
  | 'adding'
  | 'damaged'
  | 'adopted-damaged'
  | 'unpinned-damaged'

/**
 * Whether a ledger entry stands for an IPFS pin made for the pinset, rather than a temporary pin or an unpinned CID.
 */
export const isPinMark = (mark: LedgerMark | undefined): boolean =>
  mark !== undefined && mark !== 'adding' && mark !== 'unpinned-damaged'
export const isDirectMark = (mark: LedgerMark | undefined): boolean =>
  mark === 'held-direct' || mark === 'adopted-direct'
export const isHeldMark = (mark: LedgerMark | undefined): boolean =>
  mark === 'held' || mark === 'adopted' || isDirectMark(mark)
/** Whether an entry stands for a complete replica of `pin`, which may have become recursive since. */
export const confirms = (mark: LedgerMark | undefined, pin: Pick<Pin, 'maxDepth'> | undefined): boolean =>
  isDirectMark(mark) ? pin?.maxDepth === 0 : isHeldMark(mark)
/** Whether the IPFS pin belongs to the cluster even without the cluster's pin name. */
export const isUnnamedMark = (mark: LedgerMark | undefined): boolean =>
  mark === 'claimed' || mark === 'adopted' || mark === 'adopted-direct' || mark === 'adopted-damaged'
export const isDamagedMark = (mark: LedgerMark | undefined): boolean =>
  mark === 'damaged' || mark === 'adopted-damaged' || mark === 'unpinned-damaged'

/**
 * Records which pins in the IPFS daemon were created by the cluster. Pins that users created with `ipfs pin add` have
 * no entry, so the cleanup of unwanted pins leaves them alone. An entry is written before the pin request and removed
 * after the unpin. A crash therefore leaves at most a stale entry, which the next cleanup removes.
 */
export interface PinLedger {
  /**
   * Whether ledger entries were lost to disk corruption. If so, an IPFS pin that has no entry counts as cluster-made
   * only if it has the cluster's pin name, since any other pin may have been made by a user.
   */
  readonly hasLost?: boolean
  get(cid: CidText): Promise<LedgerMark | undefined>
  /** False only if the CID certainly has no entry. Never throws. Without it, any CID may have one. */
  mayHave?(cid: CidText): boolean
  /**
   * Records the state of a CID, and resolves once it is on disk. The `held` and `adopted` states are an exception: they
   * are readable immediately, but written to disk later.
   */
  set(cid: CidText, mark: LedgerMark): Promise<void>
  /** Deletes the entry of a CID. May resolve before the deletion is on disk. */
  delete(cid: CidText): Promise<void>
  /** Yields all entries in chunks, in the byte order of the CIDs, which is also the order of the pinset. */
  list(options?: AbortOptions): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]>
}

/** Whether the peer has yet to pin anything. Claims do not count, since they can precede the tracker's start. */
export const isUnused = async (ledger: PinLedger): Promise<boolean> =>
  !(await hasEntries(ledger, (mark) => isPinMark(mark) && mark !== 'claimed'))

/**
 * Whether the ledger has at least one entry for an IPFS pin that was made for the pinset. The temporary pins that
 * protect an upload do not count.
 */
export async function hasEntries(ledger: PinLedger, counts = isPinMark): Promise<boolean> {
  for await (const entries of ledger.list()) if (entries.some(([, mark]) => counts(mark))) return true
  return false
}
