import type { AbortOptions, Clock, Logger } from '@cluster/interface'
import { Deadline, unlessAborted } from '@cluster/runtime'
import type { ReadResult } from '../rpc/replica-read.ts'

const CONCURRENCY = 8
/** Further reads are refused, and so begin with a later poll. */
const QUEUED_MAX = 256
const REMEMBERED_MAX = 10_000
/** How long the poll that starts a read waits for it. Most reads are done sooner. */
export const WAIT_MS = 1_000
/**
 * The longest time between two polls: a tracker retries a handover at least every ten minutes. A read that nobody has
 * asked about for this long is given up, and no result is remembered for longer.
 */
export const POLL_MAX_MS = 15 * 60_000

type Read = (options: { signal: AbortSignal }) => Promise<ReadResult>

/** A `memoryMs` for results that are used once. One that came too late for its poll must last until the next one. */
export const untilNextPoll = (tookMs: number): number => (tookMs >= WAIT_MS ? POLL_MAX_MS : 0)

export interface BackgroundReadsDeps {
  /** For how long to remember a successful read that took `tookMs`. */
  readonly memoryMs: (tookMs: number) => number
  readonly clock: Clock
  readonly logger: Logger
}

/** Runs reads that may take hours. They outlive the requests that poll them, and all requests share them. */
export class BackgroundReads {
  readonly #deps: BackgroundReadsDeps
  /** The queued and running reads, each with the time at which it is given up. */
  readonly #open = new Map<string, { readonly unwanted: Deadline; readonly control: AbortController }>()
  readonly #queue: (() => void)[] = []
  /** When each successful read is forgotten, in monotonic milliseconds. */
  readonly #intactUntil = new Map<string, number>()
  #running = 0
  #isStopped = false

  constructor(deps: BackgroundReadsDeps) {
    this.#deps = deps
  }

  stop(): void {
    this.#isStopped = true
    for (const { control } of this.#open.values()) control.abort()
  }

  async poll(key: string, read: Read, { signal }: AbortOptions): Promise<ReadResult> {
    const { clock } = this.#deps
    if (this.#isStopped) return 'unknown'
    if ((this.#intactUntil.get(key) ?? 0) > clock.monotonic()) return 'intact'
    this.#intactUntil.delete(key)
    this.#open.get(key)?.unwanted.restart()
    if (this.#open.has(key) || this.#queue.length >= QUEUED_MAX) return 'reading'
    using wait = new Deadline(clock, WAIT_MS, { signal })
    return await unlessAborted(this.#run(key, read), wait.signal).catch((): ReadResult => {
      signal?.throwIfAborted()
      return 'reading'
    })
  }

  /** Never rejects. */
  async #run(key: string, read: Read): Promise<ReadResult> {
    const { clock, logger } = this.#deps
    const queuedAt = clock.monotonic()
    const control = new AbortController()
    using unwanted = new Deadline(clock, POLL_MAX_MS, { signal: control.signal })
    this.#open.set(key, { unwanted, control })
    if (this.#running < CONCURRENCY) this.#running++
    else await new Promise<void>((resolve) => this.#queue.push(resolve))
    try {
      unwanted.signal.throwIfAborted()
      const result = await read({ signal: unwanted.signal })
      if (result === 'intact') this.#remember(key, clock.monotonic() - queuedAt)
      return result
    } catch (err) {
      if (!unwanted.signal.aborted)
        logger.warn('cannot read a replica, so other peers keep theirs', { replica: key, err })
      return 'unknown'
    } finally {
      this.#open.delete(key)
      const next = this.#queue.shift()
      if (next === undefined) this.#running--
      else next()
    }
  }

  #remember(key: string, tookMs: number): void {
    const { clock, memoryMs } = this.#deps
    const forMs = Math.min(POLL_MAX_MS, memoryMs(tookMs))
    if (forMs <= 0) return
    const now = clock.monotonic()
    if (this.#intactUntil.size >= REMEMBERED_MAX)
      for (const [other, until] of this.#intactUntil)
        if (until <= now || this.#intactUntil.size > REMEMBERED_MAX / 2) this.#intactUntil.delete(other)
    this.#intactUntil.set(key, now + forMs)
  }
}
