import { setImmediate as otherTurns } from 'node:timers/promises'
import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'
import type { Codec } from './codec.ts'
import { Decoder } from './decoder.ts'
import { MsgpackError } from './errors.ts'
import { writtenParts } from './parts.ts'
import type { Writer } from './writer.ts'

/**
 * Options for `handle` and `dialProtocol`, for protocols that open one stream per call. js-libp2p defaults to 32
 * inbound and 64 outbound streams per connection.
 */
export const STREAM_LIMITS = { maxInboundStreams: 1_000, maxOutboundStreams: 1_000 } as const

/**
 * Opens a `protocol` stream to a peer (a base58 ID), dialing it if necessary. Rejects with the network error. Raft and
 * RPC reach other peers only through this function.
 */
export type OpenStream = (peer: string, protocol: string, options: { signal: AbortSignal }) => Promise<Stream>

/**
 * libp2p resets the stream if it has to buffer more than this many unread bytes. A paused stream never reaches this
 * limit, because yamux flow control lets the sender run at most 16 MiB ahead.
 */
const READ_BUFFER = 17 * 1024 * 1024
/** High-water mark: the stream is paused once this many bytes are unread. */
const PAUSE_AT = 256 * 1024
/**
 * Maximum bytes pushed to the decoder at a time. After a pause, libp2p delivers up to 16 MiB in one event, and copying
 * that in one go blocks the event loop for 30 ms.
 */
const CHUNK_BYTES = 256 * 1024
/** The reader yields to the event loop after this many values. Awaiting promises alone would starve timers and I/O. */
const BURST = 64
/** The reader also yields to the event loop after this many bytes, which take a millisecond or two to decode. */
const BURST_BYTES = 64 * 1_024
/** Frames are batched until the end of the tick, or until the batch exceeds this size. */
const BATCH_BYTES = 60_000

/** Disables the libp2p limits that would reset an idle or slow stream. The caller must set its own deadlines. */
const prepareStream = (stream: Stream): Stream => {
  stream.inactivityTimeout = Number.POSITIVE_INFINITY
  stream.maxReadBufferLength = READ_BUFFER
  return stream
}

/** The stream ended prematurely: it was reset by the remote peer, aborted locally, or lost its connection. */
export class StreamResetError extends Error {
  override readonly name = 'StreamResetError'
}

/** A `Uint8Array` or `Uint8ArrayList`. */
type Bytes = StreamMessageEvent['data']

/** Splits `data` into chunks without copying. */
function chunksOf(data: Bytes): Bytes[] {
  if (data.byteLength <= CHUNK_BYTES) return [data]
  return Array.from({ length: Math.ceil(data.byteLength / CHUNK_BYTES) }, (_, n) => {
    const [from, to] = [n * CHUNK_BYTES, Math.min(data.byteLength, (n + 1) * CHUNK_BYTES)]
    return data instanceof Uint8Array ? data.subarray(from, to) : data.sublist(from, to)
  })
}

/**
 * Small chunks are pushed to the decoder on arrival, since each may keep a much larger buffer in memory. Large ones wait
 * for a read, by when the decoder knows how much room their value needs.
 */
const isSmall = (chunk: Bytes | undefined): boolean => chunk !== undefined && chunk.byteLength < 16 * 1024

export interface StreamReaderOptions {
  /** Maximum size of one value in bytes. Default 4 MiB. */
  maxValueBytes?: number
}

/**
 * Reads values and raw bytes from a stream, for one caller at a time. It buffers a few hundred KiB of unread input and
 * then applies backpressure. A pending read can be cancelled only by aborting the stream.
 */
export class StreamReader {
  readonly #stream: Stream
  readonly #decoder: Decoder
  /** Received chunks not yet pushed to the decoder, oldest first. */
  readonly #chunks: Bytes[] = []
  #failure: Error | undefined
  /**
   * Whether the remote peer closed the stream cleanly. The stream's `remoteWriteStatus` does not show this, because
   * that status is also `closed` after a connection loss.
   */
  #isEnded: boolean
  #waiting: PromiseWithResolvers<void> | undefined
  #burst = 0

