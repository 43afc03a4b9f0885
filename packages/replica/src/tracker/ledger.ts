import type { AbortOptions, CidText, Pin, Pinset } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import type { TrackerConfig } from './config.ts'
import { ENTRIES, type LedgerEntry, type LedgerMark, markOf, type PinLedger } from './ledger-store.ts'

export type Entry = LedgerEntry | undefined

type Transition = 'requested' | 'requested-for-grace' | 'unpinning' | 'pinned'

/** Whether an entry stands for an IPFS pin that was made for the pinset. */
export const isPin = (entry: Entry): boolean =>
  entry !== undefined && entry.state !== 'temporary' && entry.state !== 'unpinned'

export const isDamaged = (entry: Entry): boolean => entry?.state === 'damaged' || entry?.state === 'unpinned'

/** Whether an entry stands for a complete replica of `pin`, which may have become recursive since. */
export const confirms = (entry: Entry, pin: Pick<Pin, 'maxDepth'> | undefined): boolean =>
  entry?.state === 'pinned' && (!entry.isDirect || pin?.maxDepth === 0)

/**
 * Whether this peer has had a whole replica, which it has not given up. Even if IPFS has lost the pin and its root
 * block, the other blocks may be intact, and may exist nowhere else.
 */
export const hadReplica = (entry: Entry): boolean =>
  confirms(entry, undefined) || entry?.state === 'damaged' || entry?.wasPinned === true

/** Whether `pin` is direct, but its IPFS pin may still be recursive. */
export const mayBeRecursive = (entry: Entry, pin: Pick<Pin, 'maxDepth'> | undefined): boolean =>
  pin?.maxDepth === 0 && entry?.state === 'pinned' && !entry.isDirect

/**
 * Records which IPFS pins the cluster has created, since it may remove only those
 * (docs/internals/content.md#which-pins-the-cluster-removes). An entry is written before the pin request and removed after the
 * unpin, so a crash leaves at most a stale entry. A pin or unpin request never clears damage: `repaired` does.
 */
export class Ledger {
  readonly #store: PinLedger
  readonly #pinset: Pick<Pinset, 'appliedIndex'> | undefined
  /**
   * The CIDs that were found to have lost blocks since startup. A pin request that started before the loss was found
   * may still succeed, and must not mark the CID as intact.
   */
  readonly #damaged = new Set<CidText>()
  #presumptionChanges = 0
  readonly #forgotten = new Set<CidSet>()

  constructor(store: PinLedger, pinset?: Pick<Pinset, 'appliedIndex'>) {
    this.#store = store
    this.#pinset = pinset
  }

  get hasLost(): boolean {
    return this.#store.hasLost === true
  }

