import { type CrdtTransport, MerkleCrdt, topicOf } from '@cluster/crdt'
import {
  type BatchedWrite,
  ClusterError,
  type ConsensusProvider,
  type ConsensusSession,
  errorText,
  type MultiaddrText,
  type PeerId,
  type PeerSet,
  type PinsetSync,
  type SessionHooks,
  type WriteOptions,
} from '@cluster/interface'
import { parsePeerAddress } from '@cluster/peerstore'
import type { CrdtContext } from './context.ts'
import { createDag } from './dag-level.ts'
import { CrdtFolder } from './folder.ts'
import { HeadExchange } from './head-exchange.ts'
import { type GossipHost, Libp2pTransport, type Libp2pTransportDeps } from './libp2p-transport.ts'
import { Neighbours } from './neighbours.ts'
import { writeOf } from './records.ts'
import { type CrdtSettings, defaultCrdtSettings } from './section.ts'
import { type CrdtInfo, CrdtState, type CrdtStateOptions } from './state.ts'
import { SyncState } from './sync-state.ts'

export interface CrdtOptions {
  readonly libp2p: GossipHost
  /** The directory for the DAG and the pinset. Without it, they are kept in memory. */
  readonly folder?: string | undefined
  readonly settings?: Partial<CrdtSettings>
  /** Addresses of peers to introduce this peer to. */
  readonly bootstrap?: readonly MultiaddrText[]
  /** Whether the bootstrap peers are trusted during this run. Default: true. */
  readonly trustsBootstrap?: boolean
  /** Addresses of further peers to stay connected to. */
  readonly peerAddresses?: readonly MultiaddrText[]
  /**
   * Set this if the peer has had a pinset that it cannot read, such as Go's. It then does not take peers that all wait
   * for their first sync for a new cluster.
   */
  readonly hasFormerData?: boolean
}

export interface CrdtSession extends ConsensusSession {
  readonly sync: PinsetSync
  info(): CrdtInfo
}

type Transport = CrdtTransport &
  Pick<Libp2pTransport, 'start' | 'raftPeers' | 'connectedPeers' | 'attach' | 'handOver' | 'stop'>

/** The network, and what takes the place of a folder. Simulations supply their own. */
export interface CrdtAdapters {
  readonly transport: (deps: Omit<Libp2pTransportDeps, 'libp2p'>) => Transport
  readonly memory?: CrdtStateOptions['memory'] & { readonly hasBeenSynced: boolean }
}

/** Returns the `consensus` option of `createPeer` for a cluster without a leader (docs/internals/crdt.md). */
export const crdtConsensus =
  (options: CrdtOptions) =>
  (context: CrdtContext): ConsensusProvider<CrdtSession> =>
    new CrdtProvider(
      options,
      { ...context, logger: context.logger.child('crdt') },
      { transport: (deps) => new Libp2pTransport({ ...deps, libp2p: options.libp2p }) },
    )

const peersAt = (addresses: readonly MultiaddrText[] = []) => addresses.map((address) => parsePeerAddress(address).peer)

export class CrdtProvider implements ConsensusProvider<CrdtSession> {
  readonly folder: CrdtFolder | undefined
  readonly #options: Omit<CrdtOptions, 'libp2p'>
  readonly #memory: CrdtAdapters['memory']
  readonly #context: CrdtContext
  readonly #settings: CrdtSettings
  readonly #trusted: ReadonlySet<string>
  readonly #transport: Transport
  readonly #topic: string
  #exchange: HeadExchange | undefined

