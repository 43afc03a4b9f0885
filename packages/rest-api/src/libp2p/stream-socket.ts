import { Duplex } from 'node:stream'
import type { Clock, Timer } from '@cluster/interface'
import type { Stream } from '@libp2p/interface'

/** Milliseconds. After this side has sent everything, the other side must close its half within this time. */
const LINGER_MS = 5_000

/**
 * The most bytes that are given to the private network at a time. After more than 600 KB at once, @libp2p/pnet needs
 * another 64 KiB of memory for each message that follows.
 */
const PIECE = 64 * 1024

/**
 * Bytes. libp2p resets a stream when more wait to be read, by default 4 MiB. But yamux lets the sender send up to 16 MiB
 * ahead, which a reader that pauses must be able to hold.
 */
const READ_BUFFER = 17 * 1024 * 1024

/** A libp2p stream as a connection of Node's HTTP, with back-pressure in both directions. */
export class StreamSocket extends Duplex {
  /** The other end, for the log of the HTTP server. */
  readonly remoteAddress: string
  readonly #stream: Stream
  readonly #clock: Clock
  #idleLimitMs = 0
  #idleTimer: Timer | undefined
  #activeAt = 0
  #isFull = false
  #isResuming = false

  constructor(stream: Stream, remotePeer: string, clock: Clock) {
    super({ allowHalfOpen: true })
    this.#stream = stream
    this.#clock = clock
    this.remoteAddress = remotePeer
    stream.maxReadBufferLength = READ_BUFFER
    let isComplete = false
    stream.addEventListener('remoteCloseWrite', () => {
      isComplete = true
    })
    stream.addEventListener('message', ({ data }) => {
      this.#active()
      this.#isFull = !this.push(data.subarray())
      if (!this.#isResuming) this.#pauseIfFull()
    })
    stream.addEventListener('end', () => this.#ended())
    // If the other side has sent everything, unread data stays readable, and `end` follows it.
    stream.addEventListener('close', ({ error }) => {
      if (error !== undefined && !isComplete) this.destroy(error)
    })
    if (stream.readableEnded) this.#ended()
  }

  #ended(): void {
    if (!this.readableEnded && !this.destroyed) this.push(null)
  }

  #active(): void {
    this.#activeAt = this.#clock.monotonic()
  }

  override _read(): void {
    this.#isFull = false
    if (this.#stream.readStatus !== 'paused') return
    // `resume` delivers what has waited, and only then tells yamux. A pause in between would not stop the sender.
    this.#isResuming = true
    this.#stream.resume()
    this.#isResuming = false
    this.#pauseIfFull()
  }

  #pauseIfFull(): void {
    if (this.#isFull && this.#stream.readStatus === 'readable') this.#stream.pause()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (err?: Error | null) => void): void {
    this.#active()
    this.#send(chunk).then(() => done(), done)
  }

  async #send(chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length; at += PIECE) {
      this.#stream.send(chunk.subarray(at, at + PIECE))
      while (this.#stream.writableNeedsDrain) await nextDrain(this.#stream)
    }
  }

  override _final(done: (err?: Error | null) => void): void {
    this.#stream.close().then(
      () => done(),
      (err: Error) => done(err),
    )
  }

  override _destroy(err: Error | null, done: (err: Error | null) => void): void {
    this.#idleTimer?.cancel()
    const stream = this.#stream
    const abort = () => stream.abort(err ?? new Error('the connection was given up'))
    // Wait for the last data: a reset could overtake it.
    if (err === null && this.writableFinished) this.#clock.schedule(LINGER_MS, abort)
    else abort()
    done(err)
  }

  /** Does the same as in `net.Socket`. The HTTP server calls it to close a connection that is not needed any more. */
  destroySoon(): void {
    if (this.writableFinished) return void this.destroy()
    this.once('finish', () => this.destroy())
    this.end()
  }

  /** Does the same as in `net.Socket`: emits `timeout` if there was no data for this time. 0 means no limit. */
  setTimeout(ms: number, listener?: () => void): this {
    if (listener !== undefined) this.once('timeout', listener)
    this.#idleLimitMs = ms
    this.#idleTimer?.cancel()
    this.#active()
    if (ms > 0) this.#watch(ms)
    return this
  }

  #watch(ms: number): void {
    this.#idleTimer = this.#clock.schedule(ms, () => {
      const left = this.#activeAt + this.#idleLimitMs - this.#clock.monotonic()
      if (left > 0) this.#watch(left)
      else this.emit('timeout')
    })
  }
}

/** Replaces `stream.onDrain()`, which stays resolved after the first drain (libp2p 3.3.11). */
const nextDrain = (stream: Stream): Promise<void> =>
  new Promise((resolve, reject) => {
    const settle = (): void => {
      stream.removeEventListener('drain', settle)
      stream.removeEventListener('close', settle)
      if (stream.writeStatus === 'closed') reject(new Error('the stream closed before everything was sent'))
      else resolve()
    }
    stream.addEventListener('drain', settle)
    stream.addEventListener('close', settle)
    if (stream.writeStatus === 'closed') settle()
  })
