import { createHash } from 'node:crypto'
import type { AbortOptions, ConfigValue, MultiaddrText, PeerHealthFacts, PeerId } from '@cluster/interface'
import { ClusterError } from '@cluster/interface'
import type { Codec } from '@cluster/msgpack'
import type { ClusterSettings } from '@cluster/peer-kit'
import type { LocalPeer } from '@cluster/peer-kit/rpc'
import { createRemotePeers, type PeerClient, type PeerMethods, peerHandlers, peerMethods } from '@cluster/peer-kit/rpc'
import type { MemoryState } from '@cluster/pinset/harness'
import type { StatePinTracker } from '@cluster/replica'
import { MemoryLedger } from '@cluster/replica'
import { unlessAborted } from '@cluster/runtime'
import { peerFromBytes } from '@cluster/runtime/forms'
import { FakeIpfs, MemoryLogger, SeededRandom, settle } from '@cluster/testkit'
import type { MetricCodec, PubSubMonitor } from '../../src/membership/monitor/monitor.ts'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import type { Cluster } from '../../src/node/cluster.ts'
import { createPeer } from '../../src/node/create-peer.ts'
import type { PeerOptions } from '../../src/node/peer-options.ts'
import type { Parts } from '../../src/node/wiring/wire.ts'
import { MemoryConsensus, type ProviderOptions } from './memory-consensus.ts'

/** Valid peer IDs, each the hash of a number. */
export const PEERS = [
  '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m',
  '12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX',
  '12D3KooWQwiZsk5TSfBMTZ9Cv5UYVZ474FJUDPPpeCPY2vnn8iYX',
  '12D3KooWPwrYNjHRyGCwjCYdNQBrxULAZxCcrAgDE2VJZxnPcVbP',
] as const

const hashedId = (text: string): PeerId =>
  peerFromBytes(Uint8Array.of(0x12, 32, ...createHash('sha256').update(text).digest()))
export const peerIdAt = (index: number): PeerId => PEERS[index] ?? hashedId(`peer ${index}`)

export interface WorldOptions extends Omit<ProviderOptions, 'ready'> {
  /** Observes each call. IPFS nodes then get valid IDs instead of readable ones, so that replies can be encoded. */
  readonly tap?: (client: PeerClient) => PeerClient
  /** The `region` tag of each peer, by which pins are then allocated. */
  readonly regions?: readonly string[]
  /** Fills a peer's stores before it starts, and returns further ones. */
  readonly prepare?: (
    stores: Pick<Peer, 'ipfs' | 'ledger'>,
  ) => Promise<Pick<PeerOptions, 'adoption' | 'history' | 'connections' | 'files'>>
}

export const testSettings: ClusterSettings = {
  peername: '',
  leaveOnShutdown: false,
  stateSyncIntervalMs: 300_000,
  pinRecoverIntervalMs: 720_000,
  replicationFactorMin: -1,
  replicationFactorMax: -1,
  monitorPingIntervalMs: 15_000,
  peerWatchIntervalMs: 5_000,
  pinOnlyOnTrustedPeers: false,
  pinOnlyOnUntrustedPeers: false,
  disableRepinning: false,
  repinGraceMs: 120_000,
  followerMode: false,
}

export const jsonMetrics: MetricCodec = {
  encode: ({ expire, weight, receivedAt, ...rest }) =>
    Buffer.from(JSON.stringify([rest, `${expire}`, `${weight}`, `${receivedAt}`])),
  decode(data) {
    const [rest, expire, weight, receivedAt] = JSON.parse(Buffer.from(data).toString())
    return Object.assign(rest, { expire: BigInt(expire), weight: BigInt(weight), receivedAt: BigInt(receivedAt) })
  },
}

/** A peer's parts, also under the names by which the use cases know them. */
const depsOf = (parts: Parts) => ({
  ...parts,
  state: parts.gatedPinset,
  ipfs: { ...parts.watchedIpfs, repoGc: parts.removal.repoGc },
  tracker: parts.gatedTracker,
  store: parts.blockStore,
  orphans: parts.adoption,
})

export interface Peer {
  id: PeerId
  cluster: Cluster
  deps: ReturnType<typeof depsOf>
  stop(): Promise<void>
  state: MemoryState
  ipfs: FakeIpfs
  ledger: MemoryLedger
  tracker: StatePinTracker
  monitor: PubSubMonitor
  local: LocalPeer
  logger: MemoryLogger
}

