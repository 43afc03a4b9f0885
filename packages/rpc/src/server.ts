import { type Clock, errorText, type Logger, type PeerId } from '@cluster/interface'
import { type Codec, ignored, MsgpackError } from '@cluster/msgpack'
import { FrameWriter, STREAM_LIMITS, StreamReader } from '@cluster/msgpack/stream'
import { asError, silentLogger, systemClock, withinOrAbort } from '@cluster/runtime'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { Arguments } from './arguments.ts'
import { BATCH_MARK, batchMethod, outcomesOf } from './batch.ts'
import {
  bulkProtocol,
  type Carrier,
  END_OF_REPLIES,
  keptProtocol,
  keptStreamingProtocol,
  type ResponseHeader,
  responseCodec,
  SERVICE_ID_BYTES_MAX,
  serviceIdCodec,
} from './header.ts'
import type { CallContext, Handlers, Method, Methods, StreamingMethod, UnaryMethod } from './methods.ts'
import { type Failure, failureOf, NOT_FOUND, notAuthorized, serverFailure } from './remote-error.ts'
import { finish, type StreamTimeouts, withDefaultTimeouts } from './timeouts.ts'

export interface IncomingCall {
  readonly from: PeerId
  /** The name of the method, such as `Cluster.ID`. */
  readonly name: string
  /** The same object for all calls over one connection. */
  readonly connection: object
}

export interface RpcServerDeps<M extends Methods> {
  readonly libp2p: Pick<Libp2p, 'handle' | 'unhandle'>
  readonly protocol: string
  readonly methods: M
  readonly handlers: Handlers<NoInfer<M>>
  /**
   * Whether a peer may call methods with `trusted` access. The server calls this function before reading the argument,
   * and sends any error that it throws to the caller. By default no peer is trusted.
   */
  readonly isTrusted?: (peer: PeerId) => boolean | Promise<boolean>
  /** Runs before each authorized call. A returned promise delays the call, and its error is sent to the caller. */
  readonly beforeCall?: (call: IncomingCall) => Promise<void> | undefined
  /** Lets trusted peers call bulk methods over this carrier. */
  readonly carrier?: Carrier | undefined
  readonly clock?: Clock
  /** Default: nothing is logged. */
  readonly logger?: Logger
}

const TRUST_CHECK_MS = 1_000

type UnaryHandler = (arg: unknown, context: CallContext) => Promise<unknown>
type StreamingHandler = (args: AsyncIterable<unknown>, context: CallContext) => AsyncIterable<unknown>

/**
 * An RPC server. Like Go, it serves one call per stream (docs/internals/go/rpc.md#streams). If a stream uses the protocol variant
 * from `keptProtocol` or `keptStreamingProtocol`, it can carry several calls in a row.
 */
export class RpcServer<M extends Methods> {
  readonly #deps: Required<RpcServerDeps<M>>
  readonly #timeouts: StreamTimeouts
  readonly #services: ReadonlySet<string>
  readonly #streams = new Map<Stream, Promise<void>>()
  #openCalls = 0

