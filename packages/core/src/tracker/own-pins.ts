import type { AbortOptions, CidText, IpfsConnector } from '@cluster/interface'
import { isDamagedMark, type LedgerMark, type PinLedger } from './ledger.ts'

/**
 * Tracks which IPFS pins the cluster has created, and so may remove
 * (docs/content.md#which-pins-the-cluster-removes). The ledger records what the cluster has requested, and IPFS
 * knows whether a user has since pinned the same CID. All ledger updates go through this class.
 */
export class OwnPins {
  readonly #ledger: PinLedger
  readonly #ipfs: Pick<IpfsConnector, 'ownerOf'>
  /** CIDs found damaged since startup. A pin that was running at the time must not overwrite their entry. */
  readonly #damaged = new Set<CidText>()

  constructor({ ledger, ipfs }: { ledger: PinLedger; ipfs: Pick<IpfsConnector, 'ownerOf'> }) {
    this.#ledger = ledger
    this.#ipfs = ipfs
  }

  /**
   * Records that a pin or unpin is about to be sent to IPFS. Await this first, since after a crash the outcome of the
   * request is unknown. Returns the previous mark, to be passed to `held`.
   */
  async started(cid: CidText): Promise<LedgerMark | undefined> {
    const mark = await this.#ledger.get(cid)
    await this.#record(cid, mark, startedMark)
    return mark
  }

  /** Records that IPFS holds the pin. `mark` is its ledger entry, if the caller knows it. */
  async held(cid: CidText, mark?: LedgerMark): Promise<void> {
    // A claim may have been withdrawn meanwhile (`adoption/claims.ts`).
    await this.#record(cid, mark === undefined || isUnnamed(mark) ? await this.#ledger.get(cid) : mark, heldMark)
  }

  /** Records that IPFS has lost blocks of the pin. Only `repaired` clears this. */
  async damaged(cid: CidText): Promise<void> {
    this.#damaged.add(cid)
    await this.#ledger.set(cid, damagedMark(await this.#ledger.get(cid)))
  }

  async isDamaged(cid: CidText): Promise<boolean> {
    return this.#damaged.has(cid) || isDamagedMark(await this.#ledger.get(cid))
  }

  /** Records that all blocks of the pin were read back intact. */
  async repaired(cid: CidText): Promise<void> {
    const mark = startedMark(await this.#ledger.get(cid))
    this.#damaged.delete(cid)
    await this.#ledger.set(cid, mark)
  }

  /** Runs `started`, `pin` and `held` for a batch of CIDs, with batched ledger writes. Returns the damaged CIDs. */
  async whilePinning(cids: readonly CidText[], pin: () => Promise<void> | undefined): Promise<readonly CidText[]> {
    const read = () => Promise.all(cids.map((cid) => this.#ledger.get(cid)))
    let before = await read()
    const record = (markOf: (before: LedgerMark | undefined) => LedgerMark) =>
      Promise.all(new Set(cids.map((cid, i) => this.#record(cid, before[i], markOf))))
    await record(startedMark)
    await pin()
    if (before.some(isUnnamed)) before = await read()
    await record(heldMark)
    return cids.filter((cid, i) => isDamagedMark(before[i]) || this.#damaged.has(cid))
  }

  /**
   * Claims an IPFS pin for the cluster even if it is unnamed, since this peer's predecessor may have created it. If the
   * ledger was lost, only pins with the cluster's name are claimed, since only that ledger could identify the others.
   */
  claim(cid: CidText): Promise<void> {
    return this.#ledger.set(cid, this.#ledger.hasLost ? 'started' : 'claimed')
  }

  async forget(cid: CidText): Promise<void> {
    await ((await this.isDamaged(cid)) ? this.#ledger.set(cid, 'unpinned-damaged') : this.#ledger.delete(cid))
    this.#damaged.delete(cid)
  }

  /** Whether IPFS has a cluster-created pin of this CID. If IPFS cannot tell the owner, the ledger decides. */
  async has(cid: CidText, options: AbortOptions): Promise<boolean> {
    const mark = await this.#ledger.get(cid)
    if (mark === undefined || mark === 'unpinned-damaged') return false
    const owner = this.#ipfs.ownerOf === undefined ? 'cluster' : await this.#ipfs.ownerOf(cid, options)
    return owner === 'cluster' || (owner === 'unnamed' && isUnnamed(mark))
  }

  #record(cid: CidText, before: LedgerMark | undefined, markOf: typeof heldMark): Promise<void> {
    return this.#ledger.set(cid, isDamagedMark(before) || this.#damaged.has(cid) ? damagedMark(before) : markOf(before))
  }
}

const isUnnamed = (mark: LedgerMark | undefined): boolean =>
  mark === 'claimed' || mark === 'adopted' || mark === 'adopted-damaged'
const damagedMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamed(before) ? 'adopted-damaged' : 'damaged')
const startedMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamed(before) ? 'claimed' : 'started')
const heldMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamed(before) ? 'adopted' : 'held')
