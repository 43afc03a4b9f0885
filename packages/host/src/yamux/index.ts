import { yamux } from '@chainsafe/libp2p-yamux'
import {
  type AbortOptions,
  type MessageStream,
  type Stream,
  StreamMessageEvent,
  type StreamMuxerFactory,
  type StreamMuxerOptions,
  type StreamOptions,
  serviceCapabilities,
} from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import { FrameScheduler } from './frame-scheduler.ts'
import { type Bytes, frameOf, HeaderReader, parseFrame, RST } from './frames.ts'
import type { KeepAlive, Watched } from './keep-alive.ts'
import { Pace, Starts } from './pace.ts'
import { FIRST_WINDOW, Windows } from './windows.ts'

type YamuxFactory = ReturnType<ReturnType<typeof yamux>>
type YamuxMuxer = ReturnType<YamuxFactory['createStreamMuxer']>

/** The options of libp2p-yamux. They are repeated here, because its declarations fail without `skipLibCheck`. */
interface YamuxInit
  extends StreamMuxerOptions<StreamOptions & { initialStreamWindowSize?: number; maxStreamWindowSize?: number }> {
  enableKeepAlive?: boolean
  keepAliveInterval?: number
}

const LARGEST_WINDOW = 16 * 2 ** 20

/** The `Pace` of a connection, for the bytes of one of its streams that take another socket over the same link. */
export interface SharedPace {
  /** Returns how many of `size` bytes may be sent now. */
  roomFor(size: number): number
  sent(bytes: number): void
  received(bytes: number): void
  /** The shortest round trip that the connection has ever had, in milliseconds. */
  shortestEver(): number
  /** Calls `send`, in turn with other senders, whenever there may be room, until it returns false. Returns what ends that. */
  takeTurns(send: () => boolean): () => void
}

/** The open connections of one host. */
export class Paces {
  readonly connections = new Set<{ paceOf(stream: Stream): SharedPace | undefined }>()

  /** Undefined if the stream has closed. */
  of(stream: Stream): SharedPace | undefined {
    return this.connections
      .values()
      .map((connection) => connection.paceOf(stream))
      .find((pace) => pace !== undefined)
  }
}

/**
 * yamux for connections that carry both bulk transfers and raft heartbeats. Followers that miss heartbeats for too long
 * elect a new leader, so heartbeats must not suffer head-of-line blocking.
 *
 * - Data is sent in small frames, and only as fast as the link can carry it (`FrameScheduler`, `Pace`).
 * - A stream's receive window only grows until it saturates the link, and small messages do not each trigger a window
 * update (`Windows`).
 * - With `keepAlive`, a connection whose remote end has gone is closed.
 */
export const pacedYamux =
  (init: YamuxInit = {}, keepAlive?: KeepAlive, paces?: Paces): (() => StreamMuxerFactory) =>
  () => {
    const streamOptions = { initialStreamWindowSize: FIRST_WINDOW, maxStreamWindowSize: LARGEST_WINDOW }
    const factory = yamux({ ...init, streamOptions })()
    const starts = new Starts()
    return {
      protocol: factory.protocol,
      createStreamMuxer(connection) {
        const shaped = new ShapedConnection(connection, factory, starts, keepAlive)
        paces?.connections.add(shaped)
        connection.addEventListener('close', () => paces?.connections.delete(shaped))
        return shaped.muxer
      },
      [Symbol.toStringTag]: '@cluster/host/yamux',
      [serviceCapabilities]: ['@libp2p/stream-multiplexing'],
    }
  }

/** Sits between noise and libp2p-yamux. It inspects frames in both directions but only modifies outgoing ones. */
class ShapedConnection extends AbstractMessageStream {
  readonly muxer: YamuxMuxer
  readonly #inner: MessageStream
  readonly #windows: Windows
  readonly #scheduler: FrameScheduler
  readonly #pace: Pace
  readonly #senders = new Set([() => this.#scheduler.sendQueued()])

