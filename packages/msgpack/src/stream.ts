import { setImmediate as otherTurns } from 'node:timers/promises'
import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import { type Codec, written } from './codec.ts'
import { Decoder } from './decoder.ts'
import { MsgpackError } from './errors.ts'
import type { Writer } from './writer.ts'

/**
 * Options of `handle` and `dialProtocol` for protocols that open a stream for each call. The defaults of js-libp2p are
 * 32 incoming and 64 outgoing streams for each connection.
 */
export const STREAM_LIMITS = { maxInboundStreams: 1_000, maxOutboundStreams: 1_000 } as const

/**
 * Opens a stream of `protocol` to a peer (a base58 id), and connects to it first if necessary. Rejects with the error
 * of the network. Raft and RPC reach other peers only by this function.
 */
export type OpenStream = (peer: string, protocol: string, options: { signal: AbortSignal }) => Promise<Stream>

/**
 * Bytes. libp2p resets a stream when more wait to be read. yamux lets the sender send at most 16 MiB ahead, so that
 * this does not happen to a reader that pauses.
 */
const READ_BUFFER = 17 * 1024 * 1024
/** When so many bytes wait to be read, the sender is made to wait. */
const PAUSE_AT = 256 * 1024
/**
 * The decoder gets at most so many bytes at once. After a pause libp2p gives all that has arrived, up to 16 MiB. To copy
 * that in one turn holds up the event loop for 30 ms.
 */
const PIECE_BYTES = 256 * 1024
/** After so many values without a pause, other work of the process is let in. Promises alone would keep it out. */
const BURST = 64
/** Bytes after which other work is let in, too. To read so many takes a millisecond or two. */
const BURST_BYTES = 64 * 1_024
/** Frames wait for the end of the tick, but only until there are so many bytes. */
const BATCH_BYTES = 60_000

/** Removes the limits of libp2p that end a quiet or slow stream. The caller sets its own deadlines. */
export const prepareStream = (stream: Stream): Stream => {
  stream.inactivityTimeout = Number.POSITIVE_INFINITY
  stream.maxReadBufferLength = READ_BUFFER
  return stream
}

/** The stream has ended early: the other side reset it or is gone, or it was aborted here. */
export class StreamResetError extends Error {
  override readonly name = 'StreamResetError'
}

/** An array of bytes, or a list of such arrays. */
type Bytes = StreamMessageEvent['data']

/** Cuts bytes into pieces, and copies nothing. */
function piecesOf(data: Bytes): Bytes[] {
  if (data.byteLength <= PIECE_BYTES) return [data]
  return Array.from({ length: Math.ceil(data.byteLength / PIECE_BYTES) }, (_, n) => {
    const [from, to] = [n * PIECE_BYTES, Math.min(data.byteLength, (n + 1) * PIECE_BYTES)]
    return data instanceof Uint8Array ? data.subarray(from, to) : data.sublist(from, to)
  })
}

export interface StreamReaderOptions {
  /** The most bytes of one value. Default 4 MiB. */
  maxValueBytes?: number
}

/**
 * Reads values and raw bytes from a stream. Only one caller may read at a time. While nothing is read, it takes in some
 * 100 KiB, and then the sender must wait. To end a read that waits, for a deadline or a signal, abort the stream.
 */
export class StreamReader {
  readonly #stream: Stream
  readonly #decoder: Decoder
  /** Received bytes that wait for the decoder. The oldest piece comes first. */
  readonly #pieces: Bytes[] = []
  #failure: Error | undefined
  /** The other side has ended the stream properly. `remoteWriteStatus` is `closed` also if the connection was lost. */
  #isEnded: boolean
  #waiting: PromiseWithResolvers<void> | undefined
  #burst = 0

  constructor(stream: Stream, options: StreamReaderOptions = {}) {
    this.#stream = prepareStream(stream)
    this.#decoder = new Decoder(options)
    // If the connection had been lost, `status` would not be `open`.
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
    return this.#pieces.reduce((sum, { byteLength }) => sum + byteLength, this.#decoder.buffered)
  }

