import {
  type AbortOptions,
  type BlockRef,
  type Clock,
  ClusterError,
  errorText,
  FEWER_COPIES,
  isClusterError,
  type PeerId,
  type Timer,
} from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { pause } from '@cluster/runtime'
import { formatBytes } from '@cluster/runtime/text'
import type { Garbage } from './garbage.ts'
import type { RoomGauge } from './room-gauge.ts'

/** How long a batch waits for room. Its sender drops a destination that holds up the others for 30 s. */
const WAIT_MS = 20_000
const POLL_MS = 250
/** An upload without a batch for this long counts as garbage, since a full peer's collection ends idle leases. */
const IDLE_MS = 90_000

export interface UploadRoomDeps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsPort, 'blockSizes'>
  readonly gauge: RoomGauge
  readonly garbage: Garbage
  /** Returns a suffix for out-of-space messages, with what else the operator should know to make room. */
  readonly note: () => string
  /** Whether there are several peers, and each stores everything by default. */
  readonly isEverywhere?: (() => boolean) | undefined
  readonly clock: Clock
}

export interface BatchRequest {
  readonly upload: string
  readonly blocks: readonly BlockRef[]
  /** What is left of the upload's `distinctSize` after this batch, or 0. */
  readonly restBytes: number
}

interface EndedLease {
  readonly upload: string
  readonly bytes: number
  readonly isRecovered?: boolean
  readonly roots?: unknown
}

/** The room that one upload has taken. */
interface Usage {
  /** The size of the batches that have been admitted. */
  bytes: number
  isRecovered?: true
  idle?: Timer
}

export const sizeOf = (blocks: readonly BlockRef[]): number => blocks.reduce((sum, { size }) => sum + size, 0)

/**
 * Shares this peer's room among uploads, batch by batch. When it runs out, the largest upload fails, and the others
 * wait for the collection of its blocks (docs/internals/capacity.md#uploads-and-downloads).
 */
export class UploadRoom {
  readonly #deps: UploadRoomDeps
  readonly #usages = new Map<string, Usage>()
  /** When an upload last gave up its room. The others then wait anew, since its blocks have yet to be collected. */
  #overflowedAt = Number.NEGATIVE_INFINITY

  constructor(deps: UploadRoomDeps) {
    this.#deps = deps
  }

  /**
   * Runs the `write` of a batch once there is room for it. `write` calls `postpone` with the blocks that it leaves to a
   * later write. Throws PEER_FULL, upon which the lease must end.
   */
  async admit<T>(
    batch: BatchRequest,
    options: AbortOptions,
    write: (postpone: (blocks: readonly BlockRef[]) => void) => Promise<T>,
  ): Promise<T> {
    const usage = this.#usageOf(batch.upload)
    await this.#assertPossible(batch, usage, options)
    using _room = await this.#take(batch, usage, options)
    const before = usage.bytes
    usage.bytes += sizeOf(batch.blocks)
    try {
      return await write((blocks) => {
        usage.bytes -= sizeOf(blocks)
      })
    } catch (cause) {
      if (!isClusterError(cause, 'IPFS_NO_SPACE')) throw cause
      throw this.#refuse(usage, partOf(before, sizeOf(batch.blocks)), errorText(cause), cause)
    }
  }

  /** Call this for a lease from before this start, whose blocks become garbage like those of any idle upload. */
  recovered(upload: string): void {
    this.#usageOf(upload).isRecovered = true
  }

  /** Call this when the lease of an upload ends, which may be long after its last batch. It has `roots` if it succeeded. */
  end({ upload, bytes, isRecovered, roots }: EndedLease): void {
    const { garbage } = this.#deps
    const usage = this.#usages.get(upload)
    usage?.idle?.cancel()
    this.#usages.delete(upload)
    if (bytes === 0 && !usage?.bytes && !isRecovered) return
    if (roots === undefined) garbage.abandoned()
    else garbage.mayExist()
  }

  stop(): void {
    for (const { idle } of this.#usages.values()) idle?.cancel()
    this.#usages.clear()
  }

  #usageOf(upload: string): Usage {
    const usage = this.#usages.getOrInsert(upload, { bytes: 0 })
    usage.idle?.cancel()
    usage.idle = this.#deps.clock.schedule(IDLE_MS, () => this.end({ upload, ...usage }))
    return usage
  }

  /**
   * Refuses an upload by its distinct size. Any stored block may turn out to be one of its own, which needs no room,
   * so the upload has to exceed the room and the stored bytes together.
   */
  async #assertPossible({ blocks, restBytes }: BatchRequest, usage: Usage, options: AbortOptions): Promise<void> {
    const { gauge } = this.#deps
    const size = sizeOf(blocks) + restBytes
    if (restBytes === 0 || size <= gauge.capacity) return
    await gauge.now(options)
    if (size <= gauge.capacity) return
    throw this.#refuse(usage, `this upload of at least ${formatBytes(size)}`, gauge.text)
  }

  async #take({ upload, blocks }: BatchRequest, usage: Usage, options: AbortOptions): Promise<Disposable> {
    const { ipfs, gauge, garbage, clock } = this.#deps
    const ample = gauge.take(sizeOf(blocks))
    if (ample !== undefined) return ample
    const cids = blocks.map(({ cid }) => cid)
    for (const since = clock.monotonic(); ; await pause(clock, POLL_MS, options.signal)) {
      // Read before the measurement, which does not show the work of a collection or write that ends meanwhile.
      const wasChanging = garbage.isBeingFreed || gauge.isWriting
      const sizes = await ipfs.blockSizes(cids, options)
      const needs = sizeOf(blocks.filter((_, i) => sizes[i] === undefined))
      await gauge.now(options)
      const room = gauge.take(needs)
      if (room !== undefined) return room
      garbage.roomNeeded()
      const isLargest = this.#usages.values().every(({ bytes }) => bytes <= usage.bytes)
      const mayGetRoom = wasChanging || garbage.isBeingFreed || !isLargest
      const until = Math.max(since, this.#overflowedAt) + WAIT_MS
      if (!mayGetRoom || !this.#usages.has(upload) || clock.monotonic() >= until)
        throw this.#refuse(usage, partOf(usage.bytes, needs), gauge.text)
    }
  }

  #refuse({ bytes }: Usage, what: string, reason: string, cause?: unknown): ClusterError {
    const { self, garbage, note, isEverywhere, clock } = this.#deps
    const retry = garbage.isBeingFreed ? 'retry after the pending garbage collection, ' : ''
    if (bytes > 0) {
      this.#overflowedAt = clock.monotonic()
      garbage.overflowed()
    }
    const fix = isEverywhere?.()
      ? `free space, or raise the storage limit. By default ${FEWER_COPIES}`
      : 'free space, raise the storage limit, or add a peer'
    const why = `peer ${self} has no space for ${what}: ${reason}${note()}. Fix: ${retry}${fix}`
    return new ClusterError('PEER_FULL', { why }, { cause })
  }
}

const partOf = (taken: number, needs: number): string =>
  `${formatBytes(needs)} of this upload${taken > 0 ? `, after taking ${formatBytes(taken)} of it` : ''}`
