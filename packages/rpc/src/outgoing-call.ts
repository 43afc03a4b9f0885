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
import type { CallLimiter } from './call-limiter.ts'
import { isEndOfReplies, type ResponseHeader, responseCodec, serviceIdCodec } from './header.ts'
import type { StreamingMethod, UnaryMethod } from './methods.ts'
import { remoteError } from './remote-error.ts'
import { Channel, type StreamPool } from './stream-pool.ts'
import { finish, type StreamTimeouts } from './timeouts.ts'

export interface CallOptions extends AbortOptions {
  /** Timeout for the whole call, or for each reply of a streaming call. Default: no limit. */
  timeoutMs?: number
}

/** The dependencies that a call gets from its client. */
export interface CallDeps {
  readonly protocol: string
  readonly openStream: OpenStream
  /** Whether a peer supports the protocol of `pool`. */
  readonly canReuse: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly limiter: CallLimiter
  readonly timeouts: StreamTimeouts
  readonly pool: StreamPool
}

/** One outgoing call on its stream, from the request header to the last reply. */
export class OutgoingCall {
  readonly #channel: Channel
  readonly #deps: CallDeps
  readonly #peer: PeerId
  readonly #name: string
  readonly #options: CallOptions
  readonly #release: () => void
  #sourceFailure: unknown
  /** The header of a reply whose body has not been read yet. */
  #header: ResponseHeader | undefined

  static async open(deps: CallDeps, peer: PeerId, name: string, options: CallOptions): Promise<OutgoingCall> {
    const { limiter, canReuse, pool } = deps
    options.signal?.throwIfAborted()
    const isReusable = canReuse(peer)
    const free = limiter.takeFree(peer)
    // Fast path: an idle stream from an earlier call is usually available, so nothing needs to be awaited.
    const idle = free === undefined ? undefined : pool.take(peer)
    if (free !== undefined && idle !== undefined) return new OutgoingCall(idle, deps, peer, name, options, free)
    return OutgoingCall.#connect(deps, peer, name, options, isReusable, free)
  }