  /** Waits for the next byte or the end of the stream. True at the end. Throws `StreamResetError`. */
  async ended(): Promise<boolean> {
    while (this.#decoder.buffered === 0 && !this.#feed()) {
      if (this.#inputEnded()) return true
      await this.#more()
    }
    return false
  }

  /**
   * Reads the next value, of at most `maxBytes`. Throws StreamResetError, or MsgpackError, with the code `truncated` if
   * the stream ends before or inside the value.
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

  /** Whether `readNow` can be called. Also false if other work should be let in first: then call `read`. */
  isReady(maxBytes?: number): boolean {
    if (this.#burst >= BURST || !this.#hasValue(maxBytes)) return false
    this.#burst += 1 + Math.floor((this.#decoder.ready * BURST) / BURST_BYTES)
    return true
  }

  /** Reads the next value without waiting. Call it only after `isReady` has given true. */
  readNow<T>(codec: Codec<T>): T {
    return this.#decoder.read(codec)
  }

  /** Reads one byte; undefined at the end. */
  async byte(): Promise<number | undefined> {
    return (await this.ended()) ? undefined : this.#decoder.take(1)[0]
  }

  /** Reads at most `max` raw bytes; undefined at the end. */
  async take(max: number): Promise<Uint8Array | undefined> {
    return (await this.ended()) ? undefined : this.#decoder.take(max)
  }

  #hasValue(maxBytes: number | undefined): boolean {
    while (!this.#decoder.hasValue(maxBytes)) if (!this.#feed()) return false
    return true
  }

  /** Gives the next piece to the decoder. False if no piece waits. */
  #feed(): boolean {
    const piece = this.#pieces.shift()
    if (piece !== undefined) this.#decoder.push(piece.subarray())
    return piece !== undefined
  }

  /**
   * Whether the stream has ended and everything was read. Throws `StreamResetError` if the connection was lost before.
   * The events of js-libp2p are not enough for this: if the other side sends and closes at once, they come before
   * anybody listens, and while there is still data to read.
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
    this.#pieces.push(...piecesOf(data))
    while (this.#decoder.buffered < PIECE_BYTES && this.#feed());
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
 * Writes frames. The first frame of a tick is sent at once, and all others of the same tick together at its end. Each
 * piece that is sent must be encrypted, so that this is several times faster than to send every frame alone.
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
   * Sends what `fill` writes as one frame. If it gives false, await `drained` before the next frame: the stream is
   * full, or other work should be let in. Throws if the stream is closed.
   */
  send(fill: (writer: Writer) => void): boolean {
    return this.sendBytes(written(fill))
  }

  sendBytes(frame: Uint8Array): boolean {
    if (!this.#scheduled) {
      this.#scheduled = true
      // A microtask would be too early: it would send each answer alone when several are awaited one after the other.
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

  /** Sends all frames that wait for the end of the tick. */
  flush(): void {
    const batch = this.#batch
    if (batch.length === 0) return
    this.#batch = []
    this.#batchBytes = 0
    const [only] = batch
    this.#stream.send(batch.length === 1 && only !== undefined ? only : Buffer.concat(batch))
  }

  /** Nobody awaits this call. If sending fails, it aborts the stream, so that the reader gets the error. */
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
    // Not `stream.onDrain()`: once resolved, it stays so for ever (libp2p 3.3.11).
    while (this.#stream.writableNeedsDrain) await nextDrain(this.#stream)
  }

  /** Sends everything that waits, and closes this side of the stream. */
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
    const closed = done(() => reject(new StreamResetError('the stream closed before it took everything')))
    stream.addEventListener('drain', drained)
    stream.addEventListener('close', closed)
    if (stream.status !== 'open' && stream.status !== 'closing') closed()
  })
