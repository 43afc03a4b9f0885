import type { Clock, PeerId } from '@cluster/interface'
import { MemoryNetwork, type RaftTransport } from '@cluster/raft'
import type { CID } from 'multiformats/cid'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import type { RpcService } from '../../src/node/network.ts'

/** A process on the network. */
export interface Endpoint {
  readonly id: PeerId
  readonly clock: Clock
  /** The latency of everything that the process sends. It is constant, so that messages stay in order. */
  readonly latencyMs: number
  /** Set once the process serves RPCs. */
  service?: RpcService
  /** Set while the process serves the nodes of its crdt DAG. */
  crdtNode?: ((cid: CID) => Promise<Uint8Array | undefined>) | undefined
}

export interface Connection {
  readonly ends: readonly [Endpoint, Endpoint]
  close(): void
}

/** What goes wrong with one RPC call. */
export interface Mishap {
  /** The request takes this much longer. It arrives even if its caller has given up. */
  readonly delayMs?: number
  /** In place of the reply, the connection closes this long after the callee has finished. */
  readonly closesAfterMs?: number
}

type Subscriber = (data: Uint8Array, from: PeerId) => void

/** The links between machines. Raft, RPC, gossip and IPFS all use the same ones. */
export class Network {
  /**
   * The RPC calls that are in progress. Such a call is closed when its network link is cut, or when the process at
   * either end exits.
   */
  readonly connections = new Set<Connection>()
  mishapOf: (method: string) => Mishap | undefined = () => undefined
  readonly #raft = new MemoryNetwork()
  readonly #endpoints = new Map<PeerId, Endpoint>()
  readonly #subscribers = new Map<Endpoint, Map<string, Subscriber>>()
  readonly #transports = new Map<Endpoint, RaftTransport>()
  readonly #cuts = new Set<string>()

  get isPartitioned(): boolean {
    return this.#cuts.size > 0
  }

  /** The directions that are cut, each as `FROM>TO`. */
  get cuts(): readonly string[] {
    return [...this.#cuts]
  }

  /** Whether the requests of `from` reach `to`. */
  isLinked(from: PeerId, to: PeerId): boolean {
    return this.#cuts.size === 0 || !this.#cuts.has(`${from}>${to}`)
  }

  isMutual(a: PeerId, b: PeerId): boolean {
    return this.isLinked(a, b) && this.isLinked(b, a)
  }

  reach(from: PeerId, to: PeerId): Endpoint | undefined {
    return this.isLinked(from, to) ? this.#endpoints.get(to) : undefined
  }

  neighboursOf(from: PeerId): readonly Endpoint[] {
    return [...this.#endpoints.values()].filter(({ id }) => id !== from && this.isLinked(from, id))
  }

  /**
   * Cuts one direction of a link. Raft loses every message in that direction, also responses. RPC calls and block
   * requests in the other direction still get their replies, as through a firewall.
   */
  cut(from: PeerId, to: PeerId): void {
    this.#cuts.add(`${from}>${to}`)
    this.#raft.cut(from, to)
    for (const { ends, close } of this.connections) if (!this.isLinked(ends[0].id, ends[1].id)) close()
  }

  heal(): void {
    this.#cuts.clear()
    this.#raft.heal()
  }

  attach(endpoint: Endpoint): { raftTransport: RaftTransport; pubsub: PubSub } {
    const topics = new Map<string, Subscriber>()
    const raftTransport = delayed(this.#raft.transport(endpoint.id), endpoint)
    this.#endpoints.set(endpoint.id, endpoint)
    this.#subscribers.set(endpoint, topics)
    this.#transports.set(endpoint, raftTransport)
    const pubsub: PubSub = {
      subscribe: (topic, handler) => void topics.set(topic, handler),
      publish: async (topic, data) => this.#gossip(endpoint, topic, data),
    }
    return { raftTransport, pubsub }
  }

  detach(endpoint: Endpoint): void {
    void this.#transports.get(endpoint)?.stop()
    this.#transports.delete(endpoint)
    this.#endpoints.delete(endpoint.id)
    this.#subscribers.delete(endpoint)
    for (const { ends, close } of this.connections) if (ends.includes(endpoint)) close()
  }

  /** Delivers a pubsub message. Other peers relay it, so it still arrives if only the direct link is cut. */
  #gossip(from: Endpoint, topic: string, data: Uint8Array): void {
    const reached = new Set([from])
    for (const relay of reached)
      for (const next of this.#endpoints.values()) if (this.isLinked(relay.id, next.id)) reached.add(next)
    reached.delete(from)
    for (const to of reached)
      to.clock.schedule(from.latencyMs, () => this.#subscribers.get(to)?.get(topic)?.(data, from.id))
  }
}

const delayed = (inner: RaftTransport, { clock, latencyMs }: Endpoint): RaftTransport => ({
  onRequest: (handler) => inner.onRequest(handler),
  onResponse: (listener) => inner.onResponse(listener),
  onUnreachable: (listener) => inner.onUnreachable(listener),
  onDisconnected: (listener) => inner.onDisconnected(listener),
  start: () => inner.start(),
  send: (request) => void clock.schedule(latencyMs, () => inner.send(request)),
  sendSnapshot: (...args) => void clock.schedule(latencyMs, () => inner.sendSnapshot(...args)),
  stop: () => inner.stop(),
})
