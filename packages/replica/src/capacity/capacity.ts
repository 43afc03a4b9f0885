import type { AbortOptions, CidText, Monitor, PeerId, Pin, Random, StateChange } from '@cluster/interface'
import type { GuardedIpfs, IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import { Garbage } from './garbage.ts'
import { MemberSpace } from './member-space.ts'
import { OwnSpace, type OwnSpaceDeps } from './own-space.ts'
import { RoomGauge } from './room-gauge.ts'
import { SizeService, type SizeServiceDeps } from './size-service.ts'
import { MemorySizeStore, type SizeStore } from './size-store.ts'
import { type Space, type SpaceDeps, spaceOf } from './space.ts'
import { SpaceGuard } from './space-guard.ts'
import { assertStateRoom, type StateDisk } from './state-disk.ts'
import { UploadRoom } from './upload-room.ts'
import { WriteWatch } from './write-watch.ts'

export interface CapacityDeps extends Omit<SizeServiceDeps, 'store' | 'livePeers'>, Pick<SpaceDeps, 'freeBytes'> {
  ipfs: IpfsPort & IpfsRemoval
  /** By default, sizes are kept in memory. */
  sizes?: SizeStore | undefined
  config: { readonly reserve_bytes?: number | undefined; readonly gc_when_full?: boolean | undefined } | undefined
  metrics: Monitor['latest']
  /** Whether a peer is a member with a valid ping. This is called for every ping. */
  isLive: (peer: PeerId) => boolean
  /** Whether there are several peers, and each stores everything by default. */
  isEverywhere?: () => boolean
  random: Random
  autoGc?: OwnSpaceDeps['autoGc']
  stateDisk?: StateDisk | undefined
}

/** Tracks the sizes of pins and the free space of each member (docs/internals/capacity.md). */
export class Capacity {
  readonly ipfs: GuardedIpfs & IpfsRemoval
  readonly sizes: SizeService
  readonly members: MemberSpace
  readonly own: OwnSpace
  /** Throws PEER_FULL while the state disk is below its reserve. */
  readonly assertStateRoom: () => void
  readonly uploads: UploadRoom
  readonly garbage: Garbage
  /** Measures the repository and its disk, as the disk informer does. */
  readonly measure: (options: AbortOptions) => Promise<Space>
  readonly #gauge: RoomGauge
  readonly #guard: SpaceGuard
  readonly #writes: WriteWatch

  constructor(deps: CapacityDeps) {
    const { self, ipfs, config, metrics, stateDisk, random, clock, logger } = deps
    this.sizes = new SizeService({
      self,
      ipfs,
      state: deps.state,
      store: deps.sizes ?? new MemorySizeStore(),
      remote: deps.remote,
      isBusy: deps.isBusy,
      workers: deps.workers,
      isInGracePeriod: deps.isInGracePeriod,
      livePeers: () => metrics('ping').map(({ peer }) => peer),
      clock,
      logger,
    })
    this.members = new MemberSpace(metrics, deps.isLive, clock)
    this.own = new OwnSpace({ autoGc: deps.autoGc, clock, logger })
    this.garbage = new Garbage(() => (config?.gc_when_full ?? ipfs.isPrivate()) && ipfs.mayUnpin())
    this.assertStateRoom = () => assertStateRoom({ self, stateDisk })
    this.own.stateDiskHas(stateDisk?.shortage)
    stateDisk?.onChange(() => this.own.stateDiskHas(stateDisk.shortage))
    this.measure = (options) => spaceOf({ ipfs, freeBytes: deps.freeBytes }, config?.reserve_bytes, options)
    this.#gauge = new RoomGauge({ ipfs, freeBytes: deps.freeBytes, reserveBytes: config?.reserve_bytes, clock, logger })
    this.#writes = new WriteWatch({ ipfs, onChange: (why) => this.own.readOnly(why), clock, logger })
    const note = () => {
      if (stateDisk?.shortage !== undefined) return `${this.own.heldNote}; ${stateDisk.shortage}`
      return this.own.heldNote + ipfs.diskAdvice()
    }
    const writeWatchedIpfs = this.#writes.ipfs()
    const gauge = this.#gauge
    const { garbage } = this
    this.uploads = new UploadRoom({
      self,
      ipfs: writeWatchedIpfs,
      gauge,
      garbage,
      note,
      isEverywhere: deps.isEverywhere,
      clock,
    })
    this.#guard = new SpaceGuard({
      self,
      ipfs: writeWatchedIpfs,
      gauge,
      garbage,
      note,
      random,
      clock,
      sizes: this.sizes.known,
      onNoSpace: (pin, why) => this.own.refused(pin, why),
    })
    this.ipfs = this.#guard.ipfs()
  }

  /** Fetches a block through IPFS for a client's download. Throws PEER_FULL if IPFS has no room to store it. */
  fetchBlock(cid: CidText, options: AbortOptions): Promise<Uint8Array> {
    return this.#guard.fetchBlock(cid, options)
  }

  /** The space as the admission of uploads sees it. Undefined unless the disk informer keeps it current between uploads. */
  get space(): Space | undefined {
    return this.own.space && this.#gauge.space
  }

  /** The bytes that IPFS may still store, recently measured. Zero or negative if it is full, infinite if unknown. */
  room(options: AbortOptions): Promise<number> {
    return this.#gauge.recent(options)
  }

  async stop(): Promise<void> {
    this.#writes.stop()
    this.uploads.stop()
    this.own.stop()
    await this.sizes.stop()
  }

  /** Updates the size and space tracking after the pinset has changed. */
  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      this.sizes.apply(change)
      if (change.type === 'unpin') this.#guard.forget(change.cid)
    }
  }

  /** Records a free-space measurement that the disk informer has made. */
  measured(space: Space): void {
    this.#gauge.update(space)
    this.own.measured(space)
    if (this.#gauge.last <= 0) this.garbage.full()
  }

  /**
   * Returns the size of a pin in bytes, if this peer or one of the allocated peers knows it. Calls in the same tick
   * share one request.
   */
  sizeOf(pin: Pin, options: AbortOptions = {}): Promise<number | undefined> {
    return this.sizes.sizeOf(pin, options)
  }

  /**
   * Whether a member reports that it has no free space left for pins, or cannot write. Being drained or offline does
   * not count as full.
   */
  isFull(peer: PeerId): boolean {
    return this.members.isFull(peer)
  }
}
