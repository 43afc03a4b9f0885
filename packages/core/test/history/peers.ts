import { MemoryFolder } from '@cluster/consensus-raft'
import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import { defaultHistorySettings, type HistorySettings } from '@cluster/peer-kit'
import { createRemotePeers, type PeerClient, peerHandlers } from '@cluster/peer-kit/rpc'
import { MemoryNetwork } from '@cluster/raft'
import { MemoryLedger, memoryHistoryStores } from '@cluster/replica'
import { FakeIpfs, MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import { createPeer, type RaftPeer } from '../../src/index.ts'
import { defaultSettings } from '../../src/node/default-settings.ts'
import type { PeerSettings } from '../../src/node/peer-adapters.ts'
import { eachReceived, jsonMetrics, PEERS, received } from '../support/world.ts'

const disks = (id: PeerId) => ({
  raftFolder: new MemoryFolder(),
  history: memoryHistoryStores(),
  ledger: new MemoryLedger(),
  ipfs: new FakeIpfs(id),
})

type Handler = (arg: unknown, context: unknown) => Promise<never> & AsyncIterable<never>

interface PeersOptions {
  readonly cluster?: Partial<PeerSettings['cluster']>
  readonly raft?: Partial<PeerSettings['raft']>
  /** Runs before the peers start. */
  prepare?(peers: Peers): void
}

/** Peers from `createPeer` with real raft, in memory and in virtual time. Their stores survive a restart. */
export class Peers {
  readonly clock = new VirtualClock()
  readonly logger = new MemoryLogger()
  readonly ids: readonly PeerId[]
  readonly disks: readonly ReturnType<typeof disks>[]
  /** Calls of these methods fail as if the peer were unreachable. */
  readonly blocked = new Set<string>()
  /** Calls of these methods fail as they do with a Go peer. */
  readonly unknown = new Set<string>()
  /** The methods of all calls between peers so far. */
  readonly calls: string[] = []
  /** How far the system clock of each peer is wrong. */
  readonly clocksOffMs: number[] = []
  /** Carries raft's messages. */
  readonly network = new MemoryNetwork()
  readonly #running = new Map<PeerId, RaftPeer>()
  readonly #subscribers = new Map<PeerId, (data: Uint8Array, from: PeerId) => void>()
  readonly #onConnect = new Set<(peer: PeerId) => void>()
  readonly #settings: PeerSettings

  private constructor(count: number, history: Partial<HistorySettings>, { cluster, raft }: PeersOptions) {
    this.ids = PEERS.slice(0, count)
    this.disks = this.ids.map(disks)
    this.#settings = {
      ...defaultSettings,
      allocateBy: ['freespace'],
      disk: { metric_ttl: 30_000, metric_type: 'freespace', gc_when_full: true },
      raft: { ...defaultSettings.raft, trailingEntries: 0, snapshotThreshold: 1, snapshotIntervalMs: 10_000, ...raft },
      cluster: { ...defaultSettings.cluster, ...cluster, history: { ...defaultHistorySettings, ...history } },
    }
  }

  static async start(
    count: number,
    history: Partial<HistorySettings> = {},
    options: PeersOptions = {},
  ): Promise<Peers> {
    const peers = new Peers(count, history, options)
    options.prepare?.(peers)
    onTestFinished(async () => {
      await peers.run(Promise.all([...peers.#running.values()].map((peer) => peer.stop())))
    })
    await peers.run(Promise.all(peers.ids.map((_, i) => peers.#start(i))))
    await peers.pass(1_000)
    return peers
  }

  at(index: number): RaftPeer {
    const peer = this.#running.get(this.ids[index] ?? '')
    if (peer === undefined) throw new RangeError(`peer ${index} is not running`)
    return peer
  }

  ipfs(index: number): FakeIpfs {
    const found = this.disks[index]
    if (found === undefined) throw new RangeError(`no peer ${index}`)
    return found.ipfs
  }

  async stop(index: number): Promise<void> {
    await this.run(this.at(index).stop())
    this.#running.delete(this.ids[index] ?? '')
  }

  resume(index: number): Promise<void> {
    return this.run(this.#start(index))
  }

  /** Tells the peers that their connections are new, so that they ask each other again what they run. */
  reconnect(): void {
    for (const listener of this.#onConnect) for (const peer of this.#running.keys()) listener(peer)
  }

  /** Advances time until the promise settles. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const mark = () => {
      isSettled = true
    }
    promise.then(mark, mark)
    for (let step = 0; step < 6_000 && !isSettled; step++) await this.pass(10)
    if (!isSettled) throw new Error('the promise did not settle within a minute')
    return promise
  }

  async all<T>(chunks: AsyncIterable<readonly T[]>): Promise<T[]> {
    return (await this.run(Array.fromAsync(chunks))).flat()
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 100) {
      await this.clock.advance(Math.min(left, 100))
      // Let real event-loop iterations run: the stores do asynchronous work that virtual time does not drive.
      for (let i = 0; i < 4; i++) await settle()
    }
  }

  async #start(index: number): Promise<void> {
    const self = this.ids[index] ?? ''
    const peer = await createPeer({
      ...(this.disks[index] ?? disks(self)),
      self,
      version: '1.1.6',
      clock: {
        now: () => this.clock.now() + (this.clocksOffMs[index] ?? 0),
        monotonic: () => this.clock.monotonic(),
        schedule: (delayMs, run) => this.clock.schedule(delayMs, run),
      },
      random: new SeededRandom(index + 1),
      logger: this.logger,
      raftTransport: this.network.transport(self),
      pubsub: {
        publish: async (_: string, data: Uint8Array) => {
          for (const [peer, receive] of this.#subscribers) if (peer !== self) receive(data, self)
        },
        subscribe: (_: string, receive: (data: Uint8Array, from: PeerId) => void) =>
          void this.#subscribers.set(self, receive),
      },
      metricCodec: jsonMetrics,
      remote: createRemotePeers(this.#client(self)),
      addresses: { addressesOf: () => [], learn: async () => {}, forget: async () => {} },
      host: { addresses: () => [], bandwidth: () => new Map() },
      isConnected: (peer: PeerId) => this.#running.has(peer),
      connections: {
        onConnect: (listener) => {
          this.#onConnect.add(listener)
          return () => void this.#onConnect.delete(listener)
        },
      },
      initPeerset: this.ids,
      settings: this.#settings,
      waitUntilReady: false,
      keepAlive: false,
    })
    this.#running.set(self, peer)
    await peer.ready
  }

  #client(from: PeerId): PeerClient {
    const handler = (peer: PeerId, name: string): Handler => {
      this.calls.push(name)
      const local = this.#running.get(peer)?.local
      if (local === undefined || this.blocked.has(name))
        throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
      if (this.unknown.has(name)) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: name })
      const node = () => (this.ipfs(this.ids.indexOf(peer)).refusesStrangers ? 'private' : 'public')
      const handlers: Record<string, unknown> = peerHandlers(() => local, { node })
      return handlers[name] as Handler
    }
    const context = ({ signal = new AbortController().signal }: AbortOptions = {}) => ({ from, signal })
    return {
      call: async (peer, name, arg, options) => handler(peer, name)(received(name, arg), context(options)),
      async *stream(peer, name, args, options) {
        yield* handler(peer, name)(eachReceived(name, args), context(options))
      },
      isOurs: () => true,
    }
  }
}
