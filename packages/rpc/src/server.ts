import { type Clock, errorText, type Logger, type PeerId } from '@cluster/interface'
import { type Codec, ignored, MsgpackError } from '@cluster/msgpack'
import { FrameWriter, STREAM_LIMITS, StreamReader } from '@cluster/msgpack/stream'
import { asError, silentLogger, systemClock, withinOrAbort } from '@cluster/runtime'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { BATCH_MARK, batchMethod, outcomesOf } from './batch.ts'
import { keptProtocol, type ResponseHeader, responseCodec, SERVICE_ID_BYTES_MAX, serviceIdCodec } from './header.ts'
import type { CallContext, Handlers, Method, Methods, StreamingMethod, UnaryMethod } from './methods.ts'
import { type Failure, failureOf, NOT_FOUND, notAuthorized, serverFailure } from './remote-error.ts'
import { finish, patienceOf, type StreamTimeouts } from './timeouts.ts'

export interface RpcServerDeps<M extends Methods> {
  readonly libp2p: Pick<Libp2p, 'handle' | 'unhandle'>
  readonly protocol: string
  readonly methods: M
  readonly handlers: Handlers<NoInfer<M>>
  /**
   * Whether a peer may call trusted methods. It is called before the argument is read. If it throws, the caller gets
   * the error. By default no peer is trusted.
   */
  readonly isTrusted?: (peer: PeerId) => boolean | Promise<boolean>
  readonly clock?: Clock
  /** Default: nothing is logged. */
  readonly logger?: Logger
}

type UnaryHandler = (arg: unknown, context: CallContext) => Promise<unknown>
type StreamingHandler = (args: AsyncIterable<unknown>, context: CallContext) => AsyncIterable<unknown>

/** Serves one call on each stream (docs/go/rpc.md#streams), or with `keptProtocol` many, one after the other. */
export class RpcServer<M extends Methods> {
  readonly #deps: Required<RpcServerDeps<M>>
  readonly #patience: StreamTimeouts
  readonly #services: ReadonlySet<string>
  readonly #streams = new Map<Stream, Promise<void>>()
  #openCalls = 0

  constructor(deps: RpcServerDeps<M>, patience: Partial<StreamTimeouts> = {}) {
    this.#deps = { isTrusted: () => false, clock: systemClock, logger: silentLogger, ...deps }
    this.#patience = patienceOf(patience)
    this.#services = new Set(Object.keys(deps.methods).map((name) => name.slice(0, name.indexOf('.'))))
  }

  /** The number of calls that are being served. */
  get openCalls(): number {
    return this.#openCalls
  }

