import type { Clock, Timer } from '@cluster/interface'
import { MsgpackError } from '@cluster/msgpack'
import { FrameWriter, StreamReader } from '@cluster/msgpack/stream'
import { asError, withinOrAbort } from '@cluster/runtime'
import type { Stream } from '@libp2p/interface'
import type { NodeId, Response } from '../core/types.ts'
import type { IncomingSnapshot, RequestHandler } from '../ports.ts'
import type { StreamIntake } from './intake.ts'
import { requestReader, writeResponse } from './messages.ts'

/** With so many unanswered requests on one stream, no further one is read. Go peers have two at most. */
const UNANSWERED_MAX = 128
const CHUNK_BYTES = 64 * 1024
const NOTHING = 'nothing came'

export interface ServingOptions {
  readonly self: NodeId
  readonly handler: RequestHandler
  readonly clock: Clock
  readonly nextId: () => number
  readonly intake: StreamIntake
  /** Limit for one request. While unanswered requests of a peer take so much, no further one is read. */
  readonly maxMessageBytes: number
  /**
   * A request has to arrive completely within this time. Of a snapshot, some bytes have to arrive within each such
   * time.
   */
  readonly stallMs: number
  /** A stream that is not used for so long is closed. Senders close theirs before that. */
  readonly idleMs: number
}

/**
 * Serves the requests of one stream until it ends, and answers them in order. If the sender breaks the protocol, or a
 * request gets no answer, the stream is aborted, and the promise rejects.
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
  /** Bytes that have arrived. */
  #arrived = 0
  /** Settles when all answers so far are sent. */
  #answered: Promise<void> = Promise.resolve()
  #unanswered = 0
  /** Since when the next request is awaited. */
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
    // This listener was added after that of the reader, which has the bytes by then.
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

  /** Aborts the stream when it was idle for too long. One timer serves many requests. */
  #watchIdle(): void {
    this.#idleTimer = undefined
    if (this.#idleSince === undefined || this.#broken !== undefined) return
    const { clock, idleMs } = this.#options
    const left = this.#idleSince + idleMs - clock.monotonic()
    if (left > 0) this.#idleTimer = clock.schedule(left, () => this.#watchIdle())
    else this.#stream.abort(new Error(`${NOTHING} within ${idleMs} ms`))
  }

  get #consumed(): number {
    return this.#arrived - this.#reader.buffered
  }

  /** Waits for `work`, which may never end, until the stream breaks. */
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
      : await withinOrAbort(clock, stallMs, this.#stream, NOTHING, () => this.#reader.read(codec))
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

  /** Sends the answer after all earlier ones. If that fails, the stream is aborted, and so no further request is read. */
  #answer(response: Promise<Response | undefined>): void {
    this.#unanswered++
    // If it fails after the stream has ended, nobody else handles the error.
    response.catch(() => {})
    const before = this.#answered
    this.#answered = before.then(async () => {
      const answer = await response
      if (answer === undefined) throw new Error('the request was refused')
      this.#unanswered--
      if (!this.#writer.send((writer) => writeResponse(writer, answer))) await this.#writer.drained()
    })
    this.#answered.catch((err: unknown) => this.#stream.abort(asError(err)))
  }
}

/**
 * The bytes of a snapshot on their way in. What the handler does not read is read and dropped, as the next request
 * follows.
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
    const chunk = await withinOrAbort(clock, stallMs, this.#stream, NOTHING, () => this.#reader.take(size))
    if (chunk === undefined) throw new MsgpackError('truncated', 'short read')
    this.#left -= chunk.length
    return chunk
  }
}
