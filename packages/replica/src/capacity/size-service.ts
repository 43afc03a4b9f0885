import {
  type AbortOptions,
  type Block,
  type CidText,
  type GlobalPinInfo,
  isEverywhere,
  type PeerId,
  type Pin,
  type SizedPin,
  type StateChange,
} from '@cluster/interface'
import { isDagPb, pinnedHere, sizeFromRoot } from '@cluster/peer-kit'
import { lru } from '@cluster/runtime/lru'
import { PinSizes, sizedDepth } from './pin-sizes.ts'
import { SizeLearner, type SizeLearnerDeps } from './size-learner.ts'
import { SizeSources, type SizeSourcesDeps } from './size-sources.ts'
import type { SizeStore, StoredSize } from './size-store.ts'

/**
 * Maximum number of root blocks per second that are read to find the sizes of new pins. The limit keeps these IPFS
 * requests from slowing down bulk pinning.
 */
const PEEKS_PER_SECOND = 20
/** Maximum peers that `sizeOf` queries concurrently. */
const QUERIED_PEERS_MAX = 3
/** Maximum number of uploads whose sizes are kept until they are pinned. */
const UPLOADS_MAX = 1_000

export interface SizeServiceDeps
  extends SizeSourcesDeps,
    Pick<SizeLearnerDeps, 'self' | 'state' | 'isBusy' | 'workers'> {
  store: SizeStore
  /** Whether IPFS still keeps the content of a removed pin, so that the removal can be undone. */
  isInGracePeriod?: ((cid: CidText) => boolean) | undefined
  /** The members with a valid ping. */
  livePeers: () => readonly PeerId[]
}

/**
 * Provides the sizes of pins to the APIs, the allocator and other peers. When pins are listed, only cached sizes are
 * used, so a listing never waits for a lookup.
 */
export class SizeService {
  readonly known: PinSizes
  readonly #deps: SizeServiceDeps
  readonly #sources: SizeSources
  readonly #learner: SizeLearner
  /** The sizes of recent uploads. They stay out of the store, since an upload may never be pinned. */
  readonly #uploads = lru<number>(UPLOADS_MAX)
  #peeks = 0
  #peeksSince = Number.NEGATIVE_INFINITY

  constructor(deps: SizeServiceDeps) {
    this.#deps = deps
    this.known = new PinSizes(deps.store)
    this.#sources = new SizeSources(deps)
    const peersFor = (pin: Pin) => this.#peersFor(pin)
    this.#learner = new SizeLearner({ ...deps, sizes: this.known, sources: this.#sources, peersFor })
  }

  async stop(): Promise<void> {
    await this.#learner.stop()
    await this.#deps.store.close()
  }

  apply(change: StateChange): void {
    const { store } = this.#deps
    if (change.type === 'pin') this.#pinned(change.pin)
    // The pinset was replaced by a snapshot, which does not say which pins were removed, so drop all cached sizes.
    else if (change.type === 'replaced') store.clear()
    else {
      this.#learner.forget(change.cid)
      if (!this.#deps.isInGracePeriod?.(change.cid)) store.delete(change.cid)
    }
  }

  /** Notes the size that the root of an upload declares, which saves reading that block back when it is pinned. */
  stored({ cid, data }: Block): void {
    const size = sizeFromRoot(cid, -1, data)
    if (size === undefined) return
    this.#uploads.set(cid, size)
  }

  #pinned(pin: Pin): void {
    const size = this.#uploads.get(pin.cid)
    if (size === undefined || sizedDepth(pin) >= 0) this.#learner.prioritize(pin.cid)
    else this.known.record(pin, size)
    this.#uploads.delete(pin.cid)
  }

  /** Drops the cached sizes of removed pins. Call this once their content is no longer kept for undoing the removal. */
  forget(cids: readonly CidText[]): void {
    for (const cid of cids) this.#deps.store.delete(cid)
  }

