import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  type PeerId,
  type Timer,
} from '@cluster/interface'
import { type Codec, ignored } from '@cluster/msgpack'
import type { FrameWriter, OpenStream, StreamReader } from '@cluster/msgpack/stream'
import { asError, withinOrAbort } from '@cluster/runtime'
import type { Stream } from '@libp2p/interface'
import { keptProtocol, type ResponseHeader, responseCodec, serviceIdCodec } from './header.ts'
import { Channel, type KeptStreams } from './kept-streams.ts'
import type { StreamingMethod, UnaryMethod } from './methods.ts'
import { remoteError } from './remote-error.ts'
import type { Slots } from './slots.ts'
import { finish, type StreamTimeouts } from './timeouts.ts'

export interface CallOptions extends AbortOptions {
  /** Milliseconds for the whole call, or for each reply of a streaming call. Default: no limit. */
  timeoutMs?: number
}

/** What a call needs from its client. */
export interface CallMeans {
  readonly protocol: string
  readonly openStream: OpenStream
  /** Whether a peer accepts many calls over one stream. */
  readonly isOurs: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly slots: Slots
  readonly patience: StreamTimeouts
  /** Set for unary calls, whose stream can be used again. */
  readonly kept: KeptStreams | undefined
}

/** One call on its stream, from the name of the method to the last reply. */
export class OutgoingCall {
  readonly #channel: Channel
  readonly #means: CallMeans
  readonly #peer: PeerId
  readonly #name: string
  readonly #options: CallOptions
  readonly #giveBack: () => void
  #sourceFailure: unknown
  /** The header of a reply whose body was not read yet. */
  #header: ResponseHeader | undefined

  static async open(means: CallMeans, peer: PeerId, name: string, options: CallOptions): Promise<OutgoingCall> {
    const { slots, isOurs, kept } = means
    options.signal?.throwIfAborted()
    const canLast = kept !== undefined && isOurs(peer)
    const free = slots.takeFree(peer)
    // Mostly there is a stream from an earlier call, so that nothing must be awaited.
    const idle = free === undefined ? undefined : kept?.take(peer)
    if (free !== undefined && idle !== undefined) return new OutgoingCall(idle, means, peer, name, options, free)
    return OutgoingCall.#connect(means, peer, name, options, canLast, free)
  }

