import { type BlockRun, type Clock, ClusterError } from '@cluster/interface'
import { Deadline, timedOutAfter, unlessAborted } from '@cluster/runtime'
import { type Demand, Priority } from '@cluster/runtime/read-budget'

const WAITING_MAX = 8_192
/** A reply that takes longer shrinks the window: blocks then queue in the network, where no other can overtake them. */
const LATENCY_TARGET_MS = 500
/** The least that a read counts as, so that small ones take only some of the RPC's 256 slots. */
const CALL_BYTES_MIN = 128 << 10
/** A run gets this share of the window, so that several are in flight, but at least the size of a default chunk. */
const CALL_SHARE = 1 / 4
const CHUNK_BYTES = 256 << 10
/** However slow a source has been, another is asked too after this much silence. */
const PATIENCE_MAX_MS = 5_000
/** A source that answers other reads is busy rather than stuck, and gets this long. Hedging would add to the load. */
const BUSY_PATIENCE_MS = 2_000

/** The range of the bytes that one source may have in flight. */
export interface Window {
  readonly min: number
  readonly max: number
}

export interface Request {
  /** The size of the run that the caller has room for, or 0 for a single block. */
  readonly bytesMax: number
  /** Set when the read leaves the queue, in monotonic milliseconds. */
  startedAt?: number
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
  readonly #waiting = new Map<Request, PromiseWithResolvers<number>>()
  /** Oldest first. */
  readonly #running = new Set<Deadline>()
  #window: number
  #bytes = 0
  #repliedAt = Number.NEGATIVE_INFINITY
  /** How long the last reply took. */
  #latencyMs = 0
  /** The same for each byte that was in flight when that read started. */
  #msPerByte = 0

  constructor(clock: Clock, range: Window) {
    this.#clock = clock
    this.#range = range
    this.#window = Math.max(range.min, range.max / 2)
  }

  /** The time since the last reply. */
  get silentMs(): number {
    return this.#clock.monotonic() - this.#repliedAt
  }

  /** About how long a chunk would take now, behind the earlier reads. An unknown source counts as fast, and so is tried. */
  get expectedMs(): number {
    return (this.#bytes + (this.#waiting.size + 1) * CHUNK_BYTES) * Math.max(this.#msPerByte, 1 / this.#range.max)
  }

  /** Whether to ask another source too, for a read that its caller waits for. It gets at least `minMs`, and longer on a link that is known to be slow. */
  isOverdue(request: Request, minMs: number): boolean {
    const { startedAt } = request
    if (priorityOf(request) === Priority.ahead) return false
    const patienceMs = Math.min(Math.max(minMs, 2 * this.#latencyMs), PATIENCE_MAX_MS)
    const runningMs = startedAt === undefined ? undefined : this.#clock.monotonic() - startedAt
    const silentMs = Math.min(this.silentMs, runningMs ?? Number.POSITIVE_INFINITY)
    return silentMs >= patienceMs || (runningMs ?? 0) >= Math.max(BUSY_PATIENCE_MS, 2 * patienceMs)
  }

  /** `read` is told how many bytes of the window it has. Throws BUSY if too many reads wait. */
  async run<T extends BlockRun | string>(
    request: Request,
    read: (options: { signal: AbortSignal; bytesMax: number }) => Promise<T>,
  ): Promise<T> {
    const { timeoutMs, signal } = request
    signal?.throwIfAborted()
    const bytes = this.#waiting.size === 0 && this.#fits(request) ? this.#take(request) : await this.#wait(request)
    const startedAt = this.#clock.monotonic()
    const inFlight = this.#bytes
    request.startedAt = startedAt
    using deadline = new Deadline(this.#clock, timeoutMs, { signal, expired: () => timedOutAfter(timeoutMs) })
    this.#running.add(deadline)
    try {
      const run = await unlessAborted(read({ signal: deadline.signal, bytesMax: bytes }), deadline.signal)
      const size = typeof run === 'string' ? 0 : run.reduce((sum, data) => sum + (data?.length ?? 0), 0)
      // Whole blocks may fill only half of the limit. A read that has returned less says little about the link.
      this.#replied(deadline, startedAt, Math.min(bytes, Math.max(2 * size, CALL_BYTES_MIN)))
      this.#msPerByte = this.#latencyMs / inFlight
      return run
    } finally {
      if (deadline.hasPassed) this.#window = this.#range.min
      if (deadline.hasPassed && this.silentMs >= timeoutMs) this.#failWaiting(timeoutMs)
      this.#running.delete(deadline)
      this.#bytes -= bytes
      this.#admit()
    }
  }

  #bytesOf({ bytesMax }: Request): number {
    const share = Math.max(Math.floor(this.#window * CALL_SHARE), CHUNK_BYTES)
    return Math.max(CALL_BYTES_MIN, Math.min(bytesMax, share))
  }

  #fits(request: Request): boolean {
    return this.#bytes === 0 || this.#bytes + this.#bytesOf(request) <= this.#window
  }

  #take(request: Request): number {
    const bytes = this.#bytesOf(request)
    this.#bytes += bytes
    return bytes
  }

  async #wait(request: Request): Promise<number> {
    if (this.#waiting.size >= WAITING_MAX) throw new ClusterError('BUSY', { queue: 'block read', limit: WAITING_MAX })
    const turn = Promise.withResolvers<number>()
    const onAbort = () => this.#fail(request, request.signal?.reason)
    this.#waiting.set(request, turn)
    request.signal?.addEventListener('abort', onAbort)
    return await turn.promise.finally(() => request.signal?.removeEventListener('abort', onAbort))
  }

  #replied(own: Deadline, startedAt: number, bytes: number): void {
    const { min, max } = this.#range
    this.#repliedAt = this.#clock.monotonic()
    this.#latencyMs = this.#repliedAt - startedAt
    const change = this.#latencyMs > LATENCY_TARGET_MS ? -bytes : bytes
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

  #admit(): void {
    while (this.#waiting.size > 0) {
      const next = this.#waiting.keys().reduce((best, one) => (priorityOf(one) < priorityOf(best) ? one : best))
      if (!this.#fits(next)) return
      this.#waiting.get(next)?.resolve(this.#take(next))
      this.#waiting.delete(next)
    }
  }
}