  async start(): Promise<void> {
    const { libp2p, protocol } = this.#deps
    await libp2p.handle([protocol, keptProtocol(protocol)], this.#serve, STREAM_LIMITS)
  }

  /** Stops serving, and cancels all calls. */
  async stop(): Promise<void> {
    const { libp2p, protocol } = this.#deps
    await libp2p.unhandle([protocol, keptProtocol(protocol)])
    for (const stream of this.#streams.keys()) stream.abort(new Error('the server has stopped'))
    await Promise.all(this.#streams.values())
  }

  readonly #serve = (stream: Stream, connection: Connection): void => {
    const from = connection.remotePeer.toString()
    const calls = this.#serveStream(stream, from).catch((err: unknown) => {
      stream.abort(asError(err))
      this.#deps.logger.debug('a call was broken off', { peer: from, why: errorText(err) })
    })
    this.#streams.set(stream, calls)
    void calls.finally(() => this.#streams.delete(stream))
  }

  async #serveStream(stream: Stream, from: PeerId): Promise<void> {
    const { clock, protocol } = this.#deps
    const reader = new StreamReader(stream, { maxValueBytes: SERVICE_ID_BYTES_MAX * 2 })
    const writer = new FrameWriter(stream)
    const isKept = stream.protocol === keptProtocol(protocol)
    let canGoOn: boolean
    do {
      if (isKept && (await reader.ended())) break
      this.#openCalls++
      try {
        canGoOn = await this.#answer({ stream, reader, writer, isKept }, from)
      } finally {
        this.#openCalls--
      }
    } while (canGoOn)
    if (isKept)
      await withinOrAbort(clock, this.#patience.stallMs, stream, 'the caller takes no reply', () => writer.close())
    await finish(clock, this.#patience.lingerMs, stream)
  }

  /** Serves the next call. True if the stream can be used for another one. */
  async #answer(ends: Ends, from: PeerId): Promise<boolean> {
    const { clock } = this.#deps
    const { stream, reader } = ends
    const id = reader.isReady()
      ? reader.readNow(serviceIdCodec)
      : await withinOrAbort(clock, this.#patience.argMs, stream, 'no call', () => reader.read(serviceIdCodec))
    const call = new Call(ends, id, this.#patience, clock)
    const isBatch = id.method.endsWith(BATCH_MARK)
    const name = `${id.service}.${isBatch ? id.method.slice(0, -BATCH_MARK.length) : id.method}`
    const method = Object.hasOwn(this.#deps.methods, name) ? this.#deps.methods[name] : undefined
    try {
      if (method === undefined || (isBatch && !(method.kind === 'unary' && method.isBatched))) {
        const isService = this.#services.has(id.service)
        const what = isService ? `method ${id.method}` : `service ${id.service}`
        return await call.fail(serverFailure(`${NOT_FOUND} ${what}`))
      }
      if (method.kind === 'closed') return await call.fail(notAuthorized(name))
      const refusal = await this.#refusalOf(name, method, from)
      if (refusal !== undefined) return await call.fail(refusal)
      const context = { from, signal: call.signal }
      // `Handlers<M>` ensures that there is a handler of the right type for each method. TypeScript cannot infer it here.
      const handler = (this.#deps.handlers as Record<string, unknown>)[name]
      if (method.kind === 'unary')
        return await call[isBatch ? 'batch' : 'unary'](method, handler as UnaryHandler, context)
      return await call.streaming(method, handler as StreamingHandler, context)
    } finally {
      call.detach()
    }
  }

  async #refusalOf(name: string, { access }: Method, from: PeerId): Promise<Failure | undefined> {
    if (access === 'open') return undefined
    try {
      return (await this.#deps.isTrusted(from)) ? undefined : notAuthorized(name)
    } catch (err) {
      return failureOf(err)
    }
  }
}

/** A stream with its reader and writer. */
interface Ends {
  readonly stream: Stream
  readonly reader: StreamReader
  readonly writer: FrameWriter
  /** Whether another call may follow a unary one. */
  readonly isKept: boolean
}

/** One call whose name was read. `unary`, `batch` and `streaming` give true if the stream can be used for another call. */
class Call {
  readonly #ends: Ends
  readonly #service: ResponseHeader['service']
  /** The encoded header of replies without an error. */
  readonly #success: Uint8Array
  readonly #patience: StreamTimeouts
  readonly #clock: Clock
  readonly #cancelled = new AbortController()
  /** Milliseconds that the caller may take to receive a reply. */
  #replyMs: number
  #onGone: (reason: Error) => void = () => {}

  constructor(ends: Ends, service: ResponseHeader['service'], patience: StreamTimeouts, clock: Clock) {
    this.#ends = ends
    this.#service = service
    this.#success = responseCodec.encode({ service, ...SUCCESS })
    this.#patience = patience
    this.#replyMs = patience.stallMs
    this.#clock = clock
    ends.stream.addEventListener('close', this.#gone)
    if (ends.stream.status !== 'open') this.#gone()
  }

  readonly #gone = (): void => {
    const reason = new Error('the caller is gone')
    this.#cancelled.abort(reason)
    this.#onGone(reason)
  }

  /** Call this at the end of the call: the stream may be used for another one. */
  detach(): void {
    this.#ends.stream.removeEventListener('close', this.#gone)
  }

  get signal(): AbortSignal {
    return this.#cancelled.signal
  }

  unary(method: UnaryMethod<unknown, unknown>, handler: UnaryHandler, context: CallContext): Promise<boolean> {
    return this.#withArg(method, async (arg) =>
      this.#send(SUCCESS, method.reply, await this.#unlessGone(handler(arg, context))),
    )
  }

  batch(method: UnaryMethod<unknown, unknown>, handler: UnaryHandler, context: CallContext): Promise<boolean> {
    return this.#withArg(batchMethod, (args) => {
      const outcomes = outcomesOf(method, args, (arg) => handler(arg, context))
      return this.#unlessGone(this.#sendAll(batchMethod.reply, outcomes))
    })
  }

  /** Reads the one argument of a call, and lets `answer` send the replies. */
  async #withArg<A>(method: UnaryMethod<A, unknown>, answer: (arg: A) => Promise<void>): Promise<boolean> {
    let arg: A
    try {
      const { stream, reader } = this.#ends
      // Mostly the argument has come with the name, and needs no timer.
      arg = reader.isReady(method.argBytesMax)
        ? reader.readNow(method.arg)
        : await withinOrAbort(this.#clock, this.#patience.argMs, stream, 'no argument', () =>
            reader.read(method.arg, method.argBytesMax),
          )
    } catch (err) {
      if (!(err instanceof MsgpackError)) throw err
      return this.fail(serverFailure(`msgpack decode error: ${err.message}`))
    }
    try {
      await answer(arg)
    } catch (err) {
      this.signal.throwIfAborted()
      return this.fail(failureOf(err))
    }
    if (this.#ends.isKept) return true
    return this.#close()
  }

  async streaming(
    method: StreamingMethod<unknown, unknown>,
    handler: StreamingHandler,
    context: CallContext,
  ): Promise<boolean> {
    this.#replyMs = this.#patience.pauseMs
    const args = new Arguments(this.#ends.reader, method)
    const replies = handler(args.read(), context)[Symbol.asyncIterator]()
    try {
      await this.#unlessGone(this.#sendAll(method.reply, replies))
    } catch (err) {
      // This is not awaited: the handler may hang, and the caller need not wait for it.
      replies.return?.().catch(() => {})
      this.signal.throwIfAborted()
      return this.fail(args.failure === undefined ? failureOf(err) : serverFailure(args.failure))
    }
    return this.#close()
  }

  /** Answers with an error and a nil body. */
  async fail(failure: Failure): Promise<false> {
    await this.#send(failure, ignored(), undefined)
    return this.#close()
  }

  /** Waits for the work of a handler, but not longer than the caller is there. Only one at a time. */
  #unlessGone<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#onGone = reject
      if (this.signal.aborted) reject(this.signal.reason)
      work.then(resolve, reject)
    })
  }

