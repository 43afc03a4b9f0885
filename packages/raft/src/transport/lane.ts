import type { Clock, Timer } from '@cluster/interface'
import { written } from '@cluster/msgpack'
import { FrameWriter, StreamReader } from '@cluster/msgpack/stream'
import { asError, withinOrAbort } from '@cluster/runtime'
import type { Stream } from '@libp2p/interface'
import type { Request, Response } from '../core/types.ts'
import { errorCodec, responseReader, writeRequest } from './messages.ts'

export interface LaneOptions {
  readonly clock: Clock
  readonly open: (signal: AbortSignal) => Promise<Stream>
  readonly onResponse: (response: Response) => void
  readonly onUnreachable: (request: Request, why: Error) => void
  readonly limits: LaneLimits
}

export interface LaneLimits {
  /** Maximum number of requests that are queued or in flight. */
  readonly requestsMax: number
  /** Maximum queued bytes. A single message of any size is always accepted. */
  readonly bytesMax: number
  /** Timeout for opening the stream, and for each response. */
  readonly timeoutMs: number
  /** The initial and maximum delay before retrying to open the stream. The delay doubles after each failure. */
  readonly backoffMs: readonly [first: number, last: number]
  readonly idleMs: number
  readonly maxMessageBytes: number
}

interface Pending {
  readonly request: Request
  readonly frame: Uint8Array
  sentAt: number
}

interface Open {
  readonly stream: Stream
  readonly writer: FrameWriter
}

/**
 * A persistent stream to one peer. Requests are pipelined, and responses are matched to them in order. A request that
 * will get no response is reported to `onUnreachable`.
 */
export class Lane {
  readonly #options: LaneOptions
  #open: Open | undefined
  #connecting: AbortController | undefined
  #waiting: Pending[] = []
  #waitingBytes = 0
  #inflight: Pending[] = []
  #flushing = false
  #backoffMs = 0
  #retryAt = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #timerDue = 0
  #usedAt = 0
  #closed = false

  constructor(options: LaneOptions) {
    this.#options = options
  }