  constructor(options: Omit<CrdtOptions, 'libp2p'>, context: CrdtContext, { transport, memory }: CrdtAdapters) {
    const { folder, bootstrap, trustsBootstrap = true } = options
    this.folder = folder === undefined ? undefined : new CrdtFolder(folder)
    this.#options = options
    this.#memory = memory
    this.#context = context
    this.#settings = { ...defaultCrdtSettings, ...options.settings }
    this.#trusted = new Set([
      context.self,
      ...this.#settings.trustedPeers,
      ...(trustsBootstrap ? peersAt(bootstrap) : []),
    ])
    this.#topic = topicOf(this.#settings.clusterName)
    this.#transport = transport({ ...context, topic: this.#topic, isTrusted: this.isTrusted })
  }

  readonly isTrusted = (peer: PeerId): boolean => this.#trusted.has('*') || this.#trusted.has(peer)

  start(): Promise<void> {
    return this.#transport.start()
  }

  handshake(_from: PeerId, message: string): string {
    if (this.#exchange === undefined) throw new ClusterError('STARTING', {})
    return this.#exchange.answer(message)
  }

  async prepare(): Promise<void> {
    const { bootstrap = [], peerAddresses = [] } = this.#options
    await this.folder?.create()
    if (this.folder !== undefined) await createDag(this.folder)
    await this.#context.network.book.learn([...bootstrap, ...peerAddresses])
  }

  stop(): Promise<void> {
    return this.#transport.stop()
  }

  async open({ journal, presentPeers, isRetired }: SessionHooks): Promise<CrdtSession> {
    const { folder } = this
    const { clock, logger } = this.#context
    const state = await CrdtState.open({ folder, memory: this.#memory, journal, clock, logger })
    const { store, pinset } = state
    void pinset.buildIndex()
    const failed = Promise.withResolvers<unknown>()
    const peers = this.#peerSet(() => presentPeers?.(this.#settings.peersetMetric) ?? NOBODY)
    let running: Running | undefined
    let marking: Promise<unknown> | undefined
    const onSynced = () => {
      logger.info('the pinset is synced', { pins: pinset.count, height: store.dag.state.height })
      running?.replica.announce()
      if (folder?.hasBeenSynced === false)
        marking = folder.markSynced().catch((err: unknown) => logger.error(errorText(err)))
    }
    const isInMinority = () => running?.neighbours.isInMinority ?? true
    const sync = new SyncState({
      store,
      replica: () => running?.replica,
      isInMinority,
      offlinePeers: () => running?.neighbours.offline ?? [],
      isConnected: (peer) => this.#context.network.connections.isConnected(peer),
      onSynced,
      wasSyncedBefore: (folder ?? this.#memory)?.hasBeenSynced === true,
      clock,
      logger,
    })
    const write = async (writes: readonly BatchedWrite[], { operation, signal }: WriteOptions = {}) => {
      signal?.throwIfAborted()
      if (running === undefined) throw new ClusterError('STARTING', {})
      await running.replica.write(writes.map((one) => writeOf(one, operation)))
    }
    const logPin: CrdtSession['logPin'] = (pin, options) => write([{ type: 'pin', pin }], options)
    const logUnpin: CrdtSession['logUnpin'] = (pin, options) => write([{ type: 'unpin', pin }], options)
    pinset.onDamage(failed.resolve)
    return {
      pinset,
      peers,
      sync,
      readiness: sync,
      service: { logPin, logUnpin, addPeer: peers.add, rmPeer: peers.remove, ...WITHOUT_LOG },
      logPin,
      logUnpin,
      logBatch: (writes, options) => write(writes, options).then(() => true),
      logMove: (from, to) => state.move(from, to, running?.replica),
      formerPins: (operation, options) => state.formerPins(operation, running?.replica, options),
      info: () => state.info(),
      status: () => ({
        ready: sync.hasBeenSynced,
        role: 'peer',
        leader: undefined,
        appliedIndex: pinset.appliedIndex(),
        commitIndex: store.sequence,
        leaderContactMs: undefined,
        cluster: undefined,
        sync: sync.status(),
      }),
      stateAge: () => ({ appliedIndex: pinset.appliedIndex(), ageMs: sync.ageMs }),
      divergence: () => undefined,
      alerts: () => [],
      start: async () => {
        running = this.#run(state, sync, peers, { onFatal: failed.resolve, isRetired })
        sync.update()
      },
      whenReady: (options) => sync.whenCaughtUp(options),
      onFatal: (listener) => void failed.promise.then(listener),
      onRemoved: () => {},
      async stop() {
        sync.stop()
        await Promise.all([running?.stop(), marking])
      },
      close: () => state.close(),
    }
  }

  #peerSet(present: () => readonly PeerId[]): PeerSet {
    const { self } = this.#context
    const { raftPeers } = this.#transport
    let cached: { of: readonly PeerId[]; raft: string; peers: readonly PeerId[] } | undefined
    return {
      storagePeers() {
        const [of, raft] = [present(), [...raftPeers].join()]
        if (cached?.of !== of || cached.raft !== raft)
          cached = { of, raft, peers: [self, ...of.filter((peer) => peer !== self && !raftPeers.has(peer))].sort() }
        return cached.peers
      },
      voters: () => NOBODY,
      isTrusted: this.isTrusted,
      add: async () => {},
      remove: () => Promise.reject(new ClusterError('NO_MEMBERSHIP', {})),
      removalRefusal: () => new ClusterError('NO_MEMBERSHIP', {}),
    }
  }

  #run(state: CrdtState, sync: SyncState, peers: PeerSet, { onFatal, isRetired }: RunHooks): Running {
    const context = this.#context
    const transport = this.#transport
    const isTrusted = this.isTrusted
    const { bootstrap = [], peerAddresses, hasFormerData = false } = this.#options
    const others = (ids: readonly string[]) => [...new Set(ids)].filter((id) => id !== '*' && id !== context.self)
    const configured = others([...this.#trusted, ...peersAt(bootstrap), ...peersAt(peerAddresses)])
    const replica = new MerkleCrdt({
      ...context,
      ...this.#settings,
      store: state.store,
      transport,
      onChange: (changes) => state.apply(changes),
      isWaiting: () => !sync.hasBeenSynced,
      onProgress: () => sync.update(),
      onFatal,
    })
    transport.attach(replica, (message) => {
      const mayBeOld = hasFormerData && sync.isFirstSync && sync.isWaiting
      replica.receive(message, { isWaiting: mayBeOld })
      if (mayBeOld) context.clock.schedule(REPLAY_MS, () => replica.receive(message))
    })
    sync.start()
    const exchange = new HeadExchange({
      ...context,
      ...this.#settings,
      topic: this.#topic,
      replica,
      sync,
      expected: others([...configured, ...context.network.knownPeers]).filter(isTrusted),
      connectedTrusted: () =>
        transport.connectedPeers().filter((peer) => isTrusted(peer) && !transport.raftPeers.has(peer)),
      wasSyncedBefore: sync.wasSyncedBefore,
      hasFormerData,
    })
    this.#exchange = exchange
    const present = () => others(peers.storagePeers())
    const neighbours = new Neighbours({ ...context, configured, bootstrap, present, isTrusted, isRetired })
    const unsubscribe = context.network.connections.onConnect(() => exchange.loop.trigger())
    exchange.loop.trigger()
    neighbours.loop.trigger()
    return {
      replica,
      neighbours,
      async stop() {
        unsubscribe()
        await Promise.all([exchange.loop.stop(), neighbours.loop.stop()])
        replica.seal()
        // An empty write completes after the accepted ones. It fails only after an error that has been reported.
        await replica.write([]).then(
          () => transport.handOver(),
          () => undefined,
        )
        await replica.stop()
      },
    }
  }
}

interface RunHooks {
  readonly onFatal: (err: unknown) => void
  readonly isRetired: SessionHooks['isRetired']
}

interface Running {
  readonly replica: MerkleCrdt
  readonly neighbours: Neighbours
  stop(): Promise<void>
}

/**
 * gossipsub replays its recent messages to a peer that has just connected. So a peer that replaces a Go peer
 * lets a broadcast end its wait only after this long. It would otherwise take Go's last unpins for new ones, and remove
 * IPFS pins that a user has made since.
 */
const REPLAY_MS = 2_000
const NOBODY: readonly PeerId[] = []

const unsupported = (what: string) => () =>
  Promise.reject(new ClusterError('CONSENSUS_UNSUPPORTED', { what, capability: 'shared log' }))

const WITHOUT_LOG = { readIndex: unsupported('read consistently'), comparePinset: unsupported('compare pinsets') }
