import type { AbortOptions, ConsensusSession, PeerId, StateChange } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { ChangeFeed } from '@cluster/pinset'
import { withMethods } from '@cluster/runtime'
import { AccountService, type CredentialPolicy, mayLearnOfAccounts, pinNeedsOf } from '../accounts/index.ts'
import { Adoption } from '../adoption/adoption.ts'
import { BlockReader, BlockSender, BlockStore, ReplicaChecker, VerifiedBlocks } from '../blocks/index.ts'
import { Capacity } from '../capacity/capacity.ts'
import { Reclaimer } from '../capacity/reclaimer.ts'
import { policyOf } from '../common/consensus-policy.ts'
import { ContentService } from '../content/index.ts'
import { SiteService } from '../gateway/sites/service.ts'
import { BlockSource } from '../gateway/source.ts'
import { TakedownService } from '../gateway/takedowns/service.ts'
import type { History } from '../history/history.ts'
import { removedCids } from '../history/removed-cids.ts'
import { HistoryService } from '../history/service.ts'
import { memoryHistoryStores } from '../history/stores.ts'
import { MonitorService } from '../monitor/index.ts'
import { informersOf, ttlsOf } from '../monitor/informer/informers.ts'
import type { MetricStore } from '../monitor/metric-store.ts'
import { PubSubMonitor } from '../monitor/monitor.ts'
import {
  type AdminRecords,
  AdminStates,
  Connectivity,
  InvitationService,
  OwnIdentity,
  PeerService,
  pingLifetimeMs,
  sourcesOf,
} from '../peers/index.ts'
import { skippedTasksOf } from '../peers/liveness.ts'
import { PeerNames } from '../peers/peer-names.ts'
import { SwarmLinks } from '../peers/swarms.ts'
import { TrustedNodes } from '../peers/trusted-nodes.ts'
import { SteadyClock } from '../pins/expiry/steady-clock.ts'
import { PinService } from '../pins/index.ts'
import { BalancedAllocator } from '../placement/allocator/balanced.ts'
import { InFlight } from '../placement/allocator/in-flight.ts'
import type { PlacementDeps } from '../placement/deps.ts'
import { Placement } from '../placement/index.ts'
import { appointeeOf } from '../placement/reconciler/coordinator.ts'
import { RootProvider } from '../providing/root-provider.ts'
import { ReplicaGuard } from '../replicas/guard.ts'
import { ReplicaObserver } from '../replicas/observer.ts'
import { RemoteReplicas } from '../replicas/remote-replicas.ts'
import { LatestReports } from '../replicas/report.ts'
import { ReplicaRetention, Trash } from '../retention/index.ts'
import { FailureLog } from '../rpc/failure-log.ts'
import { SearchPolicy } from '../search/policy.ts'
import { defaultHistorySettings } from '../settings/history.ts'
import { StatusService } from '../status/index.ts'
import { SlowPeers } from '../status/slow-peers.ts'
import { Ledger } from '../tracker/ledger.ts'
import { Operations } from '../tracker/operations.ts'
import { StatePinTracker } from '../tracker/pin-tracker.ts'
import type { TracedPins } from '../tracker/traced-pins.ts'
import { Cluster } from './cluster.ts'
import { GatedState } from './gated-state.ts'
import { gatedTracker } from './gated-tracker.ts'
import { localPeerOf } from './local-peer.ts'
import type { PeerPorts, PeerSettings } from './peer-adapters.ts'
import { ReadGate } from './read-gate.ts'
import { Tasks } from './tasks.ts'

/** How long a read request waits for a freshly started peer to catch up. After this time, the request is rejected. */
const READ_WAIT_MS = 5_000

/** The consensus session, and the parts that had to exist before it. */
export interface Opened {
  readonly consensus: ConsensusSession
  readonly history: History
  readonly metricStore: MetricStore
  readonly adminRecords: AdminRecords
  readonly traced: TracedPins | undefined
  readonly credentials: CredentialPolicy
  /** Whether the pinset had been written before this start. */
  readonly isRestart: boolean
}