  /** Call this when the tracker is done with a CID, since there may be a local replica now. */
  completed(cid: CidText): void {
    this.#learner.prioritize(cid)
  }

  /** Returns the cached size of a pin, or else queries the peers that the pin is allocated to. */
  async sizeOf(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    const [known] = await this.known.cached([pin])
    if (known !== undefined) return known
    const query = (peer: PeerId) => this.#sources.fromPeer(peer, pin.cid, sizedDepth(pin), options)
    const size = (await Promise.all(this.#peersFor(pin).slice(0, QUERIED_PEERS_MAX).map(query))).find(
      (one) => one !== undefined,
    )
    if (size === undefined) this.#learner.request(pin.cid)
    else this.known.record(pin, size)
    return size
  }

  /** The size of a pin about to be allocated: from the cache, or else from its root block if that is stored locally. */
  async peek(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    const now = this.#deps.clock.monotonic()
    if (now - this.#peeksSince >= 1_000) {
      this.#peeksSince = now
      this.#peeks = 0
    }
    if (this.#peeks++ >= PEEKS_PER_SECOND) return undefined
    const [known] = await this.known.cached([pin])
    if (known !== undefined || pin.maxDepth >= 0 || !isDagPb(pin.cid)) return known
    return this.#sources.fromRoot(pin.cid, pin.maxDepth, options)
  }

  async ofPins(pins: readonly Pin[]): Promise<readonly SizedPin[]> {
    const sizes = await this.known.cached(pins)
    return pins.map((pin, i) => this.#withSize(pin, sizes[i]))
  }

  async ofPin(pin: Pin): Promise<SizedPin> {
    return this.#withSize(pin, (await this.known.cached([pin]))[0])
  }

  async ofStatus(info: GlobalPinInfo): Promise<GlobalPinInfo> {
    const pin = await this.#deps.state.get(info.cid)
    return pin === undefined ? info : this.#withSize(info, (await this.known.cached([pin]))[0])
  }

  /**
   * Adds cached sizes to pin statuses. A status does not include the pin's depth, so the cached depth cannot be
   * checked. After a direct pin has become recursive, its old size is therefore shown briefly.
   */
  async *ofStatuses(lists: AsyncIterable<readonly GlobalPinInfo[]>): AsyncIterable<readonly GlobalPinInfo[]> {
    for await (const infos of lists) {
      const sizes = await this.#deps.store.getMany(infos.map(({ cid }) => cid))
      yield infos.map((info, i) => this.#withSize(info, sizes[i]?.bytes))
    }
  }

  /**
   * Serves another peer's request for pin sizes from the cache. Missing sizes are looked up in the background, so that
   * they are ready when that peer asks again.
   */
  async answer(cids: readonly CidText[]): Promise<readonly (StoredSize | null)[]> {
    const { store, isBusy, self, state } = this.#deps
    const sizes = await store.getMany(cids)
    for (const [i, cid] of cids.entries()) {
      if (sizes[i] !== undefined || isBusy(cid)) continue
      // Start a lookup only if this peer has a replica of the pin. Otherwise two peers could keep querying each other.
      const pin = await state.get(cid)
      if (pin !== undefined && pinnedHere(pin, self)) this.#learner.request(cid)
    }
    return sizes.map((size) => size ?? null)
  }

  #withSize<T extends { cid: CidText }>(item: T, size: number | undefined): T & { size?: number } {
    if (size !== undefined) return { ...item, size }
    this.#learner.request(item.cid)
    return item
  }

  /**
   * Returns the peers to query for a pin's size: its reachable allocated peers or, if there are none, all other
   * reachable peers.
   */
  #peersFor(pin: Pin): readonly PeerId[] {
    const { self, livePeers } = this.#deps
    const others = livePeers().filter((peer) => peer !== self && this.#sources.mayQuery(peer))
    const holders = isEverywhere(pin) ? others : others.filter((peer) => pin.allocations.includes(peer))
    return holders.length > 0 ? holders : others
  }
}
