import type { Clock, Timer } from '@cluster/interface'
import { MsgpackError } from '@cluster/msgpack'
import { FrameWriter, StreamReader } from '@cluster/msgpack/stream'
import { asError, withinOrAbort } from '@cluster/runtime'
import type { Stream } from '@libp2p/interface'
import type { NodeId, Response } from '../core/types.ts'
import type { IncomingSnapshot, RequestHandler } from '../ports.ts'
import type { StreamIntake } from './intake.ts'
import { requestReader, writeResponse } from './messages.ts'

/** Reading from a stream pauses while this many of its requests await a response. Go peers pipeline at most two. */
const UNANSWERED_MAX = 128
const CHUNK_BYTES = 64 * 1024
const NO_DATA = 'no data received'

export interface ServingOptions {
  readonly self: NodeId
  readonly handler: RequestHandler
  readonly clock: Clock
  readonly nextId: () => number
  readonly intake: StreamIntake
  /**
   * Maximum size of a request. The server also stops reading from a peer while that peer's unanswered requests add up
   * to this size.
   */
  readonly maxMessageBytes: number
  /** Timeout for receiving a complete request, or the next chunk of a snapshot. */
  readonly stallMs: number
  /**
   * How long an idle stream stays open. The sender uses a shorter timeout, so it is normally the sender that closes the
   * stream.
   */
  readonly idleMs: number
}

/**
 * Serves the requests on a stream until the stream ends, and responds in request order. If the peer violates the
 * protocol or a request is dropped, this function aborts the stream and rejects.
 */
export async function serveStream(stream: Stream, from: NodeId, options: ServingOptions): Promise<void> {
  try {
    await new Serving(stream, from, options).run()
  } catch (err) {
    stream.abort(asError(err))
    throw err
  }
}

class Serving {
  readonly #stream: Stream
  readonly #from: NodeId
  readonly #options: ServingOptions
  readonly #reader: StreamReader
  readonly #writer: FrameWriter
  /** Total bytes received. */
  #arrived = 0
  /** Settles when all responses so far have been sent. */
  #answered: Promise<void> = Promise.resolve()
  #unanswered = 0
  /** When the wait for the next request began. */
  #idleSince: number | undefined
  #idleTimer: Timer | undefined
  #broken: Error | undefined
  #onBroken: (why: Error) => void = () => {}

  constructor(stream: Stream, from: NodeId, options: ServingOptions) {
    this.#stream = stream
    this.#from = from
    this.#options = options
    this.#reader = new StreamReader(stream, { maxValueBytes: options.maxMessageBytes })
    this.#writer = new FrameWriter(stream)
    // This listener is registered after that of the `StreamReader`, so the reader has already buffered these bytes.
    stream.addEventListener('message', ({ data }) => {
      this.#arrived += data.byteLength
      options.intake.arriving(this.#reader.buffered)
    })
    stream.addEventListener('close', ({ error }) => {
      this.#idleTimer?.cancel()
      this.#broken = error ?? new Error('the stream was closed')
      this.#onBroken(this.#broken)
    })
  }

  async run(): Promise<void> {
    const { clock, intake, maxMessageBytes } = this.#options
    for (;;) {
      const isFull = this.#unanswered >= UNANSWERED_MAX || intake.heldOfPeer >= maxMessageBytes
      if (isFull) await this.#unlessBroken(this.#answered)
      this.#idleSince = clock.monotonic()
      if (this.#idleTimer === undefined) this.#watchIdle()
      const type = await this.#reader.byte()
      this.#idleSince = undefined
      if (type === undefined) break
      await this.#serve(type)
    }
    await this.#unlessBroken(this.#answered)
    await this.#writer.close()
  }

  /** Aborts the stream after the idle timeout. One timer serves all requests. */
  #watchIdle(): void {
    this.#idleTimer = undefined
    if (this.#idleSince === undefined || this.#broken !== undefined) return
    const { clock, idleMs } = this.#options
    const left = this.#idleSince + idleMs - clock.monotonic()
    if (left > 0) this.#idleTimer = clock.schedule(left, () => this.#watchIdle())
    else this.#stream.abort(new Error(`${NO_DATA} within ${idleMs} ms`))
  }

  get #consumed(): number {
    return this.#arrived - this.#reader.buffered
  }

  /** Waits for `work`, which may never settle, but rejects if the stream closes. */
  #unlessBroken(work: Promise<unknown>): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#broken !== undefined) reject(this.#broken)
      this.#onBroken = reject
      work.then(() => resolve(), reject)
    })
  }

  async #serve(type: number): Promise<void> {
    const { self, nextId, handler, clock, stallMs, intake } = this.#options
    const start = this.#consumed
    const codec = requestReader(type, { from: this.#from, to: self }, nextId())
    if (codec === undefined) throw new MsgpackError('invalid', `unknown rpc type ${type}`)
    const { request, size } = this.#reader.isReady()
      ? this.#reader.readNow(codec)
      : await withinOrAbort(clock, stallMs, this.#stream, NO_DATA, () => this.#reader.read(codec))
    const payload = size === undefined ? undefined : new Payload(this.#reader, size, this.#stream, this.#options)
    const response = handler(request, payload)
    intake.arriving(this.#reader.buffered)
    intake.hold(this.#consumed - start, response)
    this.#answer(response)
    if (payload === undefined) return
    await this.#unlessBroken(response)
    await payload.drain()
    intake.arriving(this.#reader.buffered)
  }

  /** Sends the response after all earlier ones. A failure aborts the stream, which also stops reading. */
  #answer(response: Promise<Response | undefined>): void {
    this.#unanswered++
    // Avoid an unhandled rejection if the handler fails after the stream has ended.
    response.catch(() => {})
    const before = this.#answered
    this.#answered = before.then(async () => {
      const answer = await response
      if (answer === undefined) throw new Error('the request was dropped')
      this.#unanswered--
      if (!this.#writer.send((writer) => writeResponse(writer, answer))) await this.#writer.drained()
    })
    this.#answered.catch((err: unknown) => this.#stream.abort(asError(err)))
  }
}

/**
 * The payload of an inbound snapshot. Any bytes that the handler leaves unread are discarded, so that the next request
 * can be read.
 */
class Payload implements IncomingSnapshot {
  readonly size: number
  readonly #reader: StreamReader
  readonly #stream: Stream
  readonly #options: ServingOptions
  #left: number

  constructor(reader: StreamReader, size: number, stream: Stream, options: ServingOptions) {
    this.size = size
    this.#left = size
    this.#reader = reader
    this.#stream = stream
    this.#options = options
  }

  async *read(): AsyncGenerator<Uint8Array> {
    while (this.#left > 0) yield await this.#next()
  }

  async drain(): Promise<void> {
    while (this.#left > 0) await this.#next()
  }

  async #next(): Promise<Uint8Array> {
    const { clock, stallMs } = this.#options
    const size = Math.min(this.#left, CHUNK_BYTES)
    const chunk = await withinOrAbort(clock, stallMs, this.#stream, NO_DATA, () => this.#reader.take(size))
    if (chunk === undefined) throw new MsgpackError('truncated', 'short read')
    this.#left -= chunk.length
    return chunk
  }
}