  constructor(stream: Stream, options: StreamReaderOptions = {}) {
    this.#stream = prepareStream(stream)
    this.#decoder = new Decoder(options)
    // The remote peer may have closed its side already. That close was clean only if `status` is still `open`, since a
    // connection loss changes `status`.
    this.#isEnded = stream.remoteWriteStatus === 'closed' && stream.status === 'open'
    stream.addEventListener('message', ({ data }) => this.#arrived(data))
    stream.addEventListener('end', () => this.#wakeUp())
    stream.addEventListener('remoteCloseWrite', () => {
      this.#isEnded = true
      this.#wakeUp()
    })
    stream.addEventListener('close', ({ error }) => this.#closed(error))
    if (stream.status === 'aborted' || stream.status === 'reset') this.#closed(undefined)
  }

  /** The number of bytes that have arrived and were not read yet. */
  get buffered(): number {
    return this.#chunks.reduce((sum, { byteLength }) => sum + byteLength, this.#decoder.buffered)
  }

  /** Waits for the next byte or the end of the stream. Resolves to true at the end. Throws `StreamResetError`. */
  async ended(): Promise<boolean> {
    while (this.#decoder.buffered === 0 && !this.#feed()) {
      if (this.#inputEnded()) return true
      await this.#more()
    }
    return false
  }

  /**
   * Reads the next value, which may have at most `maxBytes` bytes. Throws StreamResetError or MsgpackError. If the
   * stream ends before the value is complete, the MsgpackError has the code `truncated`.
   */
  async read<T>(codec: Codec<T>, maxBytes?: number): Promise<T> {
    if (++this.#burst > BURST) {
      this.#burst = 0
      await otherTurns()
    }
    while (!this.#hasValue(maxBytes)) {
      if (this.#inputEnded()) throw new MsgpackError('truncated', 'the stream ended inside a value')
      await this.#more()
    }
    return this.#decoder.read(codec)
  }

  /**
   * Whether `readNow` can be called. Also returns false when it is time to yield to the event loop. If the result is
   * false, call `read` instead.
   */
  isReady(maxBytes?: number): boolean {
    if (this.#burst >= BURST || !this.#hasValue(maxBytes)) return false
    this.#burst += 1 + Math.floor((this.#decoder.ready * BURST) / BURST_BYTES)
    return true
  }

  /** Reads the next value synchronously. Call it only after `isReady` returned true. */
  readNow<T>(codec: Codec<T>): T {
    return this.#decoder.read(codec)
  }

  /** Reads one byte. Returns undefined at the end of the stream. */
  async byte(): Promise<number | undefined> {
    return (await this.ended()) ? undefined : this.#decoder.take(1)[0]
  }

  /** Reads at most `max` raw bytes. Returns undefined at the end of the stream. */
  async take(max: number): Promise<Uint8Array | undefined> {
    return (await this.ended()) ? undefined : this.#decoder.take(max)
  }

  #hasValue(maxBytes: number | undefined): boolean {
    while (!this.#decoder.hasValue(maxBytes)) if (!this.#feed()) return false
    return true
  }

  /** Pushes the next chunk to the decoder. Returns false if there is none. */
  #feed(): boolean {
    const chunk = this.#chunks.shift()
    if (chunk !== undefined) this.#decoder.push(chunk)
    return chunk !== undefined
  }

  /**
   * Whether the stream has ended and all data was read. Throws `StreamResetError` if the connection was lost first.
   * This method inspects the stream's state, because js-libp2p's close events are unreliable. If the remote peer closes
   * the stream right after sending, those events fire too early: no listener is attached yet, and data is still unread.
   */
  #inputEnded(): boolean {
    const { remoteWriteStatus, readBufferLength } = this.#stream
    if (this.#failure !== undefined || remoteWriteStatus !== 'closed' || readBufferLength > 0) return false
    if (!this.#isEnded) throw new StreamResetError('the connection was lost')
    return true
  }

  #more(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#burst = 0
    const waiting = Promise.withResolvers<void>()
    this.#waiting = waiting
    if (this.#stream.readStatus === 'paused') this.#stream.resume()
    return waiting.promise
  }

  #arrived(data: Bytes): void {
    this.#chunks.push(...chunksOf(data))
    while (this.#decoder.buffered < CHUNK_BYTES && isSmall(this.#chunks[0])) this.#feed()
    if (this.#waiting !== undefined) this.#wakeUp()
    else if (this.buffered > PAUSE_AT && this.#stream.readStatus === 'readable') this.#stream.pause()
  }

  #wakeUp(): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    if (this.#failure === undefined) waiting?.resolve()
    else waiting?.reject(this.#failure)
  }

  #closed(error: Error | undefined): void {
    if (error !== undefined || this.#stream.status === 'aborted' || this.#stream.status === 'reset') {
      this.#failure =
        error instanceof StreamResetError
          ? error
          : new StreamResetError(error?.message ?? `the stream was ${this.#stream.status}`, { cause: error })
    }
    this.#wakeUp()
  }
}

/**
 * Batches outgoing frames. The first frame of a tick is sent immediately, the rest together at the end of the tick.
 * Every send is encrypted separately, so this is several times faster than sending each frame on its own.
 */
export class FrameWriter {
  readonly #stream: Stream
  #batch: Uint8Array[] = []
  #batchBytes = 0
  #scheduled = false
  #burst = 0

  constructor(stream: Stream) {
    this.#stream = prepareStream(stream)
  }

  /**
   * Calls `fill` to write one frame, and sends the frame. Returns false if the stream's buffer is full or it is time to
   * yield to the event loop. In that case, await `drained` before sending the next frame. Throws if the stream is
   * closed. The owner of a value in the frame may release it as soon as this has returned.
   */
  send(fill: (writer: Writer) => void): boolean {
    const frame = writtenParts(fill)
    if (frame instanceof Uint8Array) return this.sendBytes(frame)
    this.flush()
    // A libp2p stream does not tell when the bytes have left its queues, so it gets a copy.
    const borrows = 'borrowsBuffers' in this.#stream
    this.#stream.send(borrows ? Uint8ArrayList.fromUint8Arrays(frame) : new Uint8ArrayList(Buffer.concat(frame)))
    return ++this.#burst < BURST && !this.#stream.writableNeedsDrain
  }

  sendBytes(frame: Uint8Array): boolean {
    if (!this.#scheduled) {
      this.#scheduled = true
      // Flush the batch in `setImmediate`. A microtask would run too early: responses that are awaited one after
      // another would each be sent separately.
      setImmediate(() => {
        this.#scheduled = false
        this.#flushQuietly()
      })
      this.#stream.send(frame)
    } else {
      this.#batch.push(frame)
      this.#batchBytes += frame.length
      if (this.#batchBytes > BATCH_BYTES) this.flush()
    }
    return ++this.#burst < BURST && !this.#stream.writableNeedsDrain
  }

  /** Sends the batched frames now. */
  flush(): void {
    const batch = this.#batch
    if (batch.length === 0) return
    this.#batch = []
    this.#batchBytes = 0
    const [only] = batch
    this.#stream.send(batch.length === 1 && only !== undefined ? only : Buffer.concat(batch))
  }

  /**
   * Flushes in the background and swallows errors, since there is no caller to throw to. A failed send aborts the
   * stream, so the stream's reader still sees the error.
   */
  #flushQuietly(): void {
    try {
      this.flush()
    } catch {
      this.#batch = []
    }
  }

  get isFull(): boolean {
    return this.#stream.writableNeedsDrain
  }

  /** Resolves when more can be sent. Rejects if the stream closes before that. */
  async drained(): Promise<void> {
    this.flush()
    if (this.#burst >= BURST) {
      this.#burst = 0
      await otherTurns()
    }
    // `stream.onDrain()` is unusable: once resolved, it stays resolved (libp2p 3.3.11).
    while (this.#stream.writableNeedsDrain) await nextDrain(this.#stream)
  }

  /** Flushes the batch and closes the write side of the stream. */
  async close(): Promise<void> {
    this.flush()
    await this.#stream.close()
  }
}

const nextDrain = (stream: Stream): Promise<void> =>
  new Promise((resolve, reject) => {
    const done = (finish: () => void) => (): void => {
      stream.removeEventListener('drain', drained)
      stream.removeEventListener('close', closed)
      finish()
    }
    const drained = done(resolve)
    const closed = done(() => reject(new StreamResetError('the stream closed before all data was sent')))
    stream.addEventListener('drain', drained)
    stream.addEventListener('close', closed)
    if (stream.status !== 'open' && stream.status !== 'closing') closed()
  })
