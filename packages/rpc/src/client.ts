import type { Clock, PeerId } from '@cluster/interface'
import type { OpenStream } from '@cluster/msgpack/stream'
import { systemClock } from '@cluster/runtime'
import { BatchSender } from './batch-sender.ts'
import { keptProtocol } from './header.ts'
import { KeptStreams } from './kept-streams.ts'
import type { ArgOf, Methods, ReplyOf, StreamingMethod, StreamingName, UnaryMethod, UnaryName } from './methods.ts'
import { type CallMeans, type CallOptions, OutgoingCall } from './outgoing-call.ts'
import { AT_ONCE, Slots } from './slots.ts'
import { patienceOf, type StreamTimeouts } from './timeouts.ts'

export interface RpcClientDeps<M extends Methods> {
  readonly methods: M
  readonly protocol: string
  readonly openStream: OpenStream
  /**
   * Whether the peer is known to support a protocol. If it supports `keptProtocol(protocol)`, as all TypeScript peers
   * do, one stream is used for many calls, one after the other. Default: always false.
   */
  readonly speaks?: (peer: PeerId, protocol: string) => boolean
  readonly clock?: Clock
}

/**
 * Calls methods of other peers. If the signal fires, the call is cancelled at the other end, too, and throws the reason
 * of the signal. Other errors are:
 *
 * - PEER_UNREACHABLE: the call was not sent.
 * - RPC_LOST: it was sent, but no answer came.
 * - RPC_NOT_AUTHORIZED: the other peer does not allow it.
 * - The ClusterError that the other peer has thrown, or RPC_FAILED with the text of any other error.
 */
export class RpcClient<M extends Methods> {
  readonly #deps: RpcClientDeps<M> & { readonly clock: Clock }
  readonly #patience: StreamTimeouts
  /** Whether a peer is known to be a TypeScript peer, which has methods that Go peers do not have. */
  readonly isOurs = (peer: PeerId): boolean => this.#deps.speaks?.(peer, keptProtocol(this.#deps.protocol)) ?? false
  /** Long lists and uploads have their own slots, so that other calls do not wait for them. */
  readonly #slots = {
    unary: new Slots(AT_ONCE.unary, this.isOurs),
    list: new Slots(AT_ONCE.list, this.isOurs),
    upload: new Slots(AT_ONCE.upload, this.isOurs),
  }
  readonly #unary: CallMeans
  readonly #batches: BatchSender

  constructor(deps: RpcClientDeps<M>, patience: Partial<StreamTimeouts> = {}) {
    this.#deps = { clock: systemClock, ...deps }
    this.#patience = patienceOf(patience)
    this.#unary = { ...this.#means(this.#slots.unary), kept: new KeptStreams(this.#deps.clock) }
    this.#batches = new BatchSender(this.#deps.clock, this.#openUnary)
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

  /** Sends `args` as they come, and yields the replies. If the iteration ends early, the call is cancelled. */
  stream<K extends StreamingName<M>>(
    peer: PeerId,
    name: K,
    args: AsyncIterable<ArgOf<M[K]>> | Iterable<ArgOf<M[K]>>,
    options: CallOptions = {},
  ): AsyncGenerator<ReplyOf<M[K]>, void, undefined> {
    const method = this.#deps.methods[name] as StreamingMethod<ArgOf<M[K]>, ReplyOf<M[K]>>
    // An upload has arguments that come with time. The arguments for a list are already there.
    const slots = Symbol.asyncIterator in args ? this.#slots.upload : this.#slots.list
    const open = () => OutgoingCall.open(this.#means(slots), peer, name, options)
    return OutgoingCall.streaming(open, method, args)
  }

  readonly #openUnary = (peer: PeerId, name: string, options: CallOptions): Promise<OutgoingCall> =>
    OutgoingCall.open(this.#unary, peer, name, options)

  #means(slots: Slots): CallMeans {
    const { protocol, openStream, clock } = this.#deps
    return { protocol, openStream, isOurs: this.isOurs, clock, slots, patience: this.#patience, kept: undefined }
  }
}
