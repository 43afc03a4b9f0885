import { ClusterError, type PeerId } from '@cluster/interface'
import type { Codec } from '@cluster/msgpack'
import type { PeerClient } from '@cluster/peer-kit/rpc'
import { peerMethods } from '@cluster/peer-kit/rpc'
import type { CallContext, CallOptions, Method } from '@cluster/rpc'
import { failureOf, remoteError } from '@cluster/rpc/harness'
import { pause } from '@cluster/runtime'
import type { Connection, Endpoint, Mishap, Network } from './network.ts'

/**
 * How long a dial across a cut network link waits before it times out. A dial to a process that has exited is refused
 * immediately instead.
 */
const DIAL_TIMEOUT_MS = 5_000

type Name = keyof typeof peerMethods
type Items = AsyncIterable<unknown> | Iterable<unknown>
type Handler<A, R> = (arg: A, context: CallContext) => R

/**
 * Creates the RPC client of a simulated process. It uses the real codecs, access rules, handlers and error mapping, but
 * it does not use libp2p.
 */
export function rpcClient(network: Network, caller: Endpoint): PeerClient {
  async function call(peer: PeerId, name: Name, arg: unknown, options: CallOptions = {}): Promise<unknown> {
    using call = await Call.open(network, caller, peer, name, options)
    const handler = call.handler as Handler<unknown, Promise<unknown>>
    const sent = copy(call.method.arg, arg)
    return copy(call.method.reply, await call.atCallee(() => handler(sent, call.context)))
  }

  async function* stream(peer: PeerId, name: Name, args: Items, options: CallOptions = {}): AsyncGenerator<unknown> {
    using call = await Call.open(network, caller, peer, name, options)
    const handler = call.handler as Handler<Items, AsyncIterable<unknown>>
    const replies = handler(call.received(args), call.context)[Symbol.asyncIterator]()
    call.onClose = () => replies.return?.()
    for (;;) {
      const next = await call.atCallee(() => replies.next())
      if (next.done) return
      yield copy(call.method.reply, next.value)
    }
  }

  // The cast is needed because TypeScript cannot follow the types of the RPC method table through a lookup by name.
  return { call, stream, isOurs: () => true } as PeerClient
}

const copy = (codec: Codec<unknown>, value: unknown): unknown => codec.decode(codec.encode(value))

/**
 * One simulated RPC call. Caller and callee are each woken only through their own clock, so a crashed process stays
 * frozen.
 */
class Call implements Connection, Disposable {
  readonly ends: readonly [caller: Endpoint, callee: Endpoint]
  readonly method: Exclude<Method, { kind: 'closed' }>
  readonly handler: unknown
  readonly context: CallContext
  /** Runs at the callee when the call has ended. */
  onClose: (() => Promise<unknown> | undefined) | undefined
  readonly #network: Network
  readonly #name: Name
  readonly #options: CallOptions
  readonly #mishap: Mishap
  readonly #gone = new AbortController()
  #failure: { readonly err: unknown } | undefined
  #failCaller: ((err: unknown) => void) | undefined
  #failCallee: ((err: unknown) => void) | undefined
  #isPending = false

  static async open(network: Network, from: Endpoint, peer: PeerId, name: Name, options: CallOptions): Promise<Call> {
    options.signal?.throwIfAborted()
    const callee = network.reach(from.id, peer)
    if (callee?.service !== undefined) return new Call(network, [from, callee], name, options)
    await pause(from.clock, network.isLinked(from.id, peer) ? from.latencyMs : DIAL_TIMEOUT_MS, options.signal)
    throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
  }

  constructor(network: Network, ends: Call['ends'], name: Name, options: CallOptions) {
    const method: Method = peerMethods[name]
    if (method.kind === 'closed') throw new ClusterError('RPC_NOT_AUTHORIZED', { method: name })
    this.ends = ends
    this.method = method
    this.handler = ends[1].service && Reflect.get(ends[1].service.handlers, name)
    this.context = { from: ends[0].id, signal: this.#gone.signal }
    this.#network = network
    this.#name = name
    this.#options = options
    this.#mishap = network.mishapOf(name) ?? {}
    network.connections.add(this)
    options.signal?.addEventListener('abort', this.#onAbort)
    if (options.signal?.aborted) this.#onAbort()
  }

  /** Runs `work` at the callee, and returns its outcome to the caller, with latency in each direction. */
  atCallee<T>(work: () => Promise<T>): Promise<T> {
    const [caller, callee] = this.ends
    const { timeoutMs } = this.#options
    const { delayMs = 0, closesAfterMs } = this.#mishap
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) return reject(this.#failure.err)
      this.#failCaller = reject
      this.#isPending = true
      const limit = timeoutMs === undefined ? undefined : caller.clock.schedule(timeoutMs, this.close)
      const reply = (settle: () => void) => {
        this.#isPending = false
        limit?.cancel()
        if (closesAfterMs !== undefined) caller.clock.schedule(closesAfterMs, this.close)
        else if (this.#network.connections.has(this)) caller.clock.schedule(callee.latencyMs, settle)
      }
      const serve = async () => {
        if (this.method.access !== 'open' && !callee.service?.isTrusted(caller.id))
          throw new ClusterError('RPC_NOT_AUTHORIZED', { method: this.#name })
        return work()
      }
      callee.clock.schedule(caller.latencyMs + delayMs, () =>
        serve().then(
          (value) => reply(() => resolve(value)),
          (err: unknown) => reply(() => reject(remoteError(this.#name, failureOf(err)))),
        ),
      )
    })
  }

  /** The arguments of a streaming call, as the callee reads them. */
  async *received(args: Items): AsyncGenerator<unknown> {
    const [caller, callee] = this.ends
    const source = Symbol.asyncIterator in args ? args[Symbol.asyncIterator]() : args[Symbol.iterator]()
    for (;;) {
      this.#gone.signal.throwIfAborted()
      const next = await new Promise<IteratorResult<unknown>>((resolve, reject) => {
        this.#failCallee = reject
        const send = (item: IteratorResult<unknown>) => {
          if (this.#network.connections.has(this)) callee.clock.schedule(caller.latencyMs, () => resolve(item))
        }
        caller.clock.schedule(0, () => Promise.resolve(source.next()).then(send, (err: unknown) => this.#fail(err)))
      })
      if (next.done) return
      yield copy(this.method.arg, next.value)
    }
  }

  readonly close = (): void => {
    const [caller, callee] = this.ends
    const lost = new ClusterError('RPC_LOST', { peer: callee.id, method: this.#name, why: 'the connection closed' })
    this.#hangUp()
    caller.clock.schedule(0, () => this.#fail(lost))
  };

  [Symbol.dispose](): void {
    this.#options.signal?.removeEventListener('abort', this.#onAbort)
    this.#hangUp()
  }

  readonly #onAbort = (): void => this.#fail(this.#options.signal?.reason)

  #fail(err: unknown): void {
    this.#failure ??= { err }
    this.#failCaller?.(err)
    this.#hangUp()
  }

  #hangUp(): void {
    const [caller, callee] = this.ends
    if (!this.#network.connections.delete(this) || (!this.#isPending && this.onClose === undefined)) return
    callee.clock.schedule(caller.latencyMs + (this.#mishap.delayMs ?? 0), () => {
      this.#gone.abort(CALLER_GONE)
      this.#failCallee?.(CALLER_GONE)
      // Ignore an error from the handler's cleanup. As in the real server, no caller is left to receive it.
      this.onClose?.()?.catch(() => undefined)
    })
  }
}

const CALLER_GONE = new Error('the caller is gone')