/** Cluster peers in one process, started with `createPeer`. Only consensus, the network and IPFS are fakes. */
export class World extends MemoryConsensus {
  /** The settings that every peer's host shows. */
  config: readonly ConfigValue[] = []
  /** What a peer's host says about relays. */
  relayingOf = (_peer: PeerId): { relayed: readonly PeerId[]; unconfirmed?: readonly PeerId[]; isRelay: boolean } => ({
    relayed: [],
    isRelay: false,
  })
  /** What replaces the facts that a peer measures about itself. */
  readonly healthFacts = new Map<PeerId, Partial<PeerHealthFacts>>()
  readonly peers = new Map<PeerId, Peer>()
  readonly #handlers = new Map<PeerId, (data: Uint8Array, from: PeerId) => void>()
  /** How far all wall clocks have been set ahead. */
  setAheadMs = 0
  /** If set, writing the peerstore files fails. */
  hasFullDisk = false

  /** `clocksOffMs` is the wall-clock skew of each peer. */
  static async start(
    count: number,
    settings: Partial<ClusterSettings> | ((index: number) => Partial<ClusterSettings>) = {},
    clocksOffMs: readonly number[] = [],
    options: WorldOptions = {},
  ): Promise<World> {
    const world = new World()
    // A larger cluster relays its metrics through the leader.
    if (count > PEERS.length) world.leader = peerIdAt(0)
    // No peer starts its tasks until all can receive its first metrics.
    const { promise: ready, resolve } = Promise.withResolvers<void>()
    const started: Promise<void>[] = []
    for (let i = 0; i < count; i++) {
      const id = peerIdAt(i)
      const own = {
        ...testSettings,
        peername: `peer${i}`,
        ...(typeof settings === 'function' ? settings(i) : settings),
      }
      world.members.push(id)
      started.push((await world.#create(id, own, clocksOffMs[i] ?? 0, { ...options, ready })).ready)
    }
    resolve()
    await Promise.all(started)
    await settle()
    return world
  }

  get first(): Peer {
    return this.peer(0)
  }

  peer(index: number): Peer {
    const peer = this.peers.get(peerIdAt(index))
    if (peer === undefined) throw new RangeError(`no peer ${index}`)
    return peer
  }

  /** Adds a new peer to the running cluster. */
  async join(options: WorldOptions = {}, settings: Partial<ClusterSettings> = {}): Promise<void> {
    const index = this.peers.size
    const id = peerIdAt(index)
    const { promise: ready, resolve } = Promise.withResolvers<void>()
    const peer = await this.#create(id, { ...testSettings, peername: `peer${index}`, ...settings }, 0, {
      ...options,
      ready,
    })
    this.members.push(id)
    peer.session.pinset.replace([...this.first.state.pins.values()])
    const entry = this.first.state.appliedIndex() + 1
    for (const { state } of this.peers.values()) state.skipTo(entry)
    resolve()
    await peer.ready
  }

  crash(index: number): void {
    this.down.add(this.peer(index).id)
  }

  revive(index: number): void {
    this.down.delete(this.peer(index).id)
  }

  /** Advances the clock until the work has finished, and returns its result. */
  async run<T>(work: Promise<T>, limitMs = 120_000): Promise<T> {
    let isOver = false
    const end = () => {
      isOver = true
    }
    work.then(end, end)
    await settle()
    for (let ms = 0; ms < limitMs && !isOver; ms += 250) await this.clock.advance(250)
    if (!isOver) throw new Error(`not done after ${limitMs} ms`)
    return work
  }

  async stop(): Promise<void> {
    for (const peer of this.peers.values()) await peer.stop()
  }

