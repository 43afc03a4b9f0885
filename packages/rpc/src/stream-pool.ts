import type { Clock, PeerId, Timer } from '@cluster/interface'
import { FrameWriter, StreamReader } from '@cluster/msgpack/stream'
import { asError } from '@cluster/runtime'
import type { Stream } from '@libp2p/interface'
import { TS_CONCURRENCY } from './call-limiter.ts'

const IDLE_MS = 30_000

/** A stream with its reader and writer. They are reused together, since the reader may have buffered bytes. */
export class Channel {
  readonly stream: Stream
  readonly reader: StreamReader
  readonly writer: FrameWriter
  /** When the last call on this stream ended. */
  idleSince = 0

  constructor(stream: Stream) {
    this.stream = stream
    this.reader = new StreamReader(stream)
    this.writer = new FrameWriter(stream)
  }

  /**
   * Whether the stream can carry another call. It cannot if unread bytes follow the last reply, since they would be
   * mistaken for the next reply.
   */
  get isUsable(): boolean {
    const { status, writeStatus, remoteWriteStatus, readBufferLength } = this.stream
    const isOpen = status === 'open' && writeStatus === 'writable' && remoteWriteStatus === 'writable'
    return isOpen && this.reader.buffered + readBufferLength === 0
  }
}

/** A pool of idle streams for reuse by later calls. Streams are closed after `IDLE_MS` without use. */
export class StreamPool {
  /** The protocol of the streams. */
  readonly protocol: string
  readonly #clock: Clock
  readonly #idle = new Map<PeerId, Channel[]>()
  #timer: Timer | undefined

  constructor(protocol: string, clock: Clock) {
    this.protocol = protocol
    this.#clock = clock
  }

  take(peer: PeerId): Channel | undefined {
    const channels = this.#idle.get(peer)
    for (let channel = channels?.pop(); channel !== undefined; channel = channels?.pop()) {
      if (channel.isUsable) return channel
      channel.stream.abort(new Error('the stream cannot be reused'))
    }
    this.#idle.delete(peer)
    return undefined
  }

  /**
   * Puts a stream back into the pool. Returns false if the pool does not accept the stream, which the caller must then
   * close.
   */
  put(peer: PeerId, channel: Channel): boolean {
    const channels = this.#idle.get(peer) ?? []
    if (!channel.isUsable || channels.length >= TS_CONCURRENCY) return false
    channel.idleSince = this.#clock.monotonic()
    channels.push(channel)
    this.#idle.set(peer, channels)
    this.#timer ??= this.#clock.schedule(IDLE_MS, () => this.#closeIdle())
    return true
  }

  #closeIdle(): void {
    this.#timer = undefined
    const limit = this.#clock.monotonic() - IDLE_MS
    for (const [peer, channels] of this.#idle) {
      // The pool is LIFO, so the streams at the start have been idle the longest.
      const firstFresh = channels.findIndex(({ idleSince }) => idleSince > limit)
      for (const { stream } of channels.splice(0, firstFresh < 0 ? channels.length : firstFresh)) close(stream)
      if (channels.length === 0) this.#idle.delete(peer)
    }
    if (this.#idle.size > 0) this.#timer = this.#clock.schedule(IDLE_MS, () => this.#closeIdle())
  }
}

const close = (stream: Stream): void => {
  stream.close().catch((err: unknown) => stream.abort(asError(err)))
}
