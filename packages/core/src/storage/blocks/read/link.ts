import { type Clock, ClusterError } from '@cluster/interface'
import { Deadline, timedOutAfter, unlessAborted } from '@cluster/runtime'
import { type Demand, Priority } from '@cluster/runtime/read-budget'

const WAITING_MAX = 8_192
/** A reply that takes longer shrinks the window: blocks then queue in the network, where no other can overtake them. */
const LATENCY_TARGET_MS = 500

/** The range of the bytes that are expected from one source at a time. */
export interface Window {
  readonly min: number
  readonly max: number
}

interface Request {
  /** The expected size of the block. */
  readonly bytes: number
  readonly timeoutMs: number
  readonly demand: Demand
  readonly signal: AbortSignal | undefined
}

const priorityOf = ({ demand }: Request): number => demand.priority ?? Priority.needed

/**
 * The reads from one source of blocks. They start by priority, as far as the window has room. A timeout measures the
 * silence of the source, never the time that a read spends behind others.
 */
export class Link {
  readonly #clock: Clock
  readonly #range: Window
  readonly #waiting = new Map<Request, PromiseWithResolvers<void>>()
  /** Oldest first. */
  readonly #running = new Set<Deadline>()
  #window: number
  #bytes = 0
  #repliedAt = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, range: Window) {
    this.#clock = clock
    this.#range = range
    this.#window = Math.max(range.min, range.max / 2)
  }

  /** The time since the last reply. */
  get silentMs(): number {
    return this.#clock.monotonic() - this.#repliedAt
  }

  /** Throws BUSY if too many reads wait. */
  async run<T>(request: Request, read: (options: { signal: AbortSignal }) => Promise<T>): Promise<T> {
    const { bytes, timeoutMs, signal } = request
    signal?.throwIfAborted()
    if (this.#waiting.size === 0 && this.#fits(request)) this.#bytes += bytes
    else await this.#wait(request)
    const startedAt = this.#clock.monotonic()
    using deadline = new Deadline(this.#clock, timeoutMs, { signal, expired: () => timedOutAfter(timeoutMs) })
    this.#running.add(deadline)
    try {
      const data = await unlessAborted(read({ signal: deadline.signal }), deadline.signal)
      this.#replied(deadline, startedAt, data instanceof Uint8Array ? data.length : 0)
      return data
    } finally {
      if (deadline.hasPassed && this.silentMs >= timeoutMs) this.#failWaiting(timeoutMs)
      this.#running.delete(deadline)
      this.#bytes -= bytes
      this.#admit()
    }
  }

  #fits({ bytes }: Request): boolean {
    return this.#bytes === 0 || this.#bytes + bytes <= this.#window
  }

  async #wait(request: Request): Promise<void> {
    if (this.#waiting.size >= WAITING_MAX) throw new ClusterError('BUSY', { queue: 'block read', limit: WAITING_MAX })
    const turn = Promise.withResolvers<void>()
    const onAbort = () => this.#fail(request, request.signal?.reason)
    this.#waiting.set(request, turn)
    request.signal?.addEventListener('abort', onAbort)
    await turn.promise.finally(() => request.signal?.removeEventListener('abort', onAbort))
  }

  #replied(own: Deadline, startedAt: number, bytes: number): void {
    const { min, max } = this.#range
    this.#repliedAt = this.#clock.monotonic()
    const change = this.#repliedAt - startedAt > LATENCY_TARGET_MS ? -bytes : bytes
    this.#window = Math.min(max, Math.max(min, this.#window + change))
    // The later reads have waited behind this one. The earlier ones have not, so a read that hangs still times out.
    let isLater = false
    for (const deadline of this.#running) {
      if (isLater) deadline.restart()
      isLater ||= deadline === own
    }
  }

  /** A silent source would otherwise make each window of reads wait for a timeout of its own. */
  #failWaiting(silentMs: number): void {
    const err = timedOutAfter(silentMs)
    for (const request of this.#waiting.keys()) if (request.timeoutMs <= silentMs) this.#fail(request, err)
  }

  #fail(request: Request, reason: unknown): void {
    this.#waiting.get(request)?.reject(reason)
    this.#waiting.delete(request)
  }

  /** Reads that start together share a request, so all but those of small responses wait until half of the window is free. */
  #admit(): void {
    const isRunDue = this.#bytes <= this.#window / 2
    while (this.#waiting.size > 0) {
      const next = this.#waiting.keys().reduce((best, one) => (priorityOf(one) < priorityOf(best) ? one : best))
      if (!this.#fits(next) || !(isRunDue || priorityOf(next) === Priority.small)) return
      this.#bytes += next.bytes
      this.#waiting.get(next)?.resolve()
      this.#waiting.delete(next)
    }
  }
}