  async #sendAll(codec: Codec<unknown>, replies: AsyncIterator<unknown>): Promise<void> {
    while (!this.signal.aborted) {
      const { done, value } = await replies.next()
      if (done) return
      if (!this.signal.aborted && !this.#write(SUCCESS, codec, value)) await this.#room()
    }
  }

  async #send<T>(outcome: Failure, codec: Codec<T>, body: T): Promise<void> {
    if (!this.#write(outcome, codec, body)) await this.#room()
  }

  /** If it gives false, await `#room` before the next reply. */
  #write<T>(outcome: Failure, codec: Codec<T>, body: T): boolean {
    return this.#ends.writer.send((writer) => {
      if (outcome === SUCCESS) writer.verbatim(this.#success)
      else responseCodec.write(writer, { service: this.#service, ...outcome })
      codec.write(writer, body)
    })
  }

  async #room(): Promise<void> {
    await this.#patiently('the caller takes no reply', () => this.#ends.writer.drained())
  }

  async #close(): Promise<false> {
    await this.#patiently('the caller takes no reply', () => this.#ends.writer.close())
    return false
  }

  #patiently<T>(what: string, work: () => Promise<T>): Promise<T> {
    return withinOrAbort(this.#clock, this.#replyMs, this.#ends.stream, what, work)
  }
}

const SUCCESS: Failure = { error: '', errorType: 0, code: '', data: '' }

/** The arguments of a streaming call. `failure` is set if they cannot be read, even if the handler hides the error. */
class Arguments {
  readonly #reader: StreamReader
  readonly #method: StreamingMethod<unknown, unknown>
  failure: string | undefined

  constructor(reader: StreamReader, method: StreamingMethod<unknown, unknown>) {
    this.#reader = reader
    this.#method = method
  }

  async *read(): AsyncGenerator<unknown> {
    try {
      while (!(await this.#reader.ended())) yield await this.#reader.read(this.#method.arg, this.#method.argBytesMax)
    } catch (err) {
      if (err instanceof MsgpackError) this.failure = `msgpack decode error: ${err.message}`
      throw err
    }
  }
}
