import type { AbortOptions, CidText, IpfsConnector } from '@cluster/interface'
import { isDamagedMark, type LedgerMark, type PinLedger } from './ledger.ts'

/**
 * Which pins in IPFS were made by the cluster, so that it may remove them
 * (docs/content.md#which-pins-of-ipfs-the-cluster-removes). The ledger knows what the cluster has asked for. IPFS knows
 * whether a user has pinned the same since. All changes of the ledger go through here.
 */
export class OwnPins {
  readonly #ledger: PinLedger
  readonly #ipfs: Pick<IpfsConnector, 'ownerOf'>
  /** Damage that was found since the start. A pin that was running then must not overwrite its entry. */
  readonly #damaged = new Set<CidText>()

  constructor({ ledger, ipfs }: { ledger: PinLedger; ipfs: Pick<IpfsConnector, 'ownerOf'> }) {
    this.#ledger = ledger
    this.#ipfs = ipfs
  }

  /**
   * Notes that IPFS is about to pin or unpin. To be awaited before, since after a crash nobody knows whether IPFS has
   * done it. Returns the previous entry, for `held`.
   */
  async started(cid: CidText): Promise<LedgerMark | undefined> {
    const mark = await this.#ledger.get(cid)
    await this.#note(cid, mark, startedMark)
    return mark
  }

  /** Notes that IPFS holds the pin. `mark` is its entry, if that is known. */
  async held(cid: CidText, mark?: LedgerMark): Promise<void> {
    // A claim may have been withdrawn meanwhile (`adoption/claims.ts`).
    await this.#note(cid, mark === undefined || isUnnamed(mark) ? await this.#ledger.get(cid) : mark, heldMark)
  }

  /** Notes that IPFS has lost blocks of the pin. Only `repaired` undoes it. */
  async damaged(cid: CidText): Promise<void> {
    this.#damaged.add(cid)
    await this.#ledger.set(cid, damagedMark(await this.#ledger.get(cid)))
  }

  async isDamaged(cid: CidText): Promise<boolean> {
    return this.#damaged.has(cid) || isDamagedMark(await this.#ledger.get(cid))
  }

  /** Notes that all blocks of the pin were read back without a fault. */
  async repaired(cid: CidText): Promise<void> {
    const mark = startedMark(await this.#ledger.get(cid))
    this.#damaged.delete(cid)
    await this.#ledger.set(cid, mark)
  }

  /** `started`, then `pin`, then `held`, for many CIDs. They share the writes of the ledger. Returns those that are damaged. */
  async whilePinning(cids: readonly CidText[], pin: () => Promise<void> | undefined): Promise<readonly CidText[]> {
    const read = () => Promise.all(cids.map((cid) => this.#ledger.get(cid)))
    let before = await read()
    const note = (markOf: (before: LedgerMark | undefined) => LedgerMark) =>
      Promise.all(new Set(cids.map((cid, i) => this.#note(cid, before[i], markOf))))
    await note(startedMark)
    await pin()
    if (before.some(isUnnamed)) before = await read()
    await note(heldMark)
    return cids.filter((cid, i) => isDamagedMark(before[i]) || this.#damaged.has(cid))
  }

  /**
   * Takes a pin in IPFS for one of the cluster, even if it has no name: a peer that was here before may have made it.
   * If the ledger was lost, only pins with the name of the cluster count, since the ledger had known the others.
   */
  claim(cid: CidText): Promise<void> {
    return this.#ledger.set(cid, this.#ledger.hasLost ? 'started' : 'claimed')
  }

  async forget(cid: CidText): Promise<void> {
    await ((await this.isDamaged(cid)) ? this.#ledger.set(cid, 'unpinned-damaged') : this.#ledger.delete(cid))
    this.#damaged.delete(cid)
  }

  /** Whether IPFS has a pin of this CID that the cluster has made. If IPFS cannot tell, the ledger decides. */
  async has(cid: CidText, options: AbortOptions): Promise<boolean> {
    const mark = await this.#ledger.get(cid)
    if (mark === undefined || mark === 'unpinned-damaged') return false
    const owner = this.#ipfs.ownerOf === undefined ? 'cluster' : await this.#ipfs.ownerOf(cid, options)
    return owner === 'cluster' || (owner === 'unnamed' && isUnnamed(mark))
  }

  #note(cid: CidText, before: LedgerMark | undefined, markOf: typeof heldMark): Promise<void> {
    return this.#ledger.set(cid, isDamagedMark(before) || this.#damaged.has(cid) ? damagedMark(before) : markOf(before))
  }
}

const isUnnamed = (mark: LedgerMark | undefined): boolean =>
  mark === 'claimed' || mark === 'adopted' || mark === 'adopted-damaged'
const damagedMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamed(before) ? 'adopted-damaged' : 'damaged')
const startedMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamed(before) ? 'claimed' : 'started')
const heldMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamed(before) ? 'adopted' : 'held')