  constructor(inner: MessageStream, factory: YamuxFactory, starts: Starts, keepAlive: KeepAlive | undefined) {
    super({ log: inner.log, direction: inner.direction })
    this.#inner = inner
    const pace = new Pace({
      starts,
      ping: () => this.muxer.ping(),
      latestRoundTrip: () => this.muxer.getRTT(),
      onRoom: () => {
        // One that has sent moves to the end of the set, so this loop reaches it again.
        for (const send of this.#senders) if (send() && this.#senders.delete(send)) this.#senders.add(send)
      },
      log: inner.log,
    })
    this.#pace = pace
    const streamOf = (id: number) => this.muxer.streams.find(({ streamId }) => streamId === id)
    this.#windows = new Windows(pace)
    this.#scheduler = new FrameScheduler({
      pace,
      send: (bytes) => void inner.send(bytes),
      onWaiting: (id) => streamOf(id)?.onMuxerNeedsDrain(),
      onSent: (id) => streamOf(id)?.onMuxerDrain(),
    })
    this.muxer = factory.createStreamMuxer(this)
    this.#listen(pace)
    if (keepAlive !== undefined) this.#watch(keepAlive)
  }

  paceOf(stream: Stream): SharedPace | undefined {
    const id = this.muxer.streams.find((each) => each === stream)?.streamId
    if (id === undefined) return undefined
    return {
      roomFor: (size) => this.#pace.roomFor(id, size),
      sent: (bytes) => this.#pace.sent(id, bytes),
      received: (bytes) => this.#pace.received(bytes),
      shortestEver: () => this.#pace.shortestEver,
      takeTurns: (send) => {
        this.#senders.add(send)
        return () => void this.#senders.delete(send)
      },
    }
  }

  #watch(keepAlive: KeepAlive): void {
    const watched: Watched = {
      ping: () => void this.muxer.ping().catch((err: unknown) => this.log('cannot send a keep-alive ping: %e', err)),
      abort: (err) => this.#inner.abort(err),
    }
    keepAlive.add(watched)
    this.#inner.addEventListener('message', () => keepAlive.heard(watched))
    this.#inner.addEventListener('close', () => keepAlive.delete(watched))
  }

  #listen(pace: Pace): void {
    const headers = new HeaderReader((header) => {
      this.#windows.received(header)
      if (header.flags & RST) this.#scheduler.drop(header.stream)
    })
    this.#inner.addEventListener('message', ({ data }) => {
      pace.received(data.byteLength)
      for (const part of data instanceof Uint8Array ? [data] : data) headers.read(part)
      this.dispatchEvent(new StreamMessageEvent(data))
      this.#windows.keepOnly(this.muxer.streams)
    })
    this.#inner.addEventListener('drain', () => this.onMuxerDrain())
    this.#inner.addEventListener('close', ({ error }) => this.onTransportClosed(error))
  }

  /**
   * Handles one outgoing frame: libp2p-yamux calls this once per frame. The base class's write buffer is bypassed,
   * since the inner connection already buffers.
   */
  override send(data: Bytes): boolean {
    const frame = parseFrame(data)
    const length = this.#windows.sending(frame)
    if (length === frame.length) this.#scheduler.put(frame)
    else if (length > 0 || frame.flags !== 0) this.#scheduler.put(frameOf({ ...frame, length }))
    return !this.#inner.writableNeedsDrain
  }

  override sendData(data: Bytes) {
    return { sentBytes: data.byteLength, canSendMore: this.send(data) }
  }

  override close(options?: AbortOptions): Promise<void> {
    return this.#inner.close(options)
  }

  override sendReset(err: Error): void {
    this.#inner.abort(err)
  }

  override sendPause(): void {
    this.#inner.pause()
  }

  override sendResume(): void {
    this.#inner.resume()
  }
}
