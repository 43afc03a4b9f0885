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

/** Milliseconds that garbage collection waits for adds. New adds have to wait meanwhile. */
const WAIT_MS = 60_000
/**
 * When the blocks of an add are stored here, the peer that adds writes the pin. It may have to wait for its other
 * destinations, and for a leader. After so many milliseconds the add has failed.
 */
const PIN_FOLLOWS_MS = 60_000

export interface IntakeOptions {
  readonly isRestart?: boolean
  /** That of the connector, for all blocks of adds. */
  readonly onHold?: BlockPutOptions['onHold']
  /** A peer that is leaving or has left stores no new content, which could be the only copy. */
  readonly isLeaving?: () => boolean
}

/**
 * Takes the blocks of adds, and stores them in IPFS. Until they are pinned, garbage collection could delete them. So it
 * waits for adds, and adds wait for it (docs/content.md).
 */
export class BlockIntake {
  readonly #ipfs: IpfsConnector
  readonly #clock: Clock
  /** The number of adds of this peer that run, and of streams of blocks from other peers. */
  #open = 0
  /**
   * The last block of each stream from another peer, and when the stream ended, the oldest first. When that block is
   * pinned, all of the stream is.
   */
  readonly #received = new Map<CidText, number>()
  /** Blocks may have come before this peer was restarted. Until this time their pin may still follow. */
  readonly #forgotUntil: number
  readonly #onHold: BlockPutOptions['onHold']
  readonly #isLeaving: () => boolean
  #onIdle: (() => void) | undefined
  /** Resolves when the garbage collection has ended. */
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
    this.#forgotUntil = isRestart ? clock.monotonic() + PIN_FOLLOWS_MS : Number.NEGATIVE_INFINITY
  }

  /**
   * Begins an add of this peer, when no garbage collection runs. From then on garbage collection waits, until the
   * returned function is called. Call it when the pin is committed, or the add has failed.
   */
  async hold(options: AbortOptions): Promise<() => void> {
    while (this.#closed !== undefined) await this.#reopened(this.#closed, options)
    this.#open++
    return () => this.#end()
  }

  /** Stores blocks of an add that has called `hold`. */
  async put(blocks: AsyncIterable<Block>, options: AbortOptions = {}): Promise<void> {
    if (this.#isLeaving())
      throw new ClusterError('BAD_REQUEST', { why: 'the peer is leaving the cluster, and stores no new content' })
    return this.#ipfs.blockPut(blocks, { ...options, ...(this.#onHold && { onHold: this.#onHold }) })
  }

  /** Stores blocks of an add of another peer, when no garbage collection runs. */
  async receive(blocks: AsyncIterable<Block>, options: AbortOptions = {}): Promise<void> {
    const end = await this.hold(options)
    let last: CidText | undefined
    async function* noted() {
      for await (const block of blocks) {
        last = block.cid
        yield block
      }
    }
    try {
      await this.put(noted(), options)
      if (last !== undefined) this.#note(last)
    } finally {
      end()
    }
  }

  /**
   * For garbage collection: resolves when no add needs blocks that are not pinned. No add begins until the returned
   * function is called. Throws GC_MUST_WAIT if an add takes too long. `untilPinned` resolves when the pinset wants a
   * CID here. `isAlone` means that there is no other peer that could add.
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
      const forgottenMs = isAlone ? 0 : this.#forgotUntil - this.#clock.monotonic()
      if (forgottenMs > 0) await pause(this.#clock, forgottenMs, options.signal)
      for (const [cid, endedAt] of this.#received) {
        const leftMs = endedAt + PIN_FOLLOWS_MS - this.#clock.monotonic()
        if (leftMs > 0) {
          using limit = new Deadline(this.#clock, leftMs, options)
          // If the pin does not come in time, its add has failed.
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

  #note(cid: CidText): void {
    const now = this.#clock.monotonic()
    this.#received.delete(cid)
    this.#received.set(cid, now)
    for (const [old, endedAt] of this.#received) {
      if (endedAt + PIN_FOLLOWS_MS > now) break
      this.#received.delete(old)
    }
  }

  #end(): void {
    this.#open--
    if (this.#open === 0) this.#onIdle?.()
  }

  /** The caller has to check again after this, since another garbage collection may have begun. */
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
