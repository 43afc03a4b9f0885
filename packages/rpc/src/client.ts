import type { Clock, PeerId } from '@cluster/interface'
import type { OpenStream } from '@cluster/msgpack/stream'
import { systemClock } from '@cluster/runtime'
import { BATCH_MARK } from './batch.ts'
import { BatchSender } from './batch-sender.ts'
import { CallLimiter, GO_CONCURRENCY } from './call-limiter.ts'
import { bulkProtocol, type Carrier, keptProtocol, keptStreamingProtocol } from './header.ts'
import type { ArgOf, Methods, ReplyOf, StreamingMethod, StreamingName, UnaryMethod, UnaryName } from './methods.ts'
import { type CallDeps, type CallOptions, OutgoingCall } from './outgoing-call.ts'
import { StreamPool } from './stream-pool.ts'
import { type StreamTimeouts, withDefaultTimeouts } from './timeouts.ts'

export interface RpcClientDeps<M extends Methods> {
  readonly methods: M
  readonly protocol: string
  readonly openStream: OpenStream
  /**
   * Whether a peer is known to support a protocol. The client reuses streams for consecutive calls if the peer supports
   * `keptProtocol(protocol)`, as all TypeScript peers do, or `keptStreamingProtocol(protocol)`. Undefined, the
   * default, means that the peer is not identified.
   */
  readonly speaks?: (peer: PeerId, protocol: string) => boolean | undefined
  readonly carrier?: Carrier | undefined
  readonly clock?: Clock
}

/**
 * Calls methods on other peers. If the signal aborts, the call is also cancelled on the remote peer, and throws the
 * signal's reason. Other errors are:
 *
 * - PEER_UNREACHABLE: the call was not sent.
 * - RPC_LOST: the call was sent, but no reply arrived.
 * - RPC_NOT_AUTHORIZED: the remote peer denied access.
 * - The ClusterError that the remote handler threw, or RPC_FAILED with the message of any other error.
 */
export class RpcClient<M extends Methods> {
  readonly #deps: RpcClientDeps<M> & { readonly clock: Clock }
  readonly #timeouts: StreamTimeouts
  /** Whether a peer is known to be a TypeScript peer, and so has methods that Go peers lack. */
  readonly isOurs = (peer: PeerId): boolean => this.#deps.speaks?.(peer, keptProtocol(this.#deps.protocol)) ?? false
  /**
   * False only for a peer that is known to serve the protocol as Go does. A peer that was identified before its server
   * started lists none of the protocols, and may be either.
   */
  readonly mayBeOurs = (peer: PeerId): boolean => this.isOurs(peer) || !this.#deps.speaks?.(peer, this.#deps.protocol)
  /**
   * Each kind of call has its own concurrency limit, so that long streams cannot block unary calls. The kinds are
   * `unary`, `list` (the replies are streamed) and `upload` (the arguments are streamed).
   */
  readonly #limiters = {
    unary: new CallLimiter(GO_CONCURRENCY.unary, this.isOurs),
    list: new CallLimiter(GO_CONCURRENCY.list, this.isOurs),
    upload: new CallLimiter(GO_CONCURRENCY.upload, this.isOurs),
  }
  readonly #unary: CallDeps
  readonly #streamingPool: StreamPool
  readonly #bulkPool: StreamPool
  readonly #batches: BatchSender

  constructor(deps: RpcClientDeps<M>, timeouts: Partial<StreamTimeouts> = {}) {
    this.#deps = { clock: systemClock, ...deps }
    this.#timeouts = withDefaultTimeouts(timeouts)
    const { protocol, clock } = this.#deps
    this.#unary = this.#callDeps(this.#limiters.unary, new StreamPool(keptProtocol(protocol), clock))
    this.#streamingPool = new StreamPool(keptStreamingProtocol(protocol), clock)
    this.#bulkPool = new StreamPool(bulkProtocol(protocol), clock)
    this.#batches = new BatchSender(this.#openUnary)
  }

  async call<K extends UnaryName<M>>(
    peer: PeerId,
    name: K,
    arg: ArgOf<M[K]>,
    options: CallOptions = {},
  ): Promise<ReplyOf<M[K]>> {
    // TypeScript does not infer that `K` is a unary method with these types.
    const method = this.#deps.methods[name] as UnaryMethod<ArgOf<M[K]>, ReplyOf<M[K]>>
    const isBatched = method.isBatched && options.timeoutMs === undefined && this.isOurs(peer)
    if (isBatched) return this.#batches.call({ peer, name, method }, arg, options)
    return (await this.#openUnary(peer, name, options)).unary(method, arg)
  }

  /** Streams `args` to the peer and yields the replies. Ending the iteration early cancels the call. */
  stream<K extends StreamingName<M>>(
    peer: PeerId,
    name: K,
    args: AsyncIterable<ArgOf<M[K]>> | Iterable<ArgOf<M[K]>>,
    options: CallOptions = {},
  ): AsyncGenerator<ReplyOf<M[K]>, void, undefined> {
    const method = this.#deps.methods[name] as StreamingMethod<ArgOf<M[K]>, ReplyOf<M[K]>>
    // A call whose arguments are an async iterable counts against the upload concurrency limit. Other streaming calls
    // count against the list limit.
    const limiter = Symbol.asyncIterator in args ? this.#limiters.upload : this.#limiters.list
    const open = () => this.#open(this.#callDeps(limiter, this.#streamingPool), peer, name, options)
    return OutgoingCall.streaming(open, method, args)
  }

  readonly #openUnary = (peer: PeerId, name: string, options: CallOptions): Promise<OutgoingCall> =>
    this.#open(this.#unary, peer, name, options)

  #open(deps: CallDeps, peer: PeerId, name: string, options: CallOptions): Promise<OutgoingCall> {
    const { methods, carrier, speaks, openStream } = this.#deps
    const method = methods[name.replace(BATCH_MARK, '')]
    const pool = this.#bulkPool
    if (carrier === undefined || method?.kind === 'closed' || !method?.isBulk || !speaks?.(peer, pool.protocol))
      return OutgoingCall.open(deps, peer, name, options)
    const openCarried: OpenStream = async (...args) => carrier.carry(await openStream(...args), true)
    return OutgoingCall.open({ ...deps, pool, canReuse: () => true, openStream: openCarried }, peer, name, options)
  }

  #callDeps(limiter: CallLimiter, pool: StreamPool): CallDeps {
    const { protocol, openStream, clock } = this.#deps
    const canReuse = (peer: PeerId) => this.#deps.speaks?.(peer, pool.protocol) ?? false
    return { protocol, openStream, canReuse, clock, limiter, timeouts: this.#timeouts, pool }
  }
}