  /** Waits for a slot, unless `free` is one, and opens a stream. */
  static async #connect(
    means: CallMeans,
    peer: PeerId,
    name: string,
    options: CallOptions,
    canLast: boolean,
    free: (() => void) | undefined,
  ): Promise<OutgoingCall> {
    const { clock, slots, patience, protocol, kept } = means
    const { signal, timeoutMs } = options
    const late = new AbortController()
    const endAfter = (ms: number): Timer =>
      clock.schedule(ms, () => late.abort(new Error(`no connection within ${ms} ms`)))
    let timer = timeoutMs === undefined ? undefined : endAfter(timeoutMs)
    let giveBack = free ?? (() => {})
    try {
      const both = signal === undefined ? late.signal : AbortSignal.any([signal, late.signal])
      if (free === undefined) giveBack = await slots.take(peer, both)
      // The time starts here: until now the call may have waited for other calls, and not for the peer.
      timer ??= endAfter(patience.stallMs)
      const open = () => means.openStream(peer, canLast ? keptProtocol(protocol) : protocol, { signal: both })
      const channel = kept?.take(peer) ?? new Channel(await open())
      return new OutgoingCall(channel, means, peer, name, options, giveBack)
    } catch (err) {
      giveBack()
      signal?.throwIfAborted()
      if (isClusterError(err)) throw err
      const error = late.signal.aborted ? errorText(late.signal.reason) : errorText(err)
      throw new ClusterError(
        'PEER_UNREACHABLE',
        { peer, attempts: [{ address: `/p2p/${peer}`, error }] },
        { cause: err },
      )
    } finally {
      timer?.cancel()
    }
  }

  private constructor(
    channel: Channel,
    means: CallMeans,
    peer: PeerId,
    name: string,
    options: CallOptions,
    giveBack: () => void,
  ) {
    this.#channel = channel
    this.#means = means
    this.#peer = peer
    this.#name = name
    this.#options = options
    this.#giveBack = giveBack
    const { stream } = channel
    stream.addEventListener('close', this.#detach)
    if (stream.status !== 'open') giveBack()
    options.signal?.addEventListener('abort', this.#cancel)
    if (options.signal?.aborted) this.#cancel()
  }

  get #stream(): Stream {
    return this.#channel.stream
  }

  get #reader(): StreamReader {
    return this.#channel.reader
  }

  get #writer(): FrameWriter {
    return this.#channel.writer
  }

  readonly #cancel = (): void => this.#stream.abort(new Error('the call was cancelled'))

  /** The call does not need the stream any more. */
  readonly #detach = (): void => {
    this.#giveBack()
    this.#stream.removeEventListener('close', this.#detach)
    this.#options.signal?.removeEventListener('abort', this.#cancel)
  }

  /** A batch has several replies: `isLast` gets each of them. */
  unary<A, R>(method: UnaryMethod<A, R>, arg: A, isLast: (reply: R) => boolean = () => true): Promise<R> {
    return this.#guarded(async () => {
      this.#writer.send((writer) => {
        serviceIdCodec.write(writer, this.#service())
        method.arg.write(writer, arg)
      })
      // Do not close this side before the reply has come: a Go peer would cancel the call.
      const { timeoutMs } = this.#options
      const read = (): Promise<R> => this.#reply(method.reply, method.replyBytesMax)
      let reply: R
      do reply = await (timeoutMs === undefined ? read() : this.#patiently(timeoutMs, 'no answer', read))
      while (!isLast(reply))
      if (!this.#keep()) this.#done()
      return reply
    })
  }

  static async *streaming<A, R>(
    open: () => Promise<OutgoingCall>,
    method: StreamingMethod<A, R>,
    args: AsyncIterable<A> | Iterable<A>,
  ): AsyncGenerator<R, void, undefined> {
    const call = await open()
    const sending = call.#sendAll(method, args)
    // It is awaited at the end. If it fails before, reading the replies fails, too.
    sending.catch(() => {})
    let isComplete = false
    try {
      for (;;) {
        const replies = await call.#guarded(() => call.#nextReplies(method))
        if (replies.length === 0) break
        for (const reply of replies) yield reply
      }
      isComplete = true
      await call.#guarded(() => sending)
      call.#done()
    } finally {
      if (!isComplete) call.#stream.abort(new Error('the call was cancelled'))
    }
  }

  /** Waits for the next reply, and gives it with all others that have arrived. Empty at the end. */
  async #nextReplies<A, R>(method: StreamingMethod<A, R>): Promise<readonly R[]> {
    const reader = this.#reader
    const read = async (): Promise<R[]> => {
      if (this.#header === undefined && (await reader.ended())) return []
      return [await this.#reply(method.reply, method.replyBytesMax, false)]
    }
    const { timeoutMs } = this.#options
    const replies = await (timeoutMs === undefined ? read() : this.#patiently(timeoutMs, 'no reply', read))
    if (replies.length === 0) return replies
    while (reader.isReady(method.replyBytesMax)) {
      const header = reader.readNow(responseCodec)
      if (header.error !== '' || !reader.isReady(method.replyBytesMax)) {
        this.#header = header
        break
      }
      replies.push(reader.readNow(method.reply))
    }
    return replies
  }

  async #reply<R>(codec: Codec<R>, maxBytes: number, hasBodyOnError = true): Promise<R> {
    const header = this.#header ?? (await this.#reader.read(responseCodec, maxBytes))
    this.#header = undefined
    if (header.error === '') return this.#reader.read(codec, maxBytes)
    if (hasBodyOnError) await this.#passBody(maxBytes)
    throw new RemoteFailure(header)
  }

  /** Skips what follows an error: a reply that is not complete, nil, or nothing at all. */
  async #passBody(maxBytes: number): Promise<void> {
    try {
      await this.#reader.read(ignored(), maxBytes)
    } catch {
      // The error is known already, and the body is not needed.
    }
  }

  async #sendAll<A, R>(method: StreamingMethod<A, R>, args: AsyncIterable<A> | Iterable<A>): Promise<void> {
    try {
      this.#writer.send((writer) => serviceIdCodec.write(writer, this.#service()))
      for await (const arg of args) {
        if (this.#stream.writeStatus !== 'writable') return
        if (this.#writer.send((writer) => method.arg.write(writer, arg))) continue
        // There is no time limit: the other peer may have to wait until its IPFS daemon has collected garbage. If the
        // peer is gone, the pings of libp2p end the connection.
        await this.#writer.drained()
      }
      await this.#writer.close()
    } catch (err) {
      // If the stream is still open, the error came from `args`. The caller gets it back.
      if (this.#stream.status === 'open') this.#sourceFailure = err
      this.#stream.abort(asError(err))
      throw err
    }
  }

  #service(): ResponseHeader['service'] {
    const dot = this.#name.indexOf('.')
    return { service: this.#name.slice(0, dot), method: this.#name.slice(dot + 1) }
  }

  /** Runs one step of the call. Turns any error into one of those that `RpcClient` names. */
  async #guarded<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (err) {
      if (err instanceof RemoteFailure) {
        this.#done()
        throw remoteError(this.#name, err.header)
      }
      this.#stream.abort(asError(err))
      this.#options.signal?.throwIfAborted()
      if (this.#sourceFailure !== undefined) throw this.#sourceFailure
      throw new ClusterError('RPC_LOST', { peer: this.#peer, method: this.#name, why: errorText(err) }, { cause: err })
    }
  }

  /** Keeps the stream for the next call to this peer. False if the other side does not support that. */
  #keep(): boolean {
    const { kept, protocol } = this.#means
    if (kept === undefined || this.#stream.protocol !== keptProtocol(protocol)) return false
    this.#detach()
    return kept.put(this.#peer, this.#channel)
  }

  /** Closes the stream. The caller need not wait for that. */
  #done(): void {
    this.#writer
      .close()
      .then(() => finish(this.#means.clock, this.#means.patience.lingerMs, this.#stream))
      .catch((err: unknown) => this.#stream.abort(asError(err)))
  }

  #patiently<T>(ms: number, what: string, work: () => Promise<T>): Promise<T> {
    return withinOrAbort(this.#means.clock, ms, this.#stream, what, work)
  }
}

/** The other peer has answered with an error. */
class RemoteFailure extends Error {
  readonly header: ResponseHeader

  constructor(header: ResponseHeader) {
    super(header.error)
    this.header = header
  }
}
