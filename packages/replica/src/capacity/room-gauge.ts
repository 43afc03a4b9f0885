import type { AbortOptions, Clock, Logger } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { within } from '@cluster/runtime'
import { formatBytes } from '@cluster/runtime/text'
import { type Space, type SpaceDeps, spaceOf } from './space.ts'

/**
 * The assumed maximum download rate (1 GB/s). A free-space measurement stays valid for as long as it would take to fill
 * that space at this rate.
 */
const BYTES_PER_MS = 1_000_000
const MIN_AGE_MS = 250
const MAX_AGE_MS = 30_000
/** Maximum time that a pin waits for a free-space measurement, which can take seconds on a large repository. */
const WAIT_MS = 1_000
const LIMIT_MS = 60_000

export interface RoomGaugeDeps extends SpaceDeps {
  ipfs: Pick<IpfsPort, 'repoStat' | 'workingSpace' | 'spaceLimit'>
  reserveBytes: number | undefined
  clock: Clock
  logger: Logger
}

/** Tracks how many more bytes IPFS can store for pins: the free space minus the space that is kept in reserve. */
export class RoomGauge {
  readonly #deps: RoomGaugeDeps
  #space: Space | undefined
  #room = Number.POSITIVE_INFINITY
  #reserve = 0
  /** Without a known disk, nothing says how many bytes a block takes, so only measurements stop an upload. */
  #hasDisk = false
  #used = 0
  /** The size of the batches that IPFS is writing. */
  #writing = 0
  /** Bytes that uploads have passed to IPFS, and that no measurement has shown yet. */
  #unmeasured = 0
  #freshUntil = Number.NEGATIVE_INFINITY
  #measuring: Promise<void> | undefined

  constructor(deps: RoomGaugeDeps) {
    this.#deps = deps
  }

  /** Records a free-space measurement, such as one made by the disk informer. */
  update(space: Space): void {
    const { used, free, freeOnDisk, reserve } = space
    const { ipfs, clock } = this.#deps
    const limit = ipfs.spaceLimit({ free, freeOnDisk })
    const room = limit === undefined ? Number.POSITIVE_INFINITY : Number(limit - reserve)
    const written = room < this.#room && Number.isFinite(this.#room) ? this.#room - room : 0
    // The limit matters for blocks that IPFS already had, which never show in a measurement.
    this.#unmeasured = Math.min(Math.max(this.#unmeasured - written, 0), this.#writing)
    this.#space = space
    this.#used = Number(used)
    this.#room = room
    this.#reserve = Number(reserve)
    this.#hasDisk = freeOnDisk !== undefined
    this.#freshUntil = clock.monotonic() + Math.min(Math.max(this.#room / BYTES_PER_MS, MIN_AGE_MS), MAX_AGE_MS)
  }

  /** The last measurement, with `free` less what uploads have written since. */
  get space(): Space | undefined {
    return this.#space && { ...this.#space, free: this.#space.free - BigInt(Math.ceil(this.#unmeasured)) }
  }

  /** The available bytes at the last measurement. */
  get last(): number {
    return this.#room
  }

  /** The stored bytes at the last measurement. */
  get used(): number {
    return this.#used
  }

  /** The room that IPFS would have if it were empty. Infinite if unknown. */
  get capacity(): number {
    return this.#room + this.#used
  }

  get isWriting(): boolean {
    return this.#writing > 0
  }

  /**
   * Counts a write if it fits, since uploads use up the room faster than it can be measured. Dispose of the result when
   * the write has ended.
   */
  take(bytes: number): Disposable | undefined {
    if (this.#deps.clock.monotonic() >= this.#freshUntil) this.#measuring ??= this.#measure()
    if (bytes > 0 && (this.#room <= 0 || (this.#hasDisk && this.#unmeasured + bytes > this.#room))) return undefined
    this.#unmeasured += bytes
    this.#writing += bytes
    return {
      [Symbol.dispose]: () => {
        this.#writing -= bytes
      },
    }
  }

  /** The free space and the reserve, for messages. */
  get text(): string {
    if (!Number.isFinite(this.#room)) return 'IPFS has no space left'
    const free = this.#room + this.#reserve - this.#unmeasured
    return `IPFS has ${formatBytes(free)} left, and keeps a reserve of ${formatBytes(this.#reserve)} (informer.disk.reserve_bytes)`
  }

  /** The available bytes, recently measured. Zero or negative if the peer is full, infinite if unknown. */
  async recent(options: AbortOptions): Promise<number> {
    return this.#deps.clock.monotonic() < this.#freshUntil ? this.#room : this.now(options)
  }

  /** Measures again. If IPFS is slow or fails, returns the last known value. */
  async now(options: AbortOptions): Promise<number> {
    this.#measuring ??= this.#measure()
    const measuring = this.#measuring
    await within(this.#deps.clock, WAIT_MS, options, () => measuring).catch(() => options.signal?.throwIfAborted())
    return this.#room
  }

  async #measure(): Promise<void> {
    const { clock, reserveBytes, logger } = this.#deps
    try {
      this.update(await within(clock, LIMIT_MS, {}, (options) => spaceOf(this.#deps, reserveBytes, options)))
    } catch (err) {
      this.#freshUntil = clock.monotonic() + WAIT_MS
      logger.debug('cannot measure the free space of IPFS', { err })
    }
    this.#measuring = undefined
  }
}
