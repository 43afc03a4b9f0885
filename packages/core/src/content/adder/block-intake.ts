import {
  type AbortOptions,
  type Block,
  type BlockPutOptions,
  type CidText,
  type Clock,
  ClusterError,
  type IpfsConnector,
} from '@cluster/interface'
import { Deadline, pause, within } from '@cluster/runtime'
import { putVerified } from './corrupt-blocks.ts'

/** How long garbage collection waits for running adds. New adds are blocked meanwhile. */
const WAIT_MS = 60_000
/**
 * How long to wait for an add's pin to be committed after the blocks have been stored on this peer. The commit can be
 * late because the uploading peer may still be waiting for other destination peers or for a leader. After this timeout,
 * the add counts as failed.
 */
const PIN_TIMEOUT_MS = 60_000

export interface IntakeOptions {
  readonly isRestart?: boolean
  /**
   * A callback for the temporary pins that protect an add's blocks from garbage collection. It is passed to `blockPut`.
   */
  readonly onHold?: BlockPutOptions['onHold']
  /**
   * Whether this peer is leaving the cluster or has left. Such a peer rejects new blocks, because it could end up with
   * the only copy of them.
   */
  readonly isLeaving?: () => boolean
}

/**
 * Receives the blocks of uploads (adds) and stores them in IPFS. Until these blocks are pinned, garbage collection
 * could delete them. Adds and garbage collection therefore never run at the same time (docs/internals/content.md).
 */
export class BlockIntake {
  readonly #ipfs: IpfsConnector
  readonly #clock: Clock
  /**
   * The number of adds running on this peer, plus the number of block streams that it is receiving from other peers.
   */
  #open = 0
  /** How many of those are adds on this peer. */
  #adds = 0
  /**
   * For each block stream received from another peer, oldest first: the CID of its last block, and the time it ended.
   * The last block is the root, so once that CID is pinned, all blocks of the stream are safe.
   */
  readonly #received = new Map<CidText, number>()
  /**
   * After a restart, garbage collection is delayed until this time. An add may have stored blocks here just before the
   * restart, and the pin for those blocks may not be committed yet.
   */
  readonly #restartGraceUntil: number
  readonly #onHold: BlockPutOptions['onHold']
  readonly #isLeaving: () => boolean
  #onIdle: (() => void) | undefined
  /** Set while a garbage collection is blocking new adds. Resolves when that garbage collection has ended. */
  #closed: Promise<void> | undefined

  constructor(
    ipfs: IpfsConnector,
    clock: Clock,
    { isRestart = false, onHold, isLeaving = () => false }: IntakeOptions = {},
  ) {
    this.#isLeaving = isLeaving
    this.#onHold = onHold
    this.#ipfs = ipfs
    this.#clock = clock
    this.#restartGraceUntil = isRestart ? clock.monotonic() + PIN_TIMEOUT_MS : Number.NEGATIVE_INFINITY
  }