  /**
   * Waits for a slot in the peer's concurrency limit, and opens a stream. If the caller already has a slot, `free` is
   * the function that releases it.
   */
  static async #connect(
    deps: CallDeps,
    peer: PeerId,
    name: string,
    options: CallOptions,
    isReusable: boolean,
    free: (() => void) | undefined,
  ): Promise<OutgoingCall> {
    const { clock, limiter, timeouts, protocol, pool } = deps
    const { signal, timeoutMs } = options
    const timeout = new AbortController()
    const abortAfter = (ms: number): Timer =>
      clock.schedule(ms, () => timeout.abort(new Error(`no connection within ${ms} ms`)), { ref: true })
    let timer = timeoutMs === undefined ? undefined : abortAfter(timeoutMs)
    let release = free ?? (() => {})
    try {
      const combined = signal === undefined ? timeout.signal : AbortSignal.any([signal, timeout.signal])
      if (free === undefined) release = await limiter.take(peer, combined)
      // The default timeout only starts here, so that time spent queuing behind other calls does not count.
      timer ??= abortAfter(timeouts.stallMs)
      const open = () => deps.openStream(peer, isReusable ? pool.protocol : protocol, { signal: combined })
      const channel = pool.take(peer) ?? new Channel(await open())
      return new OutgoingCall(channel, deps, peer, name, options, release)
    } catch (err) {
      release()
      signal?.throwIfAborted()
      if (isClusterError(err)) throw err
      const error = timeout.signal.aborted ? errorText(timeout.signal.reason) : errorText(err)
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
    deps: CallDeps,
    peer: PeerId,
    name: string,
    options: CallOptions,
    release: () => void,
  ) {
    this.#channel = channel
    this.#deps = deps
    this.#peer = peer
    this.#name = name
    this.#options = options
    this.#release = release
    const { stream } = channel
    stream.addEventListener('close', this.#detach)
    if (stream.status !== 'open') release()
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

  get #isKept(): boolean {
    return this.#stream.protocol === this.#deps.pool.protocol
  }

  readonly #cancel = (): void => this.#stream.abort(new Error('the call was cancelled'))

  /** Releases the call's concurrency slot and removes its listeners, once the call no longer needs the stream. */
  readonly #detach = (): void => {
    this.#release()
    this.#stream.removeEventListener('close', this.#detach)
    this.#options.signal?.removeEventListener('abort', this.#cancel)
  }

  /**
   * Sends a unary call, and reads replies until `isLast` returns true. Only a batch of calls gets more than one reply.
   */
  unary<A, R>(method: UnaryMethod<A, R>, arg: A, isLast: (reply: R) => boolean = () => true): Promise<R> {
    return this.#guarded(async () => {
      this.#writer.send((writer) => {
        serviceIdCodec.write(writer, this.#service())
        method.arg.write(writer, arg)
      })
      // Do not half-close before the reply arrives: a Go peer would cancel the call.
      const { timeoutMs } = this.#options
      const read = (): Promise<R> => this.#reply(method.reply, method.replyBytesMax)
      let reply: R
      do reply = await (timeoutMs === undefined ? read() : this.#withTimeout(timeoutMs, 'no reply', read))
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
    // Avoid an unhandled rejection. `sending` is awaited below, and if it fails before then, reading the replies fails
    // too.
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
      if (!call.#keep()) call.#done()
    } finally {
      if (!isComplete) call.#stream.abort(new Error('the call was cancelled'))
    }
  }

  /**
   * Waits for the next reply, and returns it together with any further replies that have already arrived. Returns an
   * empty array at the end of the stream.
   */
  async #nextReplies<A, R>(method: StreamingMethod<A, R>): Promise<readonly R[]> {
    const reader = this.#reader
    const read = async (): Promise<R[]> => {
      if (await this.#repliesEnded(method.replyBytesMax)) return []
      return [await this.#reply(method.reply, method.replyBytesMax, false)]
    }
    const { timeoutMs } = this.#options
    const replies = await (timeoutMs === undefined ? read() : this.#withTimeout(timeoutMs, 'no reply', read))
    if (replies.length === 0) return replies
    while (reader.isReady(method.replyBytesMax)) {
      const header = reader.readNow(responseCodec)
      if (header.error !== '' || (this.#isKept && isEndOfReplies(header)) || !reader.isReady(method.replyBytesMax)) {
        this.#header = header
        break
      }
      replies.push(reader.readNow(method.reply))
    }
    return replies
  }

  async #repliesEnded(maxBytes: number): Promise<boolean> {
    if (!this.#isKept) return this.#header === undefined && this.#reader.ended()
    this.#header ??= await this.#reader.read(responseCodec, maxBytes)
    return isEndOfReplies(this.#header)
  }

  async #reply<R>(codec: Codec<R>, maxBytes: number, hasBodyOnError = true): Promise<R> {
    const header = this.#header ?? (await this.#reader.read(responseCodec, maxBytes))
    this.#header = undefined
    if (header.error === '') return this.#reader.read(codec, maxBytes)
    if (hasBodyOnError) await this.#skipBody(maxBytes)
    throw new RemoteFailure(header)
  }

  /** Skips the body that follows an error: a partial reply, nil, or nothing at all. */
  async #skipBody(maxBytes: number): Promise<void> {
    try {
      await this.#reader.read(ignored(), maxBytes)
    } catch {
      // Ignore a failure to read the body. The header has already delivered the remote error, so the body is not
      // needed.
    }
  }

  async #sendAll<A, R>(method: StreamingMethod<A, R>, args: AsyncIterable<A> | Iterable<A>): Promise<void> {
    try {
      this.#writer.send((writer) => serviceIdCodec.write(writer, this.#service()))
      for await (const arg of args) {
        if (this.#stream.writeStatus !== 'writable') return
        const hasRoom = this.#writer.send((writer) => {
          if (this.#isKept) writer.bool(true)
          method.arg.write(writer, arg)
        })
        if (hasRoom) continue
        // Wait for the remote peer to read the arguments. There is no timeout, because that peer may be waiting for its
        // IPFS daemon to finish garbage collection. If the peer is down, libp2p closes the connection after a failed
        // ping.
        await this.#writer.drained()
      }
      if (!this.#isKept) await this.#writer.close()
      else if (this.#stream.writeStatus === 'writable') {
        this.#writer.send((writer) => writer.bool(false))
        this.#writer.flush()
      }
    } catch (err) {
      // If the stream is still open, the error came from `args`, and is rethrown to the caller.
      if (this.#stream.status === 'open') this.#sourceFailure = err
      this.#stream.abort(asError(err))
      throw err
    }
  }

  #service(): ResponseHeader['service'] {
    const dot = this.#name.indexOf('.')
    return { service: this.#name.slice(0, dot), method: this.#name.slice(dot + 1) }
  }

  /** Runs one step of the call, and maps any error to one of those documented on `RpcClient`. */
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

  /** Puts the stream back into the pool. Returns false if the stream cannot be reused. */
  #keep(): boolean {
    if (!this.#isKept) return false
    this.#detach()
    return this.#deps.pool.put(this.#peer, this.#channel)
  }

  /** Closes the stream in the background. */
  #done(): void {
    this.#writer
      .close()
      .then(() => finish(this.#deps.clock, this.#deps.timeouts.lingerMs, this.#stream))
      .catch((err: unknown) => this.#stream.abort(asError(err)))
  }

  #withTimeout<T>(ms: number, what: string, work: () => Promise<T>): Promise<T> {
    return withinOrAbort(this.#deps.clock, ms, this.#stream, what, work)
  }
}

/** The remote peer replied with an error. */
class RemoteFailure extends Error {
  readonly header: ResponseHeader

  constructor(header: ResponseHeader) {
    super(header.error)
    this.header = header
  }
}
