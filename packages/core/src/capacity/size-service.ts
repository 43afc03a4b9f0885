import {
  type AbortOptions,
  type CidText,
  type GlobalPinInfo,
  isEverywhere,
  type PeerId,
  type Pin,
  type SizedPin,
  type Startable,
  type StateChange,
} from '@cluster/interface'
import { pinnedHere } from '../tracker/pinned-here.ts'
import { PinSizes, sizedDepth } from './pin-sizes.ts'
import { isDagPb } from './root-size.ts'
import { SizeLearner, type SizeLearnerDeps } from './size-learner.ts'
import { SizeSources, type SizeSourcesDeps } from './size-sources.ts'
import type { SizeStore, StoredSize } from './size-store.ts'

/** `pin add` reads at most so many roots per second, so that bulk pinning does not wait for IPFS. */
const PEEKS_PER_SECOND = 20
/** So many peers are asked at once by `sizeOf`. */
const ASKED_MAX = 3

export interface SizeServiceDeps extends SizeSourcesDeps, Pick<SizeLearnerDeps, 'self' | 'state' | 'isBusy'> {
  store: SizeStore
  /** Whether IPFS keeps an unpinned CID for its grace period. */
  isHeld?: (cid: CidText) => boolean
  /** The members with a valid ping. */
  livePeers: () => readonly PeerId[]
}

/** The sizes of pins, for the APIs, the allocator and other peers. Lists show what is known, and never wait. */
export class SizeService implements Startable {
  readonly known: PinSizes
  readonly #deps: SizeServiceDeps
  readonly #sources: SizeSources
  readonly #learner: SizeLearner
  #peeks = 0
  #peeksSince = Number.NEGATIVE_INFINITY

  constructor(deps: SizeServiceDeps) {
    this.#deps = deps
    this.known = new PinSizes(deps.store)
    this.#sources = new SizeSources(deps)
    const peersFor = (pin: Pin) => this.#peersFor(pin)
    this.#learner = new SizeLearner({ ...deps, sizes: this.known, sources: this.#sources, peersFor })
  }

  start(): Promise<void> {
    return this.#learner.start()
  }

  async stop(): Promise<void> {
    await this.#learner.stop()
    await this.#deps.store.close()
  }

  apply(change: StateChange): void {
    const { store } = this.#deps
    if (change.type === 'pin') this.#learner.prioritize(change.pin.cid)
    // A snapshot does not say which pins are gone.
    else if (change.type === 'replaced') store.clear()
    else {
      this.#learner.forget(change.cid)
      if (!this.#deps.isHeld?.(change.cid)) store.delete(change.cid)
    }
  }

  /** For CIDs whose grace period has ended. */
  forget(cids: readonly CidText[]): void {
    for (const cid of cids) this.#deps.store.delete(cid)
  }

  /** For a CID that the tracker is done with: there may be a replica here now. */
  completed(cid: CidText): void {
    this.#learner.prioritize(cid)
  }

  /** The known size, or else what the peers of the pin know. */
  async sizeOf(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    const [known] = await this.known.cached([pin])
    if (known !== undefined) return known
    const ask = (peer: PeerId) => this.#sources.fromPeer(peer, pin.cid, sizedDepth(pin), options)
    const size = (await Promise.all(this.#peersFor(pin).slice(0, ASKED_MAX).map(ask))).find((one) => one !== undefined)
    if (size === undefined) this.#learner.request(pin.cid)
    else this.known.record(pin, size)
    return size
  }

  /** For a pin that is about to be allocated: the known size, or else what its root says, if that is stored here. */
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

  /** Statuses do not have the depth. After a direct pin became a recursive one, the size follows in a moment. */
  async *ofStatuses(lists: AsyncIterable<readonly GlobalPinInfo[]>): AsyncIterable<readonly GlobalPinInfo[]> {
    for await (const infos of lists) {
      const sizes = await this.#deps.store.getMany(infos.map(({ cid }) => cid))
      yield infos.map((info, i) => this.#withSize(info, sizes[i]?.bytes))
    }
  }

  /** Answers another peer from the cache. Missing sizes are looked up, for the next time that it asks. */
  async answer(cids: readonly CidText[]): Promise<readonly (StoredSize | null)[]> {
    const { store, isBusy, self, state } = this.#deps
    const sizes = await store.getMany(cids)
    for (const [i, cid] of cids.entries()) {
      if (sizes[i] !== undefined || isBusy(cid)) continue
      // Only for replicas here. Otherwise two peers could keep asking each other.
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

  /** The peers of a pin that can be asked. If there are none, any other may still know the size. */
  #peersFor(pin: Pin): readonly PeerId[] {
    const { self, livePeers } = this.#deps
    const others = livePeers().filter((peer) => peer !== self && this.#sources.mayAsk(peer))
    const holders = isEverywhere(pin) ? others : others.filter((peer) => pin.allocations.includes(peer))
    return holders.length > 0 ? holders : others
  }
}
