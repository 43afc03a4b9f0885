import type { AbortOptions, Clock, IpfsConnector, Logger } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { measureSpace, type Space, type SpaceDeps } from './space.ts'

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
  ipfs: Pick<IpfsConnector, 'repoStat' | 'ownerOf'>
  reserveBytes: number | undefined
  clock: Clock
  logger: Logger
}

/** Tracks how many more bytes IPFS can store for pins: the free space minus the space that is kept in reserve. */
export class RoomGauge {
  readonly #deps: RoomGaugeDeps
  #room = Number.POSITIVE_INFINITY
  #freshUntil = Number.NEGATIVE_INFINITY
  #measuring: Promise<void> | undefined

  constructor(deps: RoomGaugeDeps) {
    this.#deps = deps
  }

  /** Records a free-space measurement, such as one made by the disk informer. */
  update({ free, freeOnDisk, reserve }: Space): void {
    const { ipfs, clock } = this.#deps
    // For an external IPFS daemon, use only the free disk space and ignore StorageMax. Kubo does not enforce that
    // setting, and many repositories far exceed it. An external daemon is recognized by its connector's `ownerOf`
    // method.
    const limit = ipfs.ownerOf === undefined ? free : freeOnDisk
    this.#room = limit === undefined ? Number.POSITIVE_INFINITY : Number(limit - reserve)
    this.#freshUntil = clock.monotonic() + Math.min(Math.max(this.#room / BYTES_PER_MS, MIN_AGE_MS), MAX_AGE_MS)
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
      this.update(await within(clock, LIMIT_MS, {}, (options) => measureSpace(this.#deps, reserveBytes, options)))
    } catch (err) {
      this.#freshUntil = clock.monotonic() + WAIT_MS
      logger.debug('cannot measure the free space of IPFS', { err })
    }
    this.#measuring = undefined
  }
}
