import type {
  AbortOptions,
  Allocator,
  Clock,
  ConsensusSession,
  Informer,
  IpfsConnector,
  Logger,
  PeerAddresses,
  PeerId,
  PeerSet,
  PinsetView,
  Random,
  StateReader,
} from '@cluster/interface'
import { ChangeFeed } from '@cluster/pinset'
import { type CredentialPolicy, pinNeedsOf } from '../accounts/index.ts'
import { Capacity } from '../capacity/capacity.ts'
import { catchUp } from '../common/consensus.ts'
import { type ConsensusPolicy, policyOf } from '../common/consensus-policy.ts'
import { BlockIntake } from '../content/adder/block-intake.ts'
import { Scrubber } from '../content/scrub/scrubber.ts'
import type { History } from '../history/history.ts'
import { informersOf, ttlsOf } from '../monitor/informer/informers.ts'
import type { MetricStore } from '../monitor/metric-store.ts'
import { PubSubMonitor } from '../monitor/monitor.ts'
import { type AdminRecords, AdminStates } from '../peers/admin-states.ts'
import { Connectivity } from '../peers/connectivity.ts'
import type { HostInfo } from '../peers/deps.ts'
import { OwnIdentity } from '../peers/identity.ts'
import { pingLifetimeMs } from '../peers/liveness.ts'
import { PeerNames } from '../peers/peer-names.ts'
import { replicaSourceOf } from '../peers/replica-source.ts'
import { sourcesOf } from '../peers/sources.ts'
import { SwarmLinks } from '../peers/swarms.ts'
import { SteadyClock } from '../pins/expiry/steady-clock.ts'
import { BalancedAllocator } from '../placement/allocator/balanced.ts'
import { InFlight } from '../placement/allocator/in-flight.ts'
import { ReplicaObserver } from '../replicas/observer.ts'
import { RemoteReplicas } from '../replicas/remote-replicas.ts'
import { LatestReports } from '../replicas/report.ts'
import { Replicas, TemporaryPins } from '../retention/index.ts'
import { FailureLog } from '../rpc/failure-log.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import { SlowPeers } from '../status/slow-peers.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import type { PinNeeds } from '../tracker/deps.ts'
import { Ledger } from '../tracker/ledger.ts'
import { Operations } from '../tracker/operations.ts'
import { StatePinTracker } from '../tracker/pin-tracker.ts'
import type { TracedPins } from '../tracker/traced-pins.ts'
import { GatedState } from './gated-state.ts'
import { gatedTracker } from './gated-tracker.ts'
import type { PeerPorts, PeerSettings } from './peer-adapters.ts'
import { ReadGate } from './read-gate.ts'

/** How long a read request waits for a freshly started peer to catch up. After this time, the request is rejected. */
const READ_WAIT_MS = 5_000

/** What `assemblePeer` has opened. */
export interface Opened {
  readonly session: ConsensusSession
  readonly history: History
  readonly traced: TracedPins | undefined
  readonly credentials: CredentialPolicy
  /** Whether the pinset had been written before this start. */
  readonly isRestart: boolean
  /** See `AdminStatesDeps`. */
  readonly isProvisional: () => boolean
  readonly metricStore: MetricStore
  readonly adminRecords: AdminRecords
}

/**
 * The stateful parts of a peer, under the names by which the services ask for them. Only this folder sees all of them:
 * each service declares the ones that it uses. The constructor starts nothing.
 */
