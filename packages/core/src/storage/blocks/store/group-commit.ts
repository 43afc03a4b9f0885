import { type AbortOptions, type Clock, isClusterError } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'

/** A group with this many batches or bytes is written without waiting. */
const GROUP_MAX = 64
const GROUP_BYTES = 2 * 1024 * 1024
/** A group waits at most this long for the write before it. */
const WAIT_MS = 1_000
/**
 * While uploads overlap, the next group gathers for the duration of the last write times its batches, up to this limit.
 * The uploads of a group go on together, so they also share their messages, commits and pins.
 */
const GATHER_MS = 50

type Write<T> = (batches: readonly T[], options: AbortOptions) => Promise<void>

interface Group<T> {
  /** The batches whose callers are still waiting. */
  readonly batches: Set<T>
  bytes: number
  /** Resolves to false if each batch has to be written on its own. */
  readonly isStored: PromiseWithResolvers<boolean>
  /** Aborted when all callers have left. */
  readonly abandoned: AbortController
}

/**
 * Group commit for small uploads. The node of a lease costs Kubo eight synced writes, more than the upload itself. So the
 * batches that arrive during one write share the next one, and its node. One that finds no write running goes at once.
 */
export class GroupCommit<T extends { readonly bytes: number }> {
  readonly #write: Write<T>
  readonly #clock: Clock
  /** The group that was sent last, until it has ended and the next has gathered, or it has taken `WAIT_MS`. */
  #running: Group<T> | undefined
  #next: Group<T> | undefined

  constructor(write: Write<T>, clock: Clock) {
    this.#write = write
    this.#clock = clock
  }

  /** Neither an error nor the cancellation of one batch fails another. */
  async write(batch: T, options: AbortOptions): Promise<void> {
    options.signal?.throwIfAborted()
    this.#next ??= { batches: new Set(), bytes: 0, isStored: Promise.withResolvers(), abandoned: new AbortController() }
    const group = this.#next
    group.batches.add(batch)
    group.bytes += batch.bytes
    if (this.#running === undefined || group.batches.size >= GROUP_MAX || group.bytes >= GROUP_BYTES) this.#sendNext()
    try {
      if (await unlessAborted(group.isStored.promise, options.signal)) return
    } catch (err) {
      group.batches.delete(batch)
      if (group.batches.size === 0) this.#abandon(group)
      throw err
    }
    await this.#write([batch], options)
  }

  #abandon(group: Group<T>): void {
    if (this.#next === group) this.#next = undefined
    group.abandoned.abort()
  }

  #sendNext(): void {
    const group = this.#next
    this.#running = group
    this.#next = undefined
    if (group === undefined) return
    const giveWay = () => {
      timer.cancel()
      if (this.#running === group) this.#sendNext()
    }
    const timer = this.#clock.schedule(WAIT_MS, giveWay)
    const startedAt = this.#clock.monotonic()
    const gather = () => {
      const isBusy = group.batches.size > 1 || this.#next !== undefined
      const ms = isBusy ? Math.min(group.batches.size * (this.#clock.monotonic() - startedAt), GATHER_MS) : 0
      if (ms < 1) giveWay()
      else this.#clock.schedule(ms, giveWay, { ref: true })
    }
    const { resolve, reject } = group.isStored
    this.#send(group).finally(gather).then(resolve, reject)
  }

  async #send({ batches, abandoned }: Group<T>): Promise<boolean> {
    const isShared = batches.size > 1
    try {
      await this.#write([...batches], { signal: abandoned.signal })
      return true
    } catch (err) {
      // IPFS stops at the first block that it rejects, and only its message says which one that was.
      if (isShared && !isClusterError(err, 'IPFS_UNREACHABLE')) return false
      throw err
    }
  }
}
