import { Duplex } from 'node:stream'
import type { Clock, Timer } from '@cluster/interface'
import type { Stream } from '@libp2p/interface'

/** How long to wait for the remote peer to close its half of the stream, once all local data has been sent. */
const LINGER_MS = 5_000

/**
 * Maximum bytes per write. After a single write of over 600 KB, libp2p's private network encryption (@libp2p/pnet)
 * allocates an extra 64 KiB for every subsequent message.
 */
const WRITE_MAX = 64 * 1024

/**
 * The size of a stream's read buffer, in bytes. libp2p resets a stream that overflows this buffer. The default of 4 MiB
 * is too small, because yamux lets up to 16 MiB more arrive after the reader has paused.
 */
const READ_BUFFER = 17 * 1024 * 1024

/** How often a connection that only the cluster secret has admitted is checked again. */
const SECRET_CHECK_MS = 1_000

/** Adapts a libp2p stream to a socket for Node's HTTP module, with backpressure in both directions. */
export class StreamSocket extends Duplex {
  /** The remote peer id, for the access log. */
  readonly remoteAddress: string
  /** Set if the client has proved that it knows the cluster secret. While that admits it, it needs no credentials. */
  readonly admitBySecret: (() => Promise<boolean>) | undefined
  readonly #stream: Stream
  readonly #clock: Clock
  #idleLimitMs = 0
  #idleTimer: Timer | undefined
  #secretTimer: Timer | undefined
  #activeAt = 0
  #isFull = false
  #isResuming = false

  constructor(stream: Stream, remotePeer: string, clock: Clock, secretAdmits?: () => Promise<boolean>) {
    super({ allowHalfOpen: true })
    this.admitBySecret = secretAdmits && (() => this.#admit(secretAdmits))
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
    // An error is ignored if the remote peer had finished sending. Any unread data can still be read, and is followed
    // by the `end` event.
    stream.addEventListener('close', ({ error }) => {
      if (error !== undefined && !isComplete) this.destroy(error)
    })
    if (stream.readableEnded) this.#ended()
  }

  /** A connection that is admitted stays open only as long as the secret admits, since a response can be endless. */
  async #admit(secretAdmits: () => Promise<boolean>): Promise<boolean> {
    if (!(await secretAdmits())) return false
    if (this.destroyed) return true
    this.#secretTimer ??= this.#clock.schedule(SECRET_CHECK_MS, async () => {
      this.#secretTimer = undefined
      if (!(await this.#admit(secretAdmits).catch(() => false))) this.destroy()
    })
    return true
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
    // Do not pause the stream until `resume` has returned. `resume` first delivers the buffered data, and only then
    // tells yamux to continue. If that data caused a pause, the sender would therefore keep sending.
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
    for (let at = 0; at < chunk.length; at += WRITE_MAX) {
      this.#stream.send(chunk.subarray(at, at + WRITE_MAX))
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
    this.#secretTimer?.cancel()
    this.#idleTimer?.cancel()
    const stream = this.#stream
    const abort = () => stream.abort(err ?? new Error('the connection was aborted'))
    // After a clean close, delay the stream reset, because an immediate reset could overtake the last data.
    if (err === null && this.writableFinished) this.#clock.schedule(LINGER_MS, abort)
    else abort()
    done(err)
  }

  /** As in `net.Socket`. The HTTP server calls this to close a connection that it no longer needs. */
  destroySoon(): void {
    if (this.writableFinished) return void this.destroy()
    this.once('finish', () => this.destroy())
    this.end()
  }

  /** As in `net.Socket`: emits `timeout` after `ms` of inactivity. 0 means no limit. */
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

/**
 * Resolves when the stream next drains. `stream.onDrain()` cannot be used, because it stays resolved after the first
 * drain (libp2p 3.3.11).
 */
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