export class Components {
  readonly self: PeerId
  readonly version: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly failureLog: FailureLog
  readonly slowPeers: SlowPeers
  readonly remote: RemotePeers
  readonly credentials: CredentialPolicy
  readonly isConnected: (peer: PeerId) => boolean
  readonly addresses: PeerAddresses
  readonly host: HostInfo
  readonly settings: ClusterSettings
  readonly steadyClock: SteadyClock
  readonly consensus: ConsensusSession
  readonly peerSet: PeerSet
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly view: (options: AbortOptions) => Promise<PinsetView>
  readonly whenReadable: (options: AbortOptions) => Promise<void>
  readonly changes: ChangeFeed
  readonly history: History
  readonly adminStates: AdminStates
  readonly capacity: Capacity
  readonly ipfs: IpfsConnector
  readonly identity: OwnIdentity
  readonly ungatedTracker: StatePinTracker
  readonly tracker: ControlledTracker
  readonly temporaryPins: TemporaryPins
  readonly ledger: Ledger
  readonly operations: Operations
  readonly intake: BlockIntake
  readonly informers: readonly Informer[]
  readonly monitor: PubSubMonitor
  readonly peerNames: PeerNames
  readonly links: SwarmLinks
  readonly remoteReplicas: RemoteReplicas
  readonly replicas: ReplicaObserver
  readonly connectivity: Connectivity
  readonly allocator: Allocator
  readonly inFlight: InFlight
  readonly scrubber: Scrubber
  readonly metricsTimedOutAt = new Map<PeerId, number>()
  readonly awaitedOutages = new Map<PeerId, string>()
  readonly needs: PinNeeds
  readonly #members = () => this.peerSet.storagePeers()

  constructor(adapters: PeerPorts, settings: PeerSettings, opened: Opened) {
    const { self, clock, random } = adapters
    const { session, traced, isRestart } = opened
    const logger = adapters.logger.child('cluster')
    const members = this.#members
    this.self = self
    this.version = adapters.version
    this.clock = clock
    this.random = random
    this.logger = logger
    this.failureLog = new FailureLog(logger)
    this.slowPeers = new SlowPeers(clock)
    this.remote = adapters.remote
    this.credentials = opened.credentials
    this.isConnected = adapters.isConnected
    this.addresses = adapters.addresses
    this.host = adapters.host
    // Copy the settings, since `configure` mutates this object.
    this.settings = { ...settings.cluster }
    this.steadyClock = new SteadyClock(clock, logger, adapters.trustedTime)

    const divergence = () => session.divergence()
    const gate = new ReadGate({ membership: session.readiness, clock, waitMs: READ_WAIT_MS, divergence })
    this.consensus = session
    this.peerSet = session.peers
    this.policy = policyOf(this)
    this.state = new GatedState(session.pinset, gate)
    this.whenReadable = (options) => gate.pass(options)
    this.view = async (options) => {
      await gate.pass(options)
      return session.pinset.view()
    }
    this.changes = new ChangeFeed({
      state: session.pinset,
      catchUp: (options) => session.readBarrier?.(options) ?? session.readiness.whenCaughtUp(options),
    })
    this.history = opened.history
    const adminStates = new AdminStates({
      records: opened.adminRecords,
      store: adapters.upkeep ?? adapters.adminStates,
      members,
      policy: this.policy,
      isProvisional: opened.isProvisional,
      clock,
      logger,
    })
    this.adminStates = adminStates

    this.needs = pinNeedsOf(session)
    this.ledger = new Ledger(adapters.ledger)
    const ofTracker = { self, clock, logger: adapters.logger.child('pintracker'), config: settings.tracker }
    this.operations = new Operations({ ...ofTracker, grace: this.history, needs: this.needs })
    this.capacity = this.#capacity(adapters, settings)
    this.ipfs = traced?.ipfs(this.capacity.ipfs) ?? this.capacity.ipfs
    this.identity = new OwnIdentity(settings.cluster.peername, this.ipfs, clock, logger)
    const { ipfs, ledger, operations } = this
    this.temporaryPins = new TemporaryPins({ ...ofTracker, ipfs, ledger, operations, state: session.pinset })
    operations.on('done', (cid) => this.capacity.sizes.completed(cid))
    const tracker = this.#tracker(adapters, settings)
    this.ungatedTracker = tracker
    this.tracker = gatedTracker(tracker, gate)
    const isLeaving = () => adminStates.has('leave', self) || !members().includes(self)
    this.intake = new BlockIntake(this.ipfs, clock, { isRestart, onHold: this.temporaryPins.begin, isLeaving })

    this.informers = informersOf(settings, {
      ...adapters,
      tracker,
      onSpace: (space) => this.capacity.measured(space),
      isReadOnly: () => this.capacity.own.isReadOnly,
    })
    this.monitor = this.#monitor(adapters, settings, opened)
    this.peerNames = this.#peerNames(adapters)
    this.links = this.#links(adapters, settings)
    this.allocator = new BalancedAllocator(settings.allocateBy, random)
    this.remoteReplicas = new RemoteReplicas({ ...adapters, state: this.state })
    this.replicas = new ReplicaObserver({
      ...adapters,
      peerSet: this.peerSet,
      policy: this.policy,
      settings: this.settings,
      state: this.state,
      log: session.pinset,
      tracker,
      adminStates,
      identity: this.identity,
      monitor: this.monitor,
      allocator: this.allocator,
      remoteReplicas: this.remoteReplicas,
      reports: new LatestReports(),
    })
    this.connectivity = new Connectivity(this)
    this.history.onEntersOrLeaves((cid, pin) => this.replicas.lastSeen.changed(cid, pin))
    this.inFlight = new InFlight(clock)
    this.scrubber = new Scrubber({ ...this, store: adapters.scrub })
    tracker.events.on('ipfsBack', () => {
      this.links.connectNow()
      this.scrubber.sampleWidely()
    })
    tracker.events.on('damage', (cid) => this.scrubber.lost(cid))
    tracker.events.on('repair', (cid, blocks) => this.scrubber.countRepair(cid, blocks))
  }