  async get(cid: CidText): Promise<Entry> {
    return entryOf(await this.#store.get(cid))
  }

  /** False only if the CID certainly has no entry. */
  mayHave(cid: CidText): boolean {
    return this.#store.mayHave?.(cid) ?? true
  }

  /** Whether IPFS was asked to pin the CID after the pinset had moved past `index`. */
  isRequestedAfter(cid: CidText, index: number): boolean {
    return (this.#store.requestIndex?.(cid) ?? 0) > index
  }

  /** Yields the entries that `includes` accepts, in the order of the pinset. Buffered entries are flushed first. */
  async *list(
    includes: (entry: LedgerEntry) => boolean,
    options?: AbortOptions,
  ): AsyncIterable<readonly (readonly [CidText, LedgerEntry])[]> {
    for await (const marks of this.#store.list(options)) {
      yield marks.map(([cid, mark]) => [cid, ENTRIES[mark]] as const).filter(([, entry]) => includes(entry))
    }
  }

  async some(includes: (entry: LedgerEntry) => boolean): Promise<boolean> {
    for await (const entries of this.list(includes)) if (entries.length > 0) return true
    return false
  }

  /** Whether the peer has yet to pin anything. Presumptions do not count, since they can precede the tracker's start. */
  async isUnused(): Promise<boolean> {
    return !(await this.some((entry) => isPin(entry) && markOf(entry) !== 'presumed'))
  }

  /**
   * Whether IPFS has a pin of the CID that the cluster has created, and no user has taken over since. If IPFS cannot
   * report a pin's owner, an entry suffices.
   */
  async ownsPin(ipfs: Pick<IpfsPort, 'ownerOf'>, cid: CidText, options: AbortOptions): Promise<boolean> {
    const entry = await this.get(cid)
    if (entry === undefined || entry.state === 'unpinned') return false
    const owner = await ipfs.ownerOf(cid, options)
    return owner === 'cluster' || (owner === 'unnamed' && entry.isAdopted)
  }

  async isDamaged(cid: CidText): Promise<boolean> {
    return this.#damaged.has(cid) || isDamaged(await this.get(cid))
  }

  /** Await this before sending a pin request, so that after a crash the peer knows of its uncertain outcome. */
  async requested(cid: CidText): Promise<void> {
    await this.#readAndAdvance(cid, 'requested')
  }

  /** Like `requested`, for content in its grace period. This is no sign that the CID was in the pinset again. */
  async requestedForGrace(cid: CidText): Promise<void> {
    await this.#readAndAdvance(cid, 'requested-for-grace')
  }

  /** Like `requested`, for an unpin. From now on, missing blocks are no loss. */
  async unpinning(cid: CidText): Promise<void> {
    await this.#readAndAdvance(cid, 'unpinning')
  }

  async pinned({ cid, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>): Promise<void> {
    await this.#readAndAdvance(cid, 'pinned', maxDepth === 0)
  }

  /** Does what `requested` and `pinned` do around `pin`, for a batch of recursive pins. Returns the damaged ones. */
  async whilePinning(cids: readonly CidText[], pin: () => Promise<void> | undefined): Promise<readonly CidText[]> {
    // The entries are read again after the request, during which a presumption may have changed them.
    const advance = async (state: 'requested' | 'pinned') => {
      const before = (await Promise.all(cids.map((cid) => this.#store.get(cid)))).map(entryOf)
      await Promise.all(new Set(cids.map((cid, i) => this.#advance(cid, before[i], state))))
      return before
    }
    await advance('requested')
    await pin()
    const before = await advance('pinned')
    return cids.filter((cid, i) => isDamaged(before[i]) || this.#damaged.has(cid))
  }

  /** Records that a confirmed pin is direct. Releases before 1.0.0 (format 3) did not record the mode. */
  async markDirect(cid: CidText): Promise<void> {
    const entry = await this.get(cid)
    if (entry?.state === 'pinned') await this.#advance(cid, entry, 'pinned', true)
  }

  async damaged(cid: CidText): Promise<void> {
    this.#damaged.add(cid)
    await this.set(cid, { ...(await this.get(cid)), state: 'damaged' })
  }

  /** Records that all blocks of the pin were read back intact. */
  async repaired(cid: CidText): Promise<void> {
    const entry = await this.get(cid)
    this.#damaged.delete(cid)
    await this.set(cid, { ...entry, state: 'requested' })
  }

  /**
   * Records that an IPFS pin of this CID is the cluster's even without its pin name, since a Go peer may have created
   * it. If entries were lost to corruption, the name is still required, because the cluster's unnamed pins can then no
   * longer be told from users' pins. `onNew` is called unless the CID was presumed before.
   */
  async presume(
    cid: CidText,
    { keepsUnnamedPins }: Pick<TrackerConfig, 'keepsUnnamedPins'> = {},
    onNew?: () => void,
  ): Promise<void> {
    const before = await this.get(cid)
    const isAdopted = !this.hasLost && !keepsUnnamedPins
    if (before !== undefined && (before.isAdopted || !isAdopted || !isPin(before))) return
    onNew?.()
    this.#presumptionChanges++
    await this.set(cid, { state: 'requested', ...before, isAdopted })
  }

  /** Reverts `presume`, if `isDue` still holds once the entry has been read. */
  async withdrawPresumption(cid: CidText, isDue = () => true): Promise<void> {
    const entry = await this.get(cid)
    if (!entry?.isAdopted || !isDue()) return
    this.#presumptionChanges++
    await this.set(cid, { ...entry, isAdopted: false })
  }

  /** Records that the cluster no longer has an IPFS pin of the CID. */
  async forget(cid: CidText): Promise<void> {
    for (const cids of this.#forgotten) cids.add(cid)
    await ((await this.isDamaged(cid)) ? this.set(cid, { state: 'unpinned' }) : this.#store.delete(cid))
    this.#damaged.delete(cid)
  }

  /** Collects the CIDs that are forgotten until the result is disposed of. */
  watchForgotten(): Pick<CidSet, 'has'> & Disposable {
    const cids = new CidSet()
    this.#forgotten.add(cids)
    return { has: (cid) => cids.has(cid), [Symbol.dispose]: () => void this.#forgotten.delete(cids) }
  }

  set(cid: CidText, entry: Pick<LedgerEntry, 'state'> & Partial<LedgerEntry>, requestIndex?: number): Promise<void> {
    const { state, isAdopted = false, isDirect = false, wasPinned = false } = entry
    return this.#store.set(cid, markOf({ state, isAdopted, isDirect, wasPinned }), requestIndex)
  }

  /** Reads the entry again if a presumption has changed during the read, since the write would revert that change. */
  async #readAndAdvance(cid: CidText, next: Transition, isDirect = false): Promise<void> {
    for (;;) {
      const changes = this.#presumptionChanges
      const before = await this.get(cid)
      if (changes === this.#presumptionChanges) return this.#advance(cid, before, next, isDirect)
    }
  }

  #advance(cid: CidText, before: Entry, next: Transition, isDirect = false): Promise<void> {
    const intact = next === 'pinned' ? 'pinned' : 'requested'
    const state = isDamaged(before) || this.#damaged.has(cid) ? 'damaged' : intact
    const wasPinned = (next === 'requested' || next === 'requested-for-grace') && hadReplica(before)
    const requestIndex = next === 'requested' ? this.#pinset?.appliedIndex() : undefined
    return this.set(cid, { state, isAdopted: before?.isAdopted === true, isDirect, wasPinned }, requestIndex)
  }
}

const entryOf = (mark: LedgerMark | undefined): Entry => mark && ENTRIES[mark]