  constructor(deps: RpcServerDeps<M>, timeouts: Partial<StreamTimeouts> = {}) {
    this.#deps = {
      isTrusted: () => false,
      beforeCall: () => undefined,
      carrier: undefined,
      clock: systemClock,
      logger: silentLogger,
      ...deps,
    }
    this.#timeouts = withDefaultTimeouts(timeouts)
    this.#services = new Set(Object.keys(deps.methods).map((name) => name.slice(0, name.indexOf('.'))))
  }

  /** The number of calls in progress. */
  get openCalls(): number {
    return this.#openCalls
  }

  async start(): Promise<void> {
    await this.#deps.libp2p.handle(this.#protocols, this.#serve, STREAM_LIMITS)
  }

  /** Stops serving, and cancels all calls. */
  async stop(): Promise<void> {
    await this.#deps.libp2p.unhandle(this.#protocols)
    for (const stream of this.#streams.keys()) stream.abort(new Error('the server has stopped'))
    await Promise.all(this.#streams.values())
  }

  get #protocols(): string[] {
    const { protocol, carrier } = this.#deps
    const bulk = carrier === undefined ? [] : [bulkProtocol(protocol)]
    return [protocol, keptProtocol(protocol), keptStreamingProtocol(protocol), ...bulk]
  }

  readonly #serve = (stream: Stream, connection: Connection): void => {
    const from = connection.remotePeer.toString()
    const calls = this.#serveStream(stream, from, connection).catch((err: unknown) => {
      stream.abort(asError(err))
      this.#deps.logger.debug('call aborted', { peer: from, why: errorText(err) })
    })
    this.#streams.set(stream, calls)
    void calls.finally(() => this.#streams.delete(stream))
  }

  /** A peer keeps the carrier only while it is trusted. Without it, its calls are still answered, or refused. */
  async #carried(stream: Stream, from: PeerId, carrier: Carrier): Promise<Stream> {
    const { clock, isTrusted } = this.#deps
    // If the check throws, each call reports that.
    const isAllowed = () =>
      Promise.resolve(from)
        .then(isTrusted)
        .catch(() => false)
    if (!(await isAllowed())) return carrier.carry(stream, false)
    const check = async () => {
      if (!(await isAllowed())) stream.abort(new Error(`${from} is no longer trusted`))
      else if (stream.status === 'open') clock.schedule(TRUST_CHECK_MS, () => void check())
    }
    clock.schedule(TRUST_CHECK_MS, () => void check())
    return carrier.carry(stream, true)
  }

  async #serveStream(opened: Stream, from: PeerId, connection: Connection): Promise<void> {
    const { clock, protocol, carrier } = this.#deps
    const isBulk = carrier !== undefined && opened.protocol === bulkProtocol(protocol)
    const stream = isBulk ? await this.#carried(opened, from, carrier) : opened
    const reader = new StreamReader(stream, { maxValueBytes: SERVICE_ID_BYTES_MAX * 2 })
    const writer = new FrameWriter(stream)
    const isDelimited = isBulk || stream.protocol === keptStreamingProtocol(protocol)
    const isKept = isDelimited || stream.protocol === keptProtocol(protocol)
    let canReuse: boolean
    do {
      if (isKept && (await reader.ended())) break
      this.#openCalls++
      try {
        canReuse = await this.#serveCall({ stream, reader, writer, isKept, isDelimited }, from, connection)
      } finally {
        this.#openCalls--
      }
    } while (canReuse)
    if (isKept)
      await withinOrAbort(clock, this.#timeouts.stallMs, stream, 'the caller did not read the reply', () =>
        writer.close(),
      )
    await finish(clock, this.#timeouts.lingerMs, stream)
  }

  /** Serves the next call. Returns true if the stream can be reused. */
  async #serveCall(io: CallStream, from: PeerId, connection: Connection): Promise<boolean> {
    const { clock } = this.#deps
    const { stream, reader } = io
    const id = reader.isReady()
      ? reader.readNow(serviceIdCodec)
      : await withinOrAbort(clock, this.#timeouts.argMs, stream, 'no call', () => reader.read(serviceIdCodec))
    const call = new Call(io, id, this.#timeouts, clock)
    const isBatch = id.method.endsWith(BATCH_MARK)
    const name = `${id.service}.${isBatch ? id.method.slice(0, -BATCH_MARK.length) : id.method}`
    const method = Object.hasOwn(this.#deps.methods, name) ? this.#deps.methods[name] : undefined
    // `Handlers<M>` guarantees that a handler has the type of its method, but TypeScript cannot infer that here.
    const handler = (this.#deps.handlers as Record<string, unknown>)[name]
    const isServed = method !== undefined && (handler !== undefined || method.kind === 'closed')
    try {
      if (!isServed || (isBatch && !(method.kind === 'unary' && method.isBatched))) {
        const isService = this.#services.has(id.service)
        const what = isService ? `method ${id.method}` : `service ${id.service}`
        return await call.fail(serverFailure(`${NOT_FOUND} ${what}`))
      }
      if (method.kind === 'closed') return await call.fail(notAuthorized(name))
      const refusal = await this.#refusalOf({ from, name, connection }, method, call)
      if (refusal !== undefined) return await call.fail(refusal)
      const context = { from, signal: call.signal }
      if (method.kind === 'unary')
        return await call[isBatch ? 'batch' : 'unary'](method, handler as UnaryHandler, context)
      return await call.streaming(method, handler as StreamingHandler, context)
    } finally {
      call.detach()
    }
  }

  async #refusalOf(incoming: IncomingCall, { access }: Method, call: Call): Promise<Failure | undefined> {
    const { isTrusted, beforeCall } = this.#deps
    try {
      if (access !== 'open' && !(await isTrusted(incoming.from))) return notAuthorized(incoming.name)
      const delay = beforeCall(incoming)
      if (delay !== undefined) await delay.then(() => call.signal.throwIfAborted())
      return undefined
    } catch (err) {
      return failureOf(err)
    }
  }
}

/** A stream with its reader and writer. */
interface CallStream {
  readonly stream: Stream
  readonly reader: StreamReader
  readonly writer: FrameWriter
  /** Whether the stream stays open for another call after a unary call. */
  readonly isKept: boolean
  /** Whether the ends of a streaming call's arguments and replies are marked, so that the stream stays open after it. */
  readonly isDelimited: boolean
}

/**
 * An incoming call whose header has been read. The methods `unary`, `batch` and `streaming` serve the call, and return
 * true if its stream can be reused.
 */
class Call {
  readonly #io: CallStream
  readonly #service: ResponseHeader['service']
  /** The pre-encoded header of successful replies. */
  readonly #success: Uint8Array
  readonly #timeouts: StreamTimeouts
  readonly #clock: Clock
  readonly #cancelled = new AbortController()
  /** How long the caller may take to read a reply. */
  #replyMs: number
  #onGone: (reason: Error) => void = () => {}

  constructor(io: CallStream, service: ResponseHeader['service'], timeouts: StreamTimeouts, clock: Clock) {
    this.#io = io
    this.#service = service
    this.#success = responseCodec.encode({ service, ...SUCCESS })
    this.#timeouts = timeouts
    this.#replyMs = timeouts.stallMs
    this.#clock = clock
    io.stream.addEventListener('close', this.#gone)
    if (io.stream.status !== 'open') this.#gone()
  }

  readonly #gone = (): void => {
    const reason = new Error('the caller is gone')
    this.#cancelled.abort(reason)
    this.#onGone(reason)
  }

  /**
   * Removes this call's listeners from the stream. Must be called when the call ends, because the stream may be reused.
   */
  detach(): void {
    this.#io.stream.removeEventListener('close', this.#gone)
  }

  get signal(): AbortSignal {
    return this.#cancelled.signal
  }

  unary(method: UnaryMethod<unknown, unknown>, handler: UnaryHandler, context: CallContext): Promise<boolean> {
    return this.#withArg(method, async (arg) => {
      const reply = await this.#unlessGone(handler(arg, context))
      const hasRoom = this.#write(SUCCESS, method.reply, reply)
      method.release?.(reply)
      if (!hasRoom) await this.#drained()
    })
  }

  batch(method: UnaryMethod<unknown, unknown>, handler: UnaryHandler, context: CallContext): Promise<boolean> {
    return this.#withArg(batchMethod, (args) => {
      const outcomes = outcomesOf(method, args, (arg) => handler(arg, context))
      return this.#unlessGone(this.#sendAll(batchMethod.reply, outcomes))
    })
  }

  /** Reads the single argument of a call, and lets `respond` send the replies. */
  async #withArg<A>(method: UnaryMethod<A, unknown>, respond: (arg: A) => Promise<void>): Promise<boolean> {
    let arg: A
    try {
      const { stream, reader } = this.#io
      // The argument usually arrives with the header, in which case no timer is needed.
      arg = reader.isReady(method.argBytesMax)
        ? reader.readNow(method.arg)
        : await withinOrAbort(this.#clock, this.#timeouts.argMs, stream, 'no argument', () =>
            reader.read(method.arg, method.argBytesMax),
          )
    } catch (err) {
      if (!(err instanceof MsgpackError)) throw err
      return this.fail(serverFailure(`msgpack decode error: ${err.message}`))
    }
    try {
      await respond(arg)
    } catch (err) {
      this.signal.throwIfAborted()
      return this.fail(failureOf(err))
    }
    if (this.#io.isKept) return true
    return this.#close()
  }

  async streaming(
    method: StreamingMethod<unknown, unknown>,
    handler: StreamingHandler,
    context: CallContext,
  ): Promise<boolean> {
    this.#replyMs = this.#timeouts.pauseMs
    const args = new Arguments(this.#io.reader, method, this.#io.isDelimited)
    const replies = handler(args.read(), context)[Symbol.asyncIterator]()
    try {
      await this.#unlessGone(this.#sendAll(method.reply, replies))
    } catch (err) {
      // Close the handler's iterator without awaiting it, because the handler may hang and must not delay the caller.
      replies.return?.().catch(() => {})
      this.signal.throwIfAborted()
      if (args.failure !== undefined) return this.fail(serverFailure(args.failure))
      if (!this.#io.isDelimited) return this.fail(failureOf(err))
      // The caller closes the stream once it has read the error. Closing it here would give a slow caller only
      // `lingerMs` to read the earlier replies.
      await this.#send(failureOf(err), ignored(), undefined)
      await this.#endDelimited(args)
      return true
    }
    if (!this.#io.isDelimited) return this.#close()
    await this.#endDelimited(args)
    this.#io.writer.send((writer) => responseCodec.write(writer, END_OF_REPLIES))
    this.#io.writer.flush()
    return true
  }

  /** Does what closing the stream would do: aborts the handler's signal, and discards the arguments that it left. */
  async #endDelimited(args: Arguments): Promise<void> {
    this.#cancelled.abort(CALL_ENDED)
    if (args.isEnded) return
    await withinOrAbort(this.#clock, this.#timeouts.lingerMs, this.#io.stream, 'no end of the arguments', () =>
      args.discardRest(),
    )
  }

  /** Replies with an error and a nil body. */
  async fail(failure: Failure): Promise<false> {
    await this.#send(failure, ignored(), undefined)
    return this.#close()
  }

  /** Awaits a handler, but rejects as soon as the caller disconnects. Must not be called concurrently. */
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
      if (!this.signal.aborted && !this.#write(SUCCESS, codec, value)) await this.#drained()
    }
  }

  async #send<T>(outcome: Failure, codec: Codec<T>, body: T): Promise<void> {
    if (!this.#write(outcome, codec, body)) await this.#drained()
  }

  /** Writes one reply. If the result is false, the send buffer is full: await `#drained` before the next reply. */
  #write<T>(outcome: Failure, codec: Codec<T>, body: T): boolean {
    return this.#io.writer.send((writer) => {
      if (outcome === SUCCESS) writer.verbatim(this.#success)
      else responseCodec.write(writer, { service: this.#service, ...outcome })
      codec.write(writer, body)
    })
  }

  async #drained(): Promise<void> {
    await this.#withTimeout('the caller did not read the reply', () => this.#io.writer.drained())
  }

  async #close(): Promise<false> {
    await this.#withTimeout('the caller did not read the reply', () => this.#io.writer.close())
    return false
  }

  #withTimeout<T>(what: string, work: () => Promise<T>): Promise<T> {
    return withinOrAbort(this.#clock, this.#replyMs, this.#io.stream, what, work)
  }
}

const CALL_ENDED = new Error('the call has ended')
const SUCCESS: Failure = { error: '', errorType: 0, code: '', data: '' }