  #capacity(adapters: PeerPorts, settings: PeerSettings): Capacity {
    return new Capacity({
      ...adapters,
      state: this.consensus.pinset,
      config: settings.disk,
      // A false size would make this peer refuse a pin for lack of space.
      remote: {
        pinSizes: (peer, ...rest) =>
          this.policy.distrusts(peer) ? Promise.resolve([]) : adapters.remote.pinSizes(peer, ...rest),
      },
      isHeld: (cid) => this.history.isInGracePeriod(cid),
      metrics: (name) => this.monitor.latest(name),
      isLive: (peer) => this.monitor.isValid('ping', peer) && this.#members().includes(peer),
      isBusy: (cid) => this.operations.has(cid),
      logger: adapters.logger.child('diskinfo'),
    })
  }

  #tracker({ self, remote, clock, logger }: PeerPorts, settings: PeerSettings): StatePinTracker {
    const others = { self, members: this.#members, remote, clock }
    const { ipfs, ledger, needs, history: grace, identity, temporaryPins } = this
    const { pinset: state, sync } = this.consensus
    const shared = { self, state, ipfs, ledger, grace, needs, sync }
    const retention = new Replicas({
      ...shared,
      temporaryPins,
      catchUp: (options) => catchUp(this, options),
      handover: (pin, options) =>
        !this.policy.confirmsBeforeDeleting
          ? Promise.resolve({ held: 0, needed: 0 })
          : this.replicas.guard.confirm(pin, { ...options, dropping: [self] }),
    })
    return new StatePinTracker(this.operations, {
      ...shared,
      identity,
      retention,
      sources: {
        ...sourcesOf(others),
        connect: (peer, options) => this.links.connectTo(peer, options),
        copiesOf: replicaSourceOf(others),
      },
      clock,
      logger: logger.child('pintracker'),
      config: settings.tracker,
    })
  }

  #monitor(adapters: PeerPorts, settings: PeerSettings, opened: Opened): PubSubMonitor {
    return new PubSubMonitor({
      ...adapters,
      members: this.#members,
      store: opened.metricStore,
      codec: adapters.metricCodec,
      checkIntervalMs: settings.monitorCheckIntervalMs,
      ttlMs: ttlsOf(this.informers, pingLifetimeMs(settings.cluster.monitorPingIntervalMs)),
      isExcused: (peer) => this.adminStates.isExcused(peer),
      policy: this.policy,
      logger: adapters.logger.child('monitor'),
    })
  }

  #peerNames({ peerNames: store }: PeerPorts): PeerNames {
    return new PeerNames({ ...this, store, ownName: this.settings.peername })
  }

  #links(adapters: PeerPorts, settings: PeerSettings): SwarmLinks {
    return new SwarmLinks({
      ...adapters,
      ipfs: this.ipfs,
      monitor: this.monitor,
      members: this.#members,
      isTrusted: (peer) => this.peerSet.isTrusted(peer),
      intervalMs: settings.connectSwarmsIntervalMs,
      hasStalledPins: () => this.ungatedTracker.hasStalledPins,
      onConnected: () => this.ungatedTracker.restartSearches(),
      logger: adapters.logger.child('ipfshttp'),
    })
  }
}