  /**
   * Waits until no garbage collection is running, and then prevents garbage collection from starting. Returns a
   * function that allows it again. Call that function when the add's pin is committed or the add has failed.
   */
  async hold(options: AbortOptions): Promise<() => void> {
    while (this.#closed !== undefined) await this.#reopened(this.#closed, options)
    this.#open++
    this.#adds++
    return () => {
      this.#adds--
      this.#end()
    }
  }

  /** Stores the blocks of an add in IPFS. The add must first have blocked garbage collection by calling `hold`. */
  async put(blocks: AsyncIterable<Block>, options: AbortOptions = {}): Promise<void> {
    this.assertStaying()
    return putVerified(this.#ipfs, blocks, { ...options, ...(this.#onHold && { onHold: this.#onHold }) })
  }

  /** Stores blocks that a lease protects, so that they need no other temporary pin. Call this within `during`. */
  putLeased(blocks: AsyncIterable<Block>, options: Omit<BlockPutOptions, 'onHold'>): Promise<void> {
    return this.#ipfs.blockPut(blocks, options)
  }

  /** Does some work for an add, which may be another peer's, while no garbage collection runs. */
  async during<T>(work: () => Promise<T>, options: AbortOptions): Promise<T> {
    // A collection that still waits for an add on this peer lets streams in. That add may in turn be waiting for a
    // collection on the sender, which would deadlock both.
    while (this.#closed !== undefined && this.#adds === 0) await this.#reopened(this.#closed, options)
    this.#open++
    try {
      return await work()
    } finally {
      this.#end()
    }
  }

  /** Stores the blocks of another peer's add, after waiting for any running garbage collection. */
  receive(blocks: AsyncIterable<Block>, options: AbortOptions = {}): Promise<void> {
    let last: CidText | undefined
    async function* trackLast() {
      for await (const block of blocks) {
        last = block.cid
        yield block
      }
    }
    return this.during(async () => {
      await this.put(trackLast(), options)
      if (last !== undefined) this.#note(last)
    }, options)
  }

  /**
   * Prepares for garbage collection. Resolves once no add depends on unpinned blocks, and throws GC_MUST_WAIT if an add
   * takes too long. New adds have to wait until the returned function is called. `untilPinned` must resolve when a CID
   * is allocated to this peer. Set `isAlone` if the cluster has no other peer that could be running an add.
   */
  async close(
    untilPinned: (cid: CidText, options: { signal: AbortSignal }) => Promise<void>,
    { isAlone, ...options }: { isAlone: boolean } & AbortOptions,
  ): Promise<() => void> {
    while (this.#closed !== undefined) await this.#reopened(this.#closed, options)
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#closed = promise
    const reopen = () => {
      this.#closed = undefined
      resolve()
    }
    try {
      await this.#idle(options)
      const graceMs = isAlone ? 0 : this.#restartGraceUntil - this.#clock.monotonic()
      if (graceMs > 0) await pause(this.#clock, graceMs, options.signal)
      for (const [cid, endedAt] of this.#received) {
        const leftMs = endedAt + PIN_TIMEOUT_MS - this.#clock.monotonic()
        if (leftMs > 0) {
          using limit = new Deadline(this.#clock, leftMs, options)
          // If the pin is not committed before the deadline, treat the add as failed and let garbage collection
          // proceed.
          await untilPinned(cid, limit).catch((err: unknown) => {
            if (!limit.hasPassed) throw err
          })
        }
        this.#received.delete(cid)
      }
      return reopen
    } catch (err) {
      reopen()
      throw err
    }
  }

  /** Call this before an add stores its first block here. One that has begun may go on. */
  assertStaying(): void {
    if (this.#isLeaving())
      throw new ClusterError('BAD_REQUEST', { why: 'the peer is leaving the cluster and accepts no new content' })
  }

  #note(cid: CidText): void {
    const now = this.#clock.monotonic()
    this.#received.delete(cid)
    this.#received.set(cid, now)
    for (const [old, endedAt] of this.#received) {
      if (endedAt + PIN_TIMEOUT_MS > now) break
      this.#received.delete(old)
    }
  }

  #end(): void {
    this.#open--
    if (this.#open === 0) this.#onIdle?.()
  }

  /**
   * Waits until the current garbage collection has ended. The caller must then check `#closed` again, since another
   * garbage collection may have started.
   */
  async #reopened(closed: Promise<void>, { signal }: AbortOptions): Promise<void> {
    signal?.throwIfAborted()
    const aborted = Promise.withResolvers<never>()
    const leave = () => aborted.reject(signal?.reason)
    signal?.addEventListener('abort', leave, { once: true })
    try {
      await Promise.race([closed, aborted.promise])
    } finally {
      signal?.removeEventListener('abort', leave)
    }
  }

  async #idle(options: AbortOptions): Promise<void> {
    if (this.#open === 0) return
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve
    })
    try {
      await within(this.#clock, WAIT_MS, options, () => idle)
    } catch (err) {
      options.signal?.throwIfAborted()
      throw new ClusterError('GC_MUST_WAIT', { why: 'files are being added on this peer' }, { cause: err })
    }
  }
}