/** Returns undefined unless this peer frees space by itself. */
async function openTrash({ ipfs, trash, clock, logger }: PeerPorts, { cluster }: PeerSettings) {
  if (!cluster.autoGc || !ipfs.canSpareRoots || ipfs.keepsPins) return void (await trash?.destroy())
  const { gracePeriodMs } = cluster.history ?? defaultHistorySettings
  return Trash.open({
    store: trash ?? memoryHistoryStores(),
    gracePeriodMs,
    ipfs,
    clock,
    logger: logger.child('diskinfo'),
  })
}

/**
 * Builds the parts of a peer, and starts none. Each part gets exactly what it declares, and only parts that are built
 * above it. An earlier part reaches a later one only by an event, to which the later one subscribes.
 */
// biome-ignore lint/complexity/noExcessiveLinesPerFunction: the one order of all parts is the point of this function
export async function wire(ports: PeerPorts, config: PeerSettings, opened: Opened) {
  const { self, version, clock, random, remote, addresses, host, isConnected, freeBytes } = ports
  const { consensus, history, metricStore, traced, credentials, isRestart } = opened
  const { pinset, peers: peerSet } = consensus
  const members = () => peerSet.storagePeers()
  const others = () => members().filter((peer) => peer !== self)
  // Copy the settings, since `configure` mutates this object.
  const settings = { ...config.cluster }
  const policy = policyOf({ self, consensus, settings, clock })
  const logger = ports.logger.child('cluster')
  const trackerLogger = ports.logger.child('pintracker')
  const diskLogger = ports.logger.child('diskinfo')
  const failureLog = new FailureLog(logger)

  // The pinset as users and other peers read it, and the state that is kept beside it.
  const divergence = () => consensus.divergence()
  const gate = new ReadGate({ membership: consensus.readiness, clock, waitMs: READ_WAIT_MS, divergence })
  const state = new GatedState(pinset, gate)
  const whenReadable = (options: AbortOptions) => gate.pass(options)
  const view = (options: AbortOptions) => gate.pass(options).then(() => pinset.view())
  const changes = new ChangeFeed({
    state: pinset,
    catchUp: (options) => consensus.readBarrier?.(options) ?? consensus.readiness.whenCaughtUp(options),
  })
  const steadyClock = new SteadyClock(clock, logger, ports.trustedTime)
  const adminStates = new AdminStates({
    records: opened.adminRecords,
    store: ports.upkeep ?? ports.adminStates,
    members,
    policy,
    isProvisional: () => mayLearnOfAccounts(consensus, credentials),
    clock,
    logger,
  })

  // The IPFS node, its space, and the work that is pending on it.
  const needs = pinNeedsOf(consensus)
  const ledger = new Ledger(ports.ledger)
  const operations = new Operations({
    self,
    grace: history,
    needs,
    config: config.tracker,
    clock,
    logger: trackerLogger,
  })
  const trash = await openTrash(ports, config)
  const capacity = new Capacity({
    self,
    trash,
    state: pinset,
    ipfs: ports.ipfs,
    sizes: ports.sizes,
    stateDisk: ports.stateDisk,
    freeBytes,
    config: config.disk,
    // A false size would make this peer refuse a pin for lack of space.
    remote: {
      pinSizes: (peer, cids, to) => (policy.distrusts(peer) ? Promise.resolve([]) : remote.pinSizes(peer, cids, to)),
    },
    isInGracePeriod: (cid) => history.isInGracePeriod(cid),
    isBusy: (cid) => operations.has(cid),
    metrics: (name) => metricStore.latest(name, members()),
    isLive: (peer) => metricStore.isValid('ping', peer) && members().includes(peer),
    clock,
    random,
    logger: diskLogger,
  })
  const ipfs = traced?.ipfs(capacity.ipfs) ?? capacity.ipfs
  const identity = new OwnIdentity(settings.peername, ipfs, clock, logger)
  operations.on('done', (cid) => capacity.sizes.completed(cid))

  // What this peer knows of the others.
  const informers = informersOf(config, {
    self,
    ipfs: ports.ipfs,
    freeBytes,
    tracker: { pinQueueSize: () => operations.queue.pins },
    onSpace: (space) => capacity.measured(space),
    isReadOnly: () => capacity.own.isReadOnly,
    clock,
    logger: diskLogger,
  })
  const monitor = new PubSubMonitor({
    self,
    members,
    policy,
    store: metricStore,
    pubsub: ports.pubsubOf(others, policy),
    codec: ports.metricCodec,
    checkIntervalMs: config.monitorCheckIntervalMs,
    ttlMs: ttlsOf(informers, pingLifetimeMs(settings.monitorPingIntervalMs)),
    isConnected,
    isRetired: (peer) => opened.adminRecords.isRetired(peer),
    isExcused: (peer) => adminStates.isExcused(peer),
    clock,
    logger: ports.logger.child('monitor'),
  })
  const peerNames = new PeerNames({
    self,
    ownName: settings.peername,
    store: ports.peerNames,
    peerSet,
    policy,
    adminStates,
    monitor,
    clock,
    logger,
  })
  const links = new SwarmLinks({
    self,
    ipfs,
    monitor,
    members,
    addresses,
    isTrusted: (peer) => peerSet.isTrusted(peer),
    intervalMs: config.connectSwarmsIntervalMs,
    hasStalledPins: () => operations.hasStalledPins,
    clock,
    logger: ports.logger.child('ipfshttp'),
  })
  const trustedNodes = new TrustedNodes({
    self,
    ipfs: ports.ipfs,
    peerSet,
    policy,
    monitor,
    peerNames,
    remote,
    connections: ports.connections,
    isConnected,
    clock,
    logger,
  })
  const verified = new VerifiedBlocks({ ipfs: ports.ipfs, store: ports.verified, clock, logger })
  const store = new BlockStore({
    self,
    trash,
    verified,
    ipfs: withMethods(ports.ipfs, { blockPut: ipfs.blockPut }),
    capacity,
    ledger,
    links,
    state: pinset,
    operations,
    policy,
    isLeaving: () => adminStates.has('leave', self) || !members().includes(self),
    clock,
    logger: trackerLogger,
  })
  const reader = new BlockReader({
    self,
    members,
    isConnected,
    policy,
    ipfs: ports.ipfs,
    fetchBlock: (cid, options) => capacity.fetchBlock(cid, options),
    remote,
    clock,
  })
  const allocator = new BalancedAllocator(config.allocateBy, random)
  const reports = new LatestReports()
  const remoteReplicas = new RemoteReplicas({ state, remote, clock, logger: ports.logger })

  // The tracker. A handover counts only the replicas of other peers, so its guard needs no tracker.
  const guard = new ReplicaGuard({
    self,
    members: others,
    probe: remoteReplicas,
    reports,
    identity,
    adminStates,
    policy,
    clock,
  })
  const retention = new ReplicaRetention({
    self,
    trash,
    state: pinset,
    ipfs,
    ledger,
    grace: history,
    needs,
    policy,
    store,
    handover: (pin, options) => guard.confirm(pin, { ...options, dropping: [self] }),
  })
  // Without a log, the other peers are unknown at the start.
  const isOnlyMember = () => !policy.startsUnsynced && others().length === 0
  const holders = sourcesOf({ self, members, remote, clock })
  const mustAnswer = (peer: PeerId) =>
    policy.membershipOf(peer) === 'member' || (isConnected(peer) && !policy.distrusts(peer))
  const search = new SearchPolicy({ state: pinset, consensus, ipfs, history, holders, mustAnswer, clock })
  const ungatedTracker = new StatePinTracker(operations, {
    self,
    identity,
    state: pinset,
    ipfs,
    ledger,
    retention,
    grace: history,
    removedCids: async (options) => (isOnlyMember() ? removedCids({ history, view }, options) : undefined),
    needs,
    policy,
    search,
    sources: {
      members: holders.members,
      holdings: holders.holdings,
      connect: (peer, options) => links.connectTo(peer, options),
      copiesOf: (pin) => reader.copiesOf(pin),
    },
    config: config.tracker,
    clock,
    logger: trackerLogger,
  })
  const tracker = gatedTracker(ungatedTracker, gate)
  const adoption =
    ports.adoption &&
    new Adoption({
      self,
      store: ports.adoption,
      isOnlyMember,
      state: pinset,
      ipfs: ports.ipfs,
      ledger,
      tracker: ungatedTracker,
      others,
      remote,
      policy,
      clusterId: () => consensus.status().cluster,
      keepsUnnamedPins: config.tracker.keepsUnnamedPins ?? false,
      goStoppedAt: config.tracker.goStoppedAt,
      clock,
      logger: trackerLogger,
    })
  const checker = new ReplicaChecker({
    self,
    settings,
    state,
    store: ports.scrub,
    identity,
    tracker,
    trackerEvents: ungatedTracker.events,
    reader,
    verified,
    ipfs: ports.ipfs,
    capacity,
    clock,
    random,
    logger,
  })
  reader.onLocalMiss((block) => checker.reportBadBlock(block))
  links.onConnected(() => ungatedTracker.restartSearches())
  ungatedTracker.events.on('ipfsBack', () => links.connectNow())

  // The replicas of all peers.
  const replicas = new ReplicaObserver({
    self,
    settings,
    policy,
    peerSet,
    state,
    log: pinset,
    checker,
    ipfs: ports.ipfs,
    identity,
    tracker: ungatedTracker,
    adminStates,
    monitor,
    allocator,
    reports,
    remote,
    remoteReplicas,
    isConnected,
    clock,
  })
  const connectivity = new Connectivity({ self, settings, peerSet, consensus, monitor, replicas, host, clock })
  history.onEntersOrLeaves((cid, pin) => replicas.lastSeen.changed(cid, pin))

  try {
    for (const part of [adminStates, peerNames, steadyClock, verified, checker]) await part.load()
  } catch (err) {
    await trash?.stop()
    throw err
  }

  // The services.
  const peers = new PeerService({
    self,
    version,
    policy,
    consensus,
    peerSet,
    identity,
    replicas,
    adminStates,
    peerNames,
    monitor,
    addresses,
    host,
    ipfs,
    remote,
    isConnected,
    clock,
    logger,
  })
  const invitations = new InvitationService({ self, policy, consensus, peerSet, host, remote, clock })
  const monitoring = new MonitorService({
    self,
    policy,
    consensus,
    peerSet,
    identity,
    ipfs,
    informers,
    monitor,
    tracker,
    adminStates,
    capacity,
    remote,
    isConnected,
    pingIntervalMs: settings.monitorPingIntervalMs,
    leavesToOthers: () => skippedTasksOf(settings, policy),
    isInSync: () => replicas.reporter.isInSync,
    linksReport: () => ({
      ...connectivity.report(),
      coordinator: appointeeOf({ self, consensus, policy, connectivity, replicas }),
    }),
    clock,
    logger,
  })
  const undo = new HistoryService({
    self,
    policy,
    consensus,
    peerSet,
    peerNames,
    checker,
    history,
    remote,
    tracker,
    capacity,
    ipfs,
    clock,
    steadyClock,
    logger,
  })
  const placementDeps = {
    self,
    settings,
    policy,
    consensus,
    peerSet,
    state,
    changes,
    history,
    needs,
    adminStates,
    connectivity,
    allocator,
    monitor,
    capacity,
    replicas,
    checker,
    tracker,
    ipfs,
    remote,
    addresses,
    isConnected,
    peers,
    orphans: adoption,
    inFlight: new InFlight(clock),
    metricsTimedOutAt: new Map<PeerId, number>(),
    awaitedOutages: new Map<PeerId, string>(),
    uploadsFinished: (options: AbortOptions) => store.uploadsFinished(options),
    failureLog,
    clock,
    logger,
  } satisfies PlacementDeps
  const placement = new Placement(placementDeps)
  const following = { isInUse: false, failures: [] }
  const status = new StatusService({
    self,
    version,
    settings,
    policy,
    consensus,
    peerSet,
    state,
    identity,
    peerNames,
    adminStates,
    connectivity,
    allocator,
    monitor,
    monitoring,
    capacity,
    replicas,
    placement,
    checker,
    adoption,
    tracker,
    ipfs,
    remote,
    host,
    healthFacts: ports.healthFacts,
    following,
    isConnected,
    slowPeers: new SlowPeers(clock),
    failureLog,
    clock,
    logger,
  })
  const pins = new PinService({
    self,
    settings,
    policy,
    consensus,
    peerSet,
    state,
    view,
    changes,
    history,
    undo,
    placement,
    status,
    monitor,
    capacity,
    ipfs,
    clock,
    steadyClock,
    logger,
  })
  const sender = new BlockSender({ self, store, remote, policy, peerSet, monitor, failureLog, clock })
  const content = new ContentService({
    self,
    trash,
    policy,
    consensus,
    peerSet,
    state,
    needs,
    identity,
    peerNames,
    adminStates,
    monitor,
    capacity,
    replicas,
    placement,
    pins,
    pinset,
    reader,
    sender,
    store,
    history,
    ledger,
    orphans: adoption,
    checker,
    tracker,
    ipfs,
    remote,
    failureLog,
    clock,
    random,
    logger,
  })
  const blocks = new BlockSource({
    self,
    consensus,
    peerSet,
    capacity,
    members,
    policy,
    readiness: consensus.readiness,
    divergence,
    state: pinset,
    indexFolder: ports.blockIndexFolder,
    reader,
    ipfs: ports.ipfs,
    remote,
    clock,
    steadyClock,
    logger: ports.logger.child('gateway'),
  })
  operations.on('pinned', (cid) => blocks.fetched(cid))
  const sites = new SiteService({
    self,
    policy,
    consensus,
    state,
    isRestart,
    history,
    clock,
    logger,
    peerSet,
    capacity,
  })
  const takedowns = new TakedownService({
    self,
    policy,
    consensus,
    state,
    isRestart,
    history,
    clock,
    logger,
    content,
    peerSet,
    capacity,
    remote,
    domains: () => host.gateway?.().domains ?? [],
    open: (cid, options) => blocks.open(cid, options),
    openRecord: (cid, options) => blocks.open(cid, { ...options, includesRecords: true }),
  })
  const accounts = new AccountService({
    self,
    following,
    settings,
    policy,
    consensus,
    peerSet,
    state,
    view,
    whenReadable,
    changes,
    history,
    credentials,
    adminStates,
    peers,
    undo,
    placement,
    status,
    pins,
    content,
    sites,
    checker,
    monitor,
    capacity,
    tracker,
    ipfs,
    remote,
    isConnected,
    clock,
    steadyClock,
    random,
    logger,
  })
  const services = {
    peers,
    invitations,
    monitoring,
    undo,
    placement,
    status,
    pins,
    content,
    accounts,
    blocks,
    sites,
    takedowns,
  }

  // What drives them: background tasks, users and other peers.
  const reclaimer = new Reclaimer({
    capacity,
    content,
    trash,
    pending: ports.pendingCollection,
    clock,
    logger: diskLogger,
  })
  const provider = ports.ipfs.canProvide
    ? new RootProvider({
        self,
        state: pinset,
        ipfs: ports.ipfs,
        isTakenDown: async (cid, signal) => (await takedowns.denylist({ signal })).blocks(`/ipfs/${cid}`),
        readBlock: async (pin, cid, signal) => reader.open('cluster', pin)(parseCid(cid), { signal }),
        clock,
        logger,
      })
    : undefined
  operations.on('pinned', (cid) => provider?.consider(cid))
  const tasks = new Tasks(
    {
      self,
      settings,
      peerSet,
      adminStates,
      peerNames,
      checker,
      replicas,
      remoteReplicas,
      connectivity,
      capacity,
      reclaimer,
      monitor,
      tracker,
      clock,
      logger,
    },
    services,
  )
  const cluster = new Cluster(services, tasks)
  const local = localPeerOf(
    {
      self,
      policy,
      consensus,
      state,
      needs,
      credentials,
      tracker,
      checker,
      replicas,
      capacity,
      ipfs,
      store,
      orphans: adoption,
      links,
      host,
      clock,
    },
    services,
  )
  const unsubscribe = pinset.onChange((applied: readonly StateChange[]) => {
    traced?.forgetFormer(applied)
    capacity.apply(applied)
    blocks.apply(applied)
    search.apply(applied)
    ungatedTracker.apply(applied)
    store.apply(applied)
    provider?.apply(applied)
  })
  return {
    cluster,
    local,
    policy,
    informers,
    monitor,
    trustedNodes,
    adminStates,
    unsubscribe,
    /** The background tasks, in the order in which they start. */
    background: [steadyClock, adoption ?? [], ungatedTracker, store, links, provider ?? [], cluster].flat(),
    /** What serves streams that must end before the session does. */
    streams: [changes, accounts],
    /** What works even if the tasks never start, in the order in which it stops. */
    rest: [
      trustedNodes,
      takedowns,
      blocks,
      checker,
      verified,
      reclaimer,
      trash ?? [],
      capacity,
      monitor,
      adminStates,
    ].flat(),
    internals: { components: Object.assign({ ungatedTracker, operations }, placementDeps), services },
  }
}

export type Wired = Awaited<ReturnType<typeof wire>>
