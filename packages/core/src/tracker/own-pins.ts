import type { AbortOptions, CidText, IpfsConnector, Pin } from '@cluster/interface'
import type { TrackerConfig } from './config.ts'
import { isDamagedMark, isHeldMark, isUnnamedMark, type LedgerMark, type PinLedger } from './ledger.ts'

const WITH_NAME = new Map<LedgerMark, LedgerMark>([
  ['claimed', 'started'],
  ['adopted', 'held'],
  ['adopted-direct', 'held-direct'],
  ['adopted-damaged', 'damaged'],
])
const WITHOUT_NAME = new Map([...WITH_NAME].map(([unnamed, named]) => [named, unnamed]))

/**
 * Tracks which IPFS pins were created by the cluster. The cluster may remove only those
 * (docs/content.md#which-pins-the-cluster-removes). A ledger on disk lists the pins that the cluster has requested, and
 * IPFS knows whether a user has since pinned the same CID. All ledger updates go through this class.
 */
export class OwnPins {
  readonly #ledger: PinLedger
  readonly #ipfs: Pick<IpfsConnector, 'ownerOf'>
  /**
   * The CIDs that were found to have lost blocks since startup. A pin request that started before the loss was found
   * may still succeed. This set prevents that success from marking the CID as intact.
   */
  readonly #damaged = new Set<CidText>()

  constructor({ ledger, ipfs }: { ledger: PinLedger; ipfs: Pick<IpfsConnector, 'ownerOf'> }) {
    this.#ledger = ledger
    this.#ipfs = ipfs
  }

  /**
   * Records on disk that a pin or unpin request is about to be sent to IPFS. Await this before sending the request, so
   * that after a crash the peer knows that the request's outcome is uncertain.
   */
  async started(cid: CidText): Promise<void> {
    await this.#record(cid, await this.#ledger.get(cid), startedMark)
  }

  /** Records that IPFS has confirmed the pin. A claim may have changed the entry during the request. */
  async held({ cid, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>): Promise<void> {
    await this.#record(cid, await this.#ledger.get(cid), maxDepth === 0 ? directMark : heldMark)
  }

  /** Records that a confirmed pin is direct. Earlier releases did not record the mode. */
  async markDirect(cid: CidText): Promise<void> {
    const mark = await this.#ledger.get(cid)
    if (isHeldMark(mark)) await this.#record(cid, mark, directMark)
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

  /**
   * Runs `pin`, which pins a batch of CIDs. All of the CIDs are recorded as `started` before the call and as `held`
   * after it, using batched writes. Returns those CIDs that are known to be damaged.
   */
  async whilePinning(cids: readonly CidText[], pin: () => Promise<void> | undefined): Promise<readonly CidText[]> {
    const read = () => Promise.all(cids.map((cid) => this.#ledger.get(cid)))
    let before = await read()
    const record = (markOf: (before: LedgerMark | undefined) => LedgerMark) =>
      Promise.all(new Set(cids.map((cid, i) => this.#record(cid, before[i], markOf))))
    await record(startedMark)
    await pin()
    before = await read()
    await record(heldMark)
    return cids.filter((cid, i) => isDamagedMark(before[i]) || this.#damaged.has(cid))
  }

  /**
   * Records that an IPFS pin of this CID belongs to the cluster, even if it lacks the cluster's pin name. A Go peer
   * that ran here before may have created the pin. If ledger entries were lost to corruption, the name is still
   * required, because the cluster's unnamed pins can then no longer be told apart from users' pins. `onNew` is called
   * unless the CID was claimed before.
   */
  async claim(
    cid: CidText,
    { keepsUnnamedPins }: Pick<TrackerConfig, 'keepsUnnamedPins'> = {},
    onNew?: () => void,
  ): Promise<void> {
    const before = await this.#ledger.get(cid)
    const named = before ?? 'started'
    const mark = this.#ledger.hasLost || keepsUnnamedPins ? named : (WITHOUT_NAME.get(named) ?? named)
    if (mark === before) return
    onNew?.()
    await this.#ledger.set(cid, mark)
  }

  /** Reverts `claim`, if `isDue` still holds once the entry has been read. */
  async withdrawClaim(cid: CidText, isDue = () => true): Promise<void> {
    const mark = await this.#ledger.get(cid)
    const named = mark && WITH_NAME.get(mark)
    if (named !== undefined && isDue()) await this.#ledger.set(cid, named)
  }

  async forget(cid: CidText): Promise<void> {
    await ((await this.isDamaged(cid)) ? this.#ledger.set(cid, 'unpinned-damaged') : this.#ledger.delete(cid))
    this.#damaged.delete(cid)
  }

  /**
   * Whether IPFS has a cluster-created pin of this CID. If IPFS cannot report a pin's owner, an entry in the ledger
   * suffices.
   */
  async has(cid: CidText, options: AbortOptions): Promise<boolean> {
    const mark = await this.#ledger.get(cid)
    if (mark === undefined || mark === 'unpinned-damaged') return false
    const owner = this.#ipfs.ownerOf === undefined ? 'cluster' : await this.#ipfs.ownerOf(cid, options)
    return owner === 'cluster' || (owner === 'unnamed' && isUnnamedMark(mark))
  }

  #record(cid: CidText, before: LedgerMark | undefined, markOf: typeof heldMark): Promise<void> {
    return this.#ledger.set(cid, isDamagedMark(before) || this.#damaged.has(cid) ? damagedMark(before) : markOf(before))
  }
}

const damagedMark = (before: LedgerMark | undefined): LedgerMark =>
  isUnnamedMark(before) ? 'adopted-damaged' : 'damaged'
const startedMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamedMark(before) ? 'claimed' : 'started')
const heldMark = (before: LedgerMark | undefined): LedgerMark => (isUnnamedMark(before) ? 'adopted' : 'held')
const directMark = (before: LedgerMark | undefined): LedgerMark =>
  isUnnamedMark(before) ? 'adopted-direct' : 'held-direct'