  async #create(id: PeerId, cluster: ClusterSettings, clockOffMs: number, options: ProviderOptions & WorldOptions) {
    const logger = new MemoryLogger()
    const ipfs = new FakeIpfs(options.tap ? hashedId(`ipfs of ${id}`) : `ipfs of ${id}`)
    const ledger = new MemoryLedger()
    const ports: PeerOptions = {
      self: id,
      version: '1.1.6',
      clock: {
        now: () => this.clock.now() + clockOffMs + this.setAheadMs,
        monotonic: () => this.clock.monotonic(),
        schedule: (delayMs, run) => this.clock.schedule(delayMs, run),
      },
      random: new SeededRandom(1),
      logger,
      ledger,
      ipfs,
      ...(options.prepare && (await options.prepare({ ipfs, ledger }))),
      pubsub: this.#pubsub(id),
      metricCodec: jsonMetrics,
      healthFacts: async () => this.healthFacts.get(id) ?? {},
      remote: createRemotePeers(options.tap?.(this.#client(id)) ?? this.#client(id)),
      addresses: {
        addressesOf: (peer): MultiaddrText[] => [`/ip4/10.0.0.9/tcp/9096/p2p/${peer}`],
        learn: async () => {},
        forget: async () => {
          if (this.hasFullDisk) throw new ClusterError('DISK_FAILED', { file: 'peerstore', why: 'ENOSPC' })
        },
      },
      host: {
        addresses: () => [`/ip4/10.0.0.1/tcp/9096/p2p/${id}`],
        bandwidth: () => new Map(),
        config: () => this.config,
        relaying: () => this.relayingOf(id),
      },
      isConnected: (peer) => this.isLinked(id, peer),
    }
    const region = options.regions?.[this.peers.size]
    const settings: PeerOptions['settings'] = {
      cluster,
      allocateBy: region === undefined ? ['freespace'] : ['tag:region', 'freespace'],
      disk: { metric_ttl: 30_000, metric_type: 'freespace', gc_when_full: true },
      tags: region === undefined ? undefined : { metric_ttl: 30_000, tags: { region } },
      pinQueue: undefined,
      monitorCheckIntervalMs: 15_000,
      connectSwarmsIntervalMs: 0,
    }
    const consensus = () => this.provider(id, options)
    const peer = await createPeer({ ...ports, settings, consensus, waitUntilReady: false, keepAlive: false })
    const deps = depsOf(peer.internals)
    const { ungatedTracker: tracker, monitor } = deps
    this.peers.set(id, {
      ...peer,
      id,
      deps,
      state: peer.session.pinset,
      ipfs,
      ledger,
      tracker,
      monitor,
      logger,
    })
    return peer
  }

  #pubsub(self: PeerId): PubSub {
    return {
      publish: async (_, data) => {
        if (this.down.has(self) || this.frozen.has(self)) return
        for (const [peer, handler] of this.#handlers) if (peer !== self && !this.down.has(peer)) handler(data, self)
      },
      subscribe: (_, handler) => void this.#handlers.set(self, handler),
    }
  }

  /** RPC without a network: each call goes directly to the other peer's handlers. */
  #client(self: PeerId): PeerClient {
    const reach = (peer: PeerId): LocalPeer => {
      const local = this.peers.get(peer)?.local
      if (local === undefined || !this.isLinked(self, peer) || peer === self)
        throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
      return local
    }
    const handlers = new Map<PeerId, object>()
    const handlerOf = (peer: PeerId, name: keyof PeerMethods) => {
      const callee = this.peers.get(peer)?.deps
      const isRefused = callee?.consensus.sync && peerMethods[name].access !== 'open' && !callee.peerSet.isTrusted(self)
      if (isRefused && this.isLinked(self, peer)) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: name })
      const node = () => (this.peers.get(peer)?.ipfs.refusesStrangers === false ? 'public' : 'private')
      const ofPeer = handlers.get(peer) ?? peerHandlers(() => reach(peer), { node })
      if (callee !== undefined) handlers.set(peer, ofPeer)
      return Reflect.get(ofPeer, name)
    }
    const contextOf = ({ signal = new AbortController().signal }: AbortOptions = {}) => ({ from: self, signal })
    const isFrozen = (peer: PeerId) => this.frozen.has(peer) || this.frozen.has(self)
    const hang = (options?: AbortOptions) => unlessAborted(new Promise<never>(() => {}), options?.signal)
    async function* silence(options?: AbortOptions) {
      yield await hang(options)
    }
    return {
      call: async (peer, name, arg, options) =>
        isFrozen(peer) ? hang(options) : handlerOf(peer, name)(received(name, arg), contextOf(options)),
      stream: (peer, name, args, options) =>
        isFrozen(peer) ? silence(options) : handlerOf(peer, name)(eachReceived(name, args), contextOf(options)),
      isOurs: () => true,
    }
  }
}

/** The handlers of these methods release their blocks, so they get a copy, as from a socket. */
export function received(name: keyof PeerMethods, arg: unknown): unknown {
  if (name !== 'Upload.StoreAll' && name !== 'Upload.StoreBatch' && name !== 'IPFSConnector.BlockStream') return arg
  const codec: Codec<unknown> = peerMethods[name].arg
  return codec.decode(codec.encode(arg))
}

export async function* eachReceived(name: keyof PeerMethods, args: AsyncIterable<unknown> | Iterable<unknown>) {
  for await (const arg of args) yield received(name, arg)
}
