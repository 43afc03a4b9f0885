import type { AbortOptions, Clock, Consensus, DecidePin, MultiaddrText, PeerId, Pin } from '@cluster/interface'
import { ClusterError } from '@cluster/interface'
import { ChangeFeed, encodePinRecord } from '@cluster/pinset'
import { MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { Capacity } from '../../src/capacity/capacity.ts'
import type { ClusterDeps } from '../../src/cluster/deps.ts'
import { BlockIntake } from '../../src/content/adder/block-intake.ts'
import { collectUnattended } from '../../src/content/gc.ts'
import { History } from '../../src/history/history.ts'
import { memoryHistoryStores } from '../../src/history/stores.ts'
import { DiskInformer } from '../../src/monitor/informer/disk.ts'
import { type MetricCodec, PubSubMonitor } from '../../src/monitor/monitor.ts'
import type { PubSub } from '../../src/monitor/pubsub.ts'
import { Cluster } from '../../src/node/cluster.ts'
import { localPeerOf } from '../../src/node/local-peer.ts'
import { rpcHandlers } from '../../src/node/raft-rpc.ts'
import { AdminStates } from '../../src/peers/admin-states.ts'
import { OwnIdentity } from '../../src/peers/identity.ts'
import { replicaSourceOf } from '../../src/peers/replica-source.ts'
import { sourcesOf } from '../../src/peers/sources.ts'
import { SteadyClock } from '../../src/pins/expiry/steady-clock.ts'
import { BalancedAllocator } from '../../src/placement/allocator/balanced.ts'
import { InFlight } from '../../src/placement/allocator/in-flight.ts'
import { roleOf } from '../../src/placement/reconciler/reconciler.ts'
import { ReplicaObserver } from '../../src/replicas/observer.ts'
import { FailureLog } from '../../src/rpc/failure-log.ts'
import type { LocalPeer, RemotePeers } from '../../src/rpc/remote-peers.ts'
import { createRemotePeers, type PeerClient } from '../../src/rpc/rpc-remote-peers.ts'
import type { ClusterSettings } from '../../src/settings/cluster.ts'
import { defaultHistorySettings } from '../../src/settings/history.ts'
import { defaultTrackerConfig } from '../../src/tracker/config.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import { StatePinTracker } from '../../src/tracker/pin-tracker.ts'
import { FakeIpfs } from './fake-ipfs.ts'
import { MemoryState } from './memory-state.ts'

/** Valid peer IDs, each the hash of a number. */
export const PEERS = [
  '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m',
  '12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX',
  '12D3KooWQwiZsk5TSfBMTZ9Cv5UYVZ474FJUDPPpeCPY2vnn8iYX',
  '12D3KooWPwrYNjHRyGCwjCYdNQBrxULAZxCcrAgDE2VJZxnPcVbP',
] as const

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

const bigints = (_: string, value: unknown) => (typeof value === 'bigint' ? `${value}n` : value)
const revive = (_: string, value: unknown) =>
  typeof value === 'string' && /^-?\d+n$/.test(value) ? BigInt(value.slice(0, -1)) : value
export const jsonMetrics: MetricCodec = {
  encode: (metric) => new TextEncoder().encode(JSON.stringify(metric, bigints)),
  decode: (data) => JSON.parse(new TextDecoder().decode(data), revive),
}

export interface Peer {
  id: PeerId
  cluster: Cluster
  deps: ClusterDeps
  state: MemoryState
  ipfs: FakeIpfs
  ledger: MemoryLedger
  tracker: StatePinTracker
  monitor: PubSubMonitor
  local: LocalPeer
  logger: MemoryLogger
}

/** Cluster peers in one process. Only consensus, the network and IPFS are fakes. */
export class World {
  readonly clock = new VirtualClock()
  readonly peers = new Map<PeerId, Peer>()
  readonly members: PeerId[] = []
  /** Peers that are cut off from all others. */
  readonly down = new Set<PeerId>()
  /**
   * The peers that lag behind, each with the committed changes that it has not applied yet. A peer applies these
   * changes when the test tells it to catch up.
   */
  readonly lagging = new Map<PeerId, ((state: MemoryState) => void)[]>()
  readonly log: string[] = []
  readonly #handlers = new Map<PeerId, (data: Uint8Array, from: PeerId) => void>()
  hasLeader = true
  /** How far all wall clocks have been set ahead. */
  setAheadMs = 0
  /** If set, the next write fails as if the leader had changed, and this callback runs before the write is retried. */
  beforeRetry: (() => Promise<unknown>) | undefined
  /** If set, writing the peerstore files fails. */
  hasFullDisk = false

  /** `clocksOffMs` is the wall-clock skew of each peer. */
  static async start(
    count: number,
    settings: Partial<ClusterSettings> | ((index: number) => Partial<ClusterSettings>) = {},
    clocksOffMs: readonly number[] = [],
  ): Promise<World> {
    const world = new World()
    for (const [i, id] of PEERS.slice(0, count).entries()) {
      world.members.push(id)
      await world.#create(id, typeof settings === 'function' ? settings(i) : settings, clocksOffMs[i] ?? 0)
    }
    for (const { monitor, tracker, cluster } of world.peers.values()) {
      await monitor.start()
      await tracker.start()
      await cluster.start()
    }
    await settle()
    return world
  }

  get first(): Peer {
    return this.peer(0)
  }

  peer(index: number): Peer {
    const peer = this.peers.get(PEERS[index] ?? '')
    if (peer === undefined) throw new RangeError(`no peer ${index}`)
    return peer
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
    for (const { cluster, tracker, monitor } of this.peers.values()) {
      await cluster.stop()
      await tracker.stop()
      await monitor.stop()
    }
  }

  async #create(id: PeerId, settings: Partial<ClusterSettings>, clockOffMs: number): Promise<void> {
    const clock: Clock = {
      now: () => this.clock.now() + clockOffMs + this.setAheadMs,
      monotonic: () => this.clock.monotonic(),
      schedule: (delayMs, run) => this.clock.schedule(delayMs, run),
    }
    const logger = new MemoryLogger()
    const state = new MemoryState()
    const ipfs = new FakeIpfs(`ipfs of ${id}`)
    const ledger = new MemoryLedger()
    const members = () => this.members
    const ttlMs = new Map([['ping', 30_000]])
    const adminStates = new AdminStates({ store: undefined, members, clock, logger })
    const monitor = new PubSubMonitor({
      self: id,
      members,
      pubsub: this.#pubsub(id),
      codec: jsonMetrics,
      checkIntervalMs: 15_000,
      ttlMs,
      isExcused: (peer) => adminStates.isExcused(peer),
      clock,
      logger,
    })
    const full = { ...testSettings, peername: `peer${PEERS.indexOf(id as (typeof PEERS)[number])}`, ...settings }
    const identity = new OwnIdentity(full.peername, ipfs, clock, logger)
    const remote = this.#remote(id)
    const capacity: Capacity = new Capacity({
      self: id,
      ipfs,
      state,
      remote,
      config: undefined,
      metrics: (name) => monitor.latest(name),
      isBusy: (cid) => tracker.isBusy(cid),
      collect: (options) => collectUnattended(deps, options),
      clock,
      random: new SeededRandom(1),
      logger,
    })
    state.onChange((changes) => capacity.apply(changes))
    const tracker = new StatePinTracker({
      self: id,
      identity: () => identity.current,
      state,
      ipfs,
      ledger,
      clock,
      logger,
      config: defaultTrackerConfig,
      handover: (pin, options) => replicas.guard.confirm(pin, { ...options, dropping: [id] }),
      sources: sourcesOf({ self: id, members, remote, clock }),
      copiesOf: replicaSourceOf({ self: id, members, remote, clock }),
      onHold: async () => {},
      onDone: (cid) => capacity.sizes.completed(cid),
      onIpfsBack: () => {},
    })
    state.onChange((changes) => tracker.apply(changes))
    const replicas: ReplicaObserver = new ReplicaObserver({
      self: id,
      members,
      state,
      log: state,
      tracker,
      remote,
      ipfs,
      adminStates,
      ipfsId: () => identity.current.ipfsId,
      role: () => roleOf(full),
      isConnected: (peer) => !this.down.has(peer) && !this.down.has(id),
      clock,
    })
    const deps: ClusterDeps = {
      self: id,
      version: '1.1.6',
      settings: full,
      identity,
      state,
      changes: new ChangeFeed({ state }),
      view: async () => ({
        index: state.appliedIndex(),
        records: async function* () {
          for await (const pins of state.list()) yield pins.map(encodePinRecord)
        },
        close: async () => {},
      }),
      history: await History.open({ stores: memoryHistoryStores(), settings: defaultHistorySettings, clock, logger }),
      consensus: this.#consensus(id),
      tracker,
      ipfs,
      intake: new BlockIntake(ipfs, clock, { isLeaving: () => adminStates.has('leave', id) }),
      monitor,
      allocator: new BalancedAllocator(['freespace'], new SeededRandom(1)),
      inFlight: new InFlight(clock),
      capacity,
      metricsTimedOutAt: new Map(),
      informers: [
        new DiskInformer(
          { metric_ttl: 30_000, metric_type: 'freespace' },
          { self: id, clock, ipfs, logger, onSpace: (space) => capacity.measured(space) },
        ),
      ],
      remote,
      addresses: {
        addressesOf: (peer): MultiaddrText[] => [`/ip4/10.0.0.9/tcp/9096/p2p/${peer}`],
        learn: async () => {},
        forget: async () => {
          if (this.hasFullDisk) throw new ClusterError('DISK_FAILED', { file: 'peerstore', why: 'ENOSPC' })
        },
      },
      host: { addresses: () => [`/ip4/10.0.0.1/tcp/9096/p2p/${id}`], bandwidth: () => new Map() },
      session: { alerts: () => [] },
      peerStatus: () => ({
        ready: true,
        role: 'leader',
        leader: id,
        appliedIndex: 1,
        commitIndex: 1,
        leaderContactMs: 0,
        cluster: 'c1',
      }),
      divergence: () => undefined,
      stateAge: () => ({ appliedIndex: 1, ageMs: 0 }),
      clock,
      random: new SeededRandom(1),
      logger,
      failureLog: new FailureLog(logger),
      adminStates,
      steadyClock: new SteadyClock(clock, logger),
      replicas,
    }
    const cluster = new Cluster(deps)
    const local = localPeerOf(cluster, deps, {
      logPin: (pin, options) => deps.consensus.logPin(pin, options),
      logUnpin: (pin, options) => deps.consensus.logUnpin(pin, options),
      addPeer: (added, options) => deps.consensus.addPeer(added, options),
      rmPeer: (removed, options) => deps.consensus.rmPeer(removed, options),
      comparePinset: async (theirs) => theirs,
      async readIndex(options) {
        await deps.consensus.readBarrier(options)
        return cluster.stateAge().appliedIndex
      },
    })
    this.peers.set(id, { id, cluster, deps, state, ipfs, ledger, tracker, monitor, local, logger })
  }

  #pubsub(self: PeerId): PubSub {
    return {
      publish: async (_, data) => {
        if (this.down.has(self)) return
        for (const [peer, handler] of this.#handlers) if (peer !== self && !this.down.has(peer)) handler(data, self)
      },
      subscribe: (_, handler) => void this.#handlers.set(self, handler),
    }
  }

  /** A fake consensus that commits immediately on every member. */
  #consensus(self: PeerId): Consensus {
    const commit = (line: string, apply: (state: MemoryState) => void) => {
      if (!this.hasLeader || this.down.has(self)) throw new ClusterError('NO_LEADER', { waitedMs: 0, missing: [] })
      this.log.push(line)
      for (const peer of this.members) {
        const state = this.peers.get(peer)?.state
        const later = this.lagging.get(peer)
        if (later !== undefined) later.push(apply)
        else if (state !== undefined) apply(state)
      }
    }
    const catchUp = () => {
      const state = this.peers.get(self)?.state
      if (state !== undefined) for (const apply of this.lagging.get(self)?.splice(0) ?? []) apply(state)
    }
    const write = async (written: Pin | DecidePin, commitPin: (pin: Pin) => void) => {
      const decide = async () => (typeof written === 'function' ? written({}) : written)
      let pin = await decide()
      const { beforeRetry } = this
      if (pin !== undefined && beforeRetry !== undefined) {
        this.beforeRetry = undefined
        await beforeRetry()
        pin = await decide()
      }
      if (pin !== undefined) commitPin(pin)
    }
    return {
      logPin: (written) =>
        write(written, (pin) => commit(`pin ${pin.cid}`, (state) => state.pin({ ...pin, userAllocations: [] }))),
      logUnpin: (written) => write(written, ({ cid }) => commit(`unpin ${cid}`, (state) => state.unpin(cid))),
      addPeer: async (peer: PeerId) => {
        commit(`add ${peer}`, () => {})
        if (!this.members.includes(peer)) this.members.push(peer)
      },
      rmPeer: async (peer: PeerId) => {
        commit(`rm ${peer}`, () => {})
        const at = this.members.indexOf(peer)
        if (at >= 0) this.members.splice(at, 1)
      },
      readBarrier: async () => {
        commit('read', () => {})
        catchUp()
      },
      peers: () => [...this.members].sort(),
      leader: () => self,
    }
  }

  /** RPC without a network: each call goes directly to the other peer's handlers. */
  #remote(self: PeerId): RemotePeers {
    const reach = (peer: PeerId): LocalPeer => {
      const local = this.peers.get(peer)?.local
      if (local === undefined || this.down.has(peer) || this.down.has(self) || peer === self)
        throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
      return local
    }
    const handlerOf = (peer: PeerId, name: string) =>
      Reflect.get(
        rpcHandlers(() => reach(peer)),
        name,
      )
    const contextOf = ({ signal = new AbortController().signal }: AbortOptions = {}) => ({ from: self, signal })
    const client: PeerClient = {
      call: async (peer, name, arg, options) => handlerOf(peer, name)(arg, contextOf(options)),
      stream: (peer, name, args, options) => handlerOf(peer, name)(eachOf(args), contextOf(options)),
      isOurs: () => true,
    }
    return createRemotePeers(client)
  }
}

async function* eachOf<T>(items: AsyncIterable<T> | Iterable<T>): AsyncIterable<T> {
  yield* items
}