  send(request: Request): void {
    const { clock } = this.#options
    const frame = written((writer) => writeRequest(writer, request))
    const rejection = this.#rejection(frame.length)
    if (rejection !== undefined) {
      this.#refuse(request, new Error(rejection))
      return
    }
    this.#waiting.push({ request, frame, sentAt: clock.monotonic() })
    this.#waitingBytes += frame.length
    if (this.#open !== undefined) this.#flush(this.#open)
    else if (this.#connecting === undefined) void this.#connect()
  }

  /** The reason why a request of `size` bytes cannot be queued now, if any. */
  #rejection(size: number): string | undefined {
    const { limits, clock } = this.#options
    if (this.#closed) return 'the transport has stopped'
    if (this.#open === undefined && clock.monotonic() < this.#retryAt) return 'backing off after a failed dial'
    const isFull =
      this.#waiting.length + this.#inflight.length >= limits.requestsMax ||
      (this.#waiting.length > 0 && this.#waitingBytes + size > limits.bytesMax)
    return isFull ? 'the send queue for this peer is full' : undefined
  }

  /** Resets the backoff, because the peer is connected. */
  retryNow(): void {
    this.#backoffMs = 0
    this.#retryAt = Number.NEGATIVE_INFINITY
  }

  close(): void {
    this.#closed = true
    this.#connecting?.abort(new Error('the transport has stopped'))
    this.#fail(new Error('the transport has stopped'))
  }

  async #connect(): Promise<void> {
    const { clock, limits, open } = this.#options
    const connecting = new AbortController()
    this.#connecting = connecting
    let stream: Stream | undefined
    try {
      stream = await withinOrAbort(clock, limits.timeoutMs, connecting, 'no stream opened', () =>
        open(connecting.signal),
      )
      if (this.#closed) throw new Error('the transport has stopped')
      const opened = { stream, writer: new FrameWriter(stream) }
      this.#open = opened
      this.retryNow()
      this.#flush(opened)
      void this.#readResponses(opened)
    } catch (err) {
      stream?.abort(asError(err))
      this.#backOff()
      this.#fail(asError(err))
    } finally {
      this.#connecting = undefined
    }
  }

  #flush(open: Open): void {
    if (this.#flushing) return
    const now = this.#options.clock.monotonic()
    try {
      while (!open.writer.isFull) {
        const next = this.#waiting.shift()
        if (next === undefined) break
        this.#waitingBytes -= next.frame.length
        next.sentAt = now
        this.#usedAt = now
        this.#inflight.push(next)
        open.writer.sendBytes(next.frame)
      }
    } catch (err) {
      this.#fail(asError(err))
      return
    }
    this.#watch()
    if (this.#waiting.length > 0) void this.#flushWhenDrained(open)
  }

  async #flushWhenDrained(open: Open): Promise<void> {
    this.#flushing = true
    try {
      await open.writer.drained()
    } catch {
      // The stream has closed. `#readResponses` notices that too, and fails the pending requests.
      return
    } finally {
      this.#flushing = false
    }
    if (this.#open === open) this.#flush(open)
  }

  async #readResponses(open: Open): Promise<void> {
    const reader = new StreamReader(open.stream, { maxValueBytes: this.#options.limits.maxMessageBytes })
    try {
      while (!(await reader.ended())) {
        const error = await reader.read(errorCodec)
        const pending = this.#inflight[0]
        if (pending === undefined) throw new Error('received a response without a pending request')
        const response = await reader.read(responseReader(pending.request))
        this.#inflight.shift()
        this.#watch()
        if (response === undefined || error !== '')
          this.#refuse(pending.request, new Error(error || 'received an empty response'))
        else this.#options.onResponse(response)
      }
      throw new Error('the peer closed the stream')
    } catch (err) {
      if (this.#open === open) this.#fail(asError(err))
    }
  }

  /**
   * Sets the timer to fire when the oldest request times out. If no request is pending, sets it to the idle timeout.
   * The time that a request spends in the queue counts towards its timeout.
   */
  #watch(): void {
    const { clock, limits } = this.#options
    if (this.#open === undefined) return
    const oldest = this.#oldest()
    const due = oldest === undefined ? this.#usedAt + limits.idleMs : oldest.sentAt + limits.timeoutMs
    // One timer is shared by all requests. It is only set again after it has fired, or if it would fire too late.
    if (this.#timer !== undefined && this.#timerDue <= due) return
    this.#timer?.cancel()
    this.#timerDue = due
    this.#timer = clock.schedule(due - clock.monotonic(), () => {
      this.#timer = undefined
      const now = clock.monotonic()
      const pending = this.#oldest()
      if (pending !== undefined && now - pending.sentAt >= limits.timeoutMs) {
        this.#fail(new Error(`no response within ${limits.timeoutMs} ms`))
      } else if (pending === undefined && now - this.#usedAt >= limits.idleMs) this.#closeIdle()
      else this.#watch()
    })
  }

  #oldest(): Pending | undefined {
    return this.#inflight[0] ?? this.#waiting[0]
  }

  #closeIdle(): void {
    const open = this.#open
    this.#open = undefined
    if (open !== undefined) closeOrAbort(open.stream, open.writer)
  }

  #backOff(): void {
    const { clock, limits } = this.#options
    const [first, last] = limits.backoffMs
    this.#backoffMs = this.#backoffMs === 0 ? first : Math.min(this.#backoffMs * 2, last)
    this.#retryAt = clock.monotonic() + this.#backoffMs
  }

  #fail(why: Error): void {
    const open = this.#open
    this.#open = undefined
    this.#timer?.cancel()
    this.#timer = undefined
    open?.stream.abort(why)
    const lost = [...this.#inflight, ...this.#waiting]
    this.#inflight = []
    this.#waiting = []
    this.#waitingBytes = 0
    for (const { request } of lost) this.#refuse(request, why)
  }

  /**
   * Reports a request to `onUnreachable`. The call is deferred, so that the callback never runs before `send` returns.
   */
  #refuse(request: Request, why: Error): void {
    queueMicrotask(() => this.#options.onUnreachable(request, why))
  }
}

const closeOrAbort = (stream: Stream, writer: FrameWriter): void => {
  writer.close().catch((err: unknown) => stream.abort(asError(err)))
}
