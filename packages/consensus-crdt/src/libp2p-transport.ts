import { Bitswap, cidOfKey, keyOf } from '@cluster/bitswap'
import { type CrdtTransport, decodeBroadcast, type MerkleCrdt } from '@cluster/crdt'
import type { Clock, Logger, PeerId } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import { type GossipSub, TopicValidatorResult } from '@libp2p/gossipsub'
import type { Libp2p } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'

/** A libp2p node with the identify service, and with gossipsub as the service `pubsub`. */
export type GossipHost = Libp2p<{ pubsub: GossipSub }>

const RAFT_PROTOCOL = '/raft/1.0.0/rpc'
/** Enough for the heads that `decodeBroadcast` reads, many times over. */
const BROADCAST_BYTES_MAX = 2 ** 20
/** New subscribers get the heads at most this often, so that peers that come and go cannot cause a flood. */
const GREETING_MS = 250
/** How long a peer that stops waits for others to fetch its latest nodes, and of how many it keeps track. */
const HAND_OVER_MS = 5_000
const UNFETCHED_MAX = 1_024

export interface Libp2pTransportDeps {
  readonly libp2p: GossipHost
  readonly topic: string
  readonly isTrusted: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly logger: Logger
}

/** Go's transport: heads by gossipsub, and nodes by bitswap, both on the cluster's own host. */
export class Libp2pTransport implements CrdtTransport {
  readonly #deps: Libp2pTransportDeps
  readonly #bitswap: Bitswap
  readonly #stop = new AbortController()
  readonly #raftPeers = new Set<PeerId>()
  /** The keys of this peer's latest nodes that no other peer has requested yet. */
  readonly #unfetched = lru<true>(UNFETCHED_MAX)
  #onAllFetched: (() => void) | undefined
  #replica: MerkleCrdt | undefined

  constructor(deps: Libp2pTransportDeps) {
    this.#deps = deps
    const read = async (key: string) => this.#replica?.block(cidOfKey(key))
    const get = async (key: string) => {
      const block = await read(key)
      if (this.#unfetched.delete(key) && this.#unfetched.size === 0) this.#onAllFetched?.()
      return block
    }
    const has = async (key: string) => (await read(key)) !== undefined
    this.#bitswap = new Bitswap(deps.libp2p, { clock: deps.clock, logger: deps.logger, repo: { get, has } })
  }

  /** Registers the protocols. */
  async start(): Promise<void> {
    const { libp2p, logger } = this.#deps
    const { signal } = this.#stop
    await this.#bitswap.start()
    const onIdentify = (peer: PeerId, protocols: readonly string[]) => {
      if (!protocols.includes(RAFT_PROTOCOL) || this.#raftPeers.has(peer)) return
      this.#raftPeers.add(peer)
      logger.warn(
        `${peer} has the same secret, but uses raft, while this peer uses crdt: they share no pins. ` +
          'Fix: use the same consensus on all peers, or give each cluster its own secret',
      )
    }
    libp2p.addEventListener('peer:identify', ({ detail }) => onIdentify(`${detail.peerId}`, detail.protocols), {
      signal,
    })
    libp2p.addEventListener('peer:disconnect', ({ detail }) => void this.#raftPeers.delete(`${detail}`), { signal })
  }

  /** The connected peers that use raft. */
  get raftPeers(): ReadonlySet<PeerId> {
    return this.#raftPeers
  }

  connectedPeers(): readonly PeerId[] {
    return this.#deps.libp2p.getPeers().map(String)
  }

  /** Starts serving the nodes of `replica`, and passing on the broadcasts of trusted authors. */
  attach(replica: MerkleCrdt, onBroadcast: (message: Uint8Array) => void): void {
    const { libp2p, topic, isTrusted, clock } = this.#deps
    const { pubsub } = libp2p.services
    const { signal } = this.#stop
    this.#replica = replica
    // gossipsub forwards and delivers only the messages that the validator accepts.
    pubsub.topicValidators.set(topic, (_, message) => {
      if (message.type !== 'signed' || !isTrusted(`${message.from}`)) return TopicValidatorResult.Ignore
      return this.#isBroadcast(message.data) ? TopicValidatorResult.Accept : TopicValidatorResult.Reject
    })
    pubsub.addEventListener('message', ({ detail }) => void (detail.topic === topic && onBroadcast(detail.data)), {
      signal,
    })
    let isGreeting = false
    const greet = () => {
      if (isGreeting) return
      isGreeting = true
      clock.schedule(GREETING_MS, () => {
        isGreeting = false
        if (!signal.aborted) replica.announce()
      })
    }
    pubsub.addEventListener(
      'subscription-change',
      ({ detail }) => void (detail.subscriptions.some((one) => one.subscribe && one.topic === topic) && greet()),
      { signal },
    )
    pubsub.subscribe(topic)
    greet()
  }

  /** Lets connected peers fetch this peer's latest writes, which they would otherwise lack until it is back. */
  async handOver(): Promise<void> {
    const { libp2p, topic, clock, logger } = this.#deps
    if (this.#unfetched.size === 0 || libp2p.status !== 'started') return
    if (libp2p.services.pubsub.getSubscribers(topic).length === 0) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = clock.schedule(HAND_OVER_MS, resolve, { ref: true })
    this.#onAllFetched = resolve
    await promise
    timer.cancel()
    if (this.#unfetched.size > 0)
      logger.warn('no other peer has fetched the latest writes of this peer. Fix: start it again before you retire it')
  }

  async stop(): Promise<void> {
    const { libp2p, topic } = this.#deps
    this.#stop.abort()
    if (this.#replica !== undefined && libp2p.status === 'started') libp2p.services.pubsub.unsubscribe(topic)
    this.#replica = undefined
    await this.#bitswap.stop()
  }

  async broadcast(message: Uint8Array): Promise<void> {
    await this.#deps.libp2p.services.pubsub.publish(this.#deps.topic, message)
  }

  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    return this.#bitswap.fetch(cid, signal)
  }

  stored(cid: CID, data: Uint8Array, { isOwn }: { readonly isOwn: boolean }): void {
    const key = keyOf(cid)
    if (isOwn) this.#unfetched.set(key, true)
    this.#bitswap.announce({ key, data })
  }

  #isBroadcast(data: Uint8Array): boolean {
    try {
      return data.length <= BROADCAST_BYTES_MAX && decodeBroadcast(data).length > 0
    } catch (err) {
      this.#deps.logger.debug('a trusted peer has sent a malformed broadcast', { err })
      return false
    }
  }
}
