import { ClusterError, type Startable, type StateChange } from '@cluster/interface'
import { type Configuration, RaftNode, type Request } from '@cluster/raft'
import { AddHolds } from './adder/add-holds.ts'
import { BlockIntake } from './adder/block-intake.ts'
import { adoptionTasks } from './adoption/adoption.ts'
import { BalancedAllocator } from './allocator/balanced.ts'
import { InFlight } from './allocator/in-flight.ts'
import { Capacity } from './capacity/capacity.ts'
import { AdminStates } from './cluster/admin-states.ts'
import { Cluster } from './cluster/cluster.ts'
import type { LiveSettings } from './cluster/config.ts'
import type { ClusterDeps } from './cluster/deps.ts'
import { FailureLog } from './cluster/failure-log.ts'
import { gatedTracker } from './cluster/gated-tracker.ts'
import { collectUnattended } from './cluster/gc.ts'
import { OwnIdentity } from './cluster/identity.ts'
import { localPeerOf } from './cluster/local-peer.ts'
import { pingLifetimeMs } from './cluster/metrics-push.ts'
import { PinsetComparison } from './cluster/pinset-comparison.ts'
import { assertNotDiverged, Quarantine } from './cluster/quarantine.ts'
import { RemovalWatch } from './cluster/removal-watch.ts'
import { replicaSourceOf } from './cluster/replica-source.ts'
import { sourcesOf } from './cluster/sources.ts'
import { SteadyClock } from './cluster/steady-clock.ts'
import { SwarmLinks } from './cluster/swarms.ts'
import { CommitWatch } from './consensus/commit-watch.ts'
import { Freshness } from './consensus/freshness.ts'
import { GatedState } from './consensus/gated-state.ts'
import { Membership } from './consensus/membership.ts'
import { RaftConsensus } from './consensus/raft-consensus.ts'
import { ReadGate } from './consensus/read-gate.ts'
import { TransportGate } from './consensus/transport-gate.ts'
import { History } from './history/history.ts'
import { defaultHistorySettings } from './history/settings.ts'
import { memoryHistoryStores } from './history/stores.ts'
import type { TagsConfig } from './informer/config.ts'
import { informersOf, ttlsOf } from './informer/informers.ts'
import { TagsInformer } from './informer/tags.ts'
import { PubSubMonitor } from './monitor/monitor.ts'
import type { PeerAdapters, PeerSettings } from './peer-adapters.ts'
import { roleOf } from './reconciler/reconciler.ts'
import { ReplicaObserver } from './replicas/observer.ts'
import type { LocalPeer } from './rpc/remote-peers.ts'
import { ChangeFeed } from './state/change-feed.ts'
import { PinState } from './state/pin-state.ts'
import { StatePinTracker } from './tracker/pin-tracker.ts'
import { TracedPins } from './tracker/traced-pins.ts'

/** How long a read request waits for a freshly started peer to catch up. After this time, the request is rejected. */
const READ_WAIT_MS = 5_000

export type { PeerAdapters, PeerSettings }

/** An assembled peer. Even before `startTasks` is called, it takes part in raft and serves the requests that it can. */
export interface ComposedPeer extends Startable {
  readonly raft: RaftNode
  readonly state: PinState
  readonly membership: Membership
  readonly consensus: RaftConsensus
  readonly cluster: Cluster
  /** The handlers for RPCs from other peers. */
  readonly local: LocalPeer
  /**
   * Starts the background tasks: pinning, publishing metrics, unpinning expired pins and so on. Call this only when the
   * peer has caught up with the log. With an incomplete pinset, the peer would unpin content that is still wanted.
   */
  startTasks(): Promise<void>
  /** Applies those of the given settings that can change at runtime, and ignores the rest. */
  configure(settings: { readonly cluster: LiveSettings; readonly tags: TagsConfig | undefined }): void
}

/**
 * Opens the pinset and assembles a peer. A peer that has a raft log resumes from that log. If there is no log and
 * `bootstrap` is given, the peer creates a new cluster that consists of the servers in `bootstrap`. Throws
 * DATA_DAMAGED, DISK_FAILED, WRONG_CLUSTER.
 */
export async function composePeer(
  adapters: PeerAdapters,
  settings: PeerSettings,
  bootstrap: Configuration | undefined,
): Promise<ComposedPeer> {
  const { self, clock, random, logger, tracing } = adapters
  const traced = tracing && new TracedPins(tracing)
  const storage = { clock, logger: logger.child('dsstate') }
  const history = await History.open({
    ...storage,
    stores: adapters.history ?? memoryHistoryStores(),
    settings: settings.cluster.history ?? defaultHistorySettings,
  })
  const state = await PinState.open({ ...storage, stores: adapters.stateStores, journal: history }).catch(
    async (err: unknown) => {
      await history.close()
      throw err
    },
  )
  const closeState = () => state.close().finally(() => history.close())
  const isRestart = state.appliedIndex() > 0
  const raftGate = new TransportGate(adapters.raftTransport)
  // `comparison` is declared further down. Using it here is safe, because `raftGate` lets no request through before
  // `comparison` exists.
  const admits = (request: Request): boolean =>
    !comparison.distrusts(request.from) && (adapters.admits?.(request) ?? true)
  const watch = new CommitWatch(raftGate.transport, admits)
  const raft = new RaftNode(
    {
      storage: adapters.raftStorage,
      transport: watch.transport,
      stateMachine: traced?.state(state) ?? state,
      clock,
      random,
      logger,
    },
    { ...settings.raft, id: self },
  )
  try {
    await adapters.ledger.start()
    if (bootstrap !== undefined) await raft.bootstrap(bootstrap)
    await raft.start()
  } catch (err) {
    // Rethrow the original error. Errors while stopping are ignored, since not everything has started.
    await raft.stop().catch(() => undefined)
    await adapters.ledger.stop().catch(() => undefined)
    await closeState()
    throw err
  }

  const membership = new Membership({ raft, watch, isConnected: adapters.isConnected, logger: logger.child('raft') })
  const freshness = new Freshness({ raft, watch, clock })
  const consensus = new RaftConsensus({
    raft,
    membership,
    state,
    remote: adapters.remote,
    clock,
    logger: logger.child('raft'),
    tracing,
    onCommit: adapters.onCommit,
    waitForLeaderMs: settings.waitForLeaderMs,
    retryDelayMs: settings.retryDelayMs,
    commitRetries: settings.commitRetries,
  })
  const adminStates = new AdminStates({
    store: adapters.upkeep ?? adapters.adminStates,
    members: () => membership.peers(),
    clock,
    logger: logger.child('cluster'),
  })
  await adminStates.load()
  const steadyClock = new SteadyClock(clock, logger.child('cluster'), adapters.trustedTime)
  await steadyClock.load()
  const capacity: Capacity = new Capacity({
    ...adapters,
    state,
    config: settings.disk,
    isHeld: (cid) => history.isHeld(cid),
    metrics: (name) => monitor.latest(name),
    isBusy: (cid) => tracker.isBusy(cid),
    collect: (options) => collectUnattended(deps, options),
    logger: logger.child('diskinfo'),
  })
  const ipfs = traced?.ipfs(capacity.ipfs) ?? capacity.ipfs
  const identity = new OwnIdentity(settings.cluster.peername, ipfs, clock, logger.child('cluster'))
  const tracker = new StatePinTracker({
    self,
    identity: () => identity.current,
    state,
    ipfs,
    ledger: adapters.ledger,
    clock,
    logger: logger.child('pintracker'),
    config: settings.tracker,
    isHeld: (cid) => history.isHeld(cid),
    heldPin: (cid) => history.heldPin(cid),
    handover: (pin, options) => replicas.guard.confirm(pin, { ...options, dropping: [self] }),
    sources: sourcesOf({ self, members: () => membership.peers(), remote: adapters.remote, clock }),
    copiesOf: replicaSourceOf({ self, members: () => membership.peers(), remote: adapters.remote, clock }),
    onHold: (...hold) => holds.begin(...hold),
    onDone: (cid) => {
      holds.done(cid)
      capacity.sizes.completed(cid)
    },
    onIpfsBack: () => links.connectNow(),
  })
  const holds = new AddHolds({
    self,
    ipfs,
    ledger: adapters.ledger,
    state,
    isBusy: (cid) => tracker.isBusy(cid),
    clock,
    logger: logger.child('pintracker'),
  })
  const adoption = adoptionTasks(adapters, { state, tracker, members: () => membership.peers() })
  const informers = informersOf(settings, { ...adapters, tracker, onSpace: (space) => capacity.measured(space) })
  const monitor = new PubSubMonitor({
    self,
    members: () => membership.peers(),
    pubsub: adapters.pubsub,
    codec: adapters.metricCodec,
    checkIntervalMs: settings.monitorCheckIntervalMs,
    ttlMs: ttlsOf(informers, pingLifetimeMs(settings.cluster.monitorPingIntervalMs)),
    isConnected: adapters.isConnected,
    isExcused: (peer) => adminStates.isExcused(peer),
    clock,
    logger: logger.child('monitor'),
  })
  const changes = new ChangeFeed({ state, catchUp: (options) => consensus.readBarrier(options) })
  const quarantine = new Quarantine({ ...adapters, state, raft, raftGate, membership, stopWork: () => stopWork() })
  const comparison: PinsetComparison = new PinsetComparison({
    ...adapters,
    members: () => membership.peers(),
    majority: { voters: () => membership.voters(), onDiverged: (found) => quarantine.enter(found) },
    raft,
    state,
    logger: logger.child('cluster'),
  })
  const gate = new ReadGate({ membership, clock, waitMs: READ_WAIT_MS, divergence: () => quarantine.divergence })
  const gatedState = new GatedState(state, gate)
  const replicas: ReplicaObserver = new ReplicaObserver({
    ...adapters,
    members: () => membership.peers(),
    state: gatedState,
    log: state,
    tracker,
    adminStates,
    ipfsId: () => identity.current.ipfsId,
    role: () => roleOf(deps.settings),
  })
  const isLeaving = () => adminStates.has('leave', self) || !membership.isMember(self)
  const deps: ClusterDeps = {
    self,
    version: adapters.version,
    // Copy the settings, since `configure` mutates this object.
    settings: { ...settings.cluster },
    identity,
    state: gatedState,
    changes,
    view: async (options) => {
      await gate.pass(options)
      return state.view()
    },
    history,
    consensus,
    tracker: gatedTracker(tracker, gate),
    ipfs,
    intake: new BlockIntake(ipfs, clock, { isRestart, onHold: holds.begin, isLeaving }),
    monitor,
    allocator: new BalancedAllocator(settings.allocateBy, random),
    inFlight: new InFlight(clock),
    capacity,
    metricsTimedOutAt: new Map(),
    informers,
    remote: adapters.remote,
    addresses: adapters.addresses,
    host: adapters.host,
    comparison,
    peerStatus: () => ({
      ...membership.status(),
      cluster: adapters.clusterId(),
      ...(comparison.differences.length > 0 && { differsFrom: comparison.differences }),
      ...(quarantine.divergence && { ready: false, diverged: quarantine.divergence }),
    }),
    divergence: () => quarantine.divergence,
    stateAge: () => freshness.now(),
    clock,
    random,
    logger: logger.child('cluster'),
    failureLog: new FailureLog(logger.child('cluster')),
    adminStates,
    steadyClock,
    replicas,
  }
  const cluster = new Cluster(deps)
  const local = localPeerOf(cluster, deps, consensus.asLeader)
  const links = new SwarmLinks({
    self,
    ipfs,
    monitor,
    members: () => membership.peers(),
    addresses: adapters.addresses,
    intervalMs: settings.connectSwarmsIntervalMs,
    onConnected: () => tracker.restartSearches(),
    clock,
    logger: logger.child('ipfshttp'),
  })
  const removal = new RemovalWatch({
    ...adapters,
    membership,
    intervalMs: settings.cluster.peerWatchIntervalMs,
    logger: logger.child('cluster'),
  })
  const unsubscribe = state.onChange((changes: readonly StateChange[]) => {
    traced?.forgetFormer(changes)
    capacity.apply(changes)
    return tracker.apply(changes)
  })
  const tasks: Startable[] = []
  const stopWork = async () => {
    changes.stop()
    await starting.catch(() => undefined)
    await Promise.all([comparison, ...tasks.splice(0)].map((task) => task.stop()))
  }
  const stop = async () => {
    await Promise.all([quarantine.stop(), comparison.stop()])
    await removal.stop()
    consensus.stop()
    freshness.stop()
    changes.stop()
    await raft.stop()
    unsubscribe()
    // Ignore a failure to start here, since the caller of `startTasks` already gets that error.
    await starting.catch(() => undefined)
    for (const task of tasks.reverse()) await task.stop()
    await capacity.stop()
    await monitor.stop()
    await adminStates.stop()
    await adapters.ledger.stop()
    await closeState()
  }
  let stopping: Promise<void> | undefined
  let starting = Promise.resolve()
  const startTasks = async () => {
    for (const task of [steadyClock, ...adoption, tracker, holds, links, cluster]) {
      // Refuse to start a task once `stop` has been called. `stop` would not stop the new task, and would close the
      // storage while the task is using it.
      if (stopping !== undefined) throw new ClusterError('STOPPED', {})
      assertNotDiverged(quarantine.divergence)
      await task.start()
      tasks.push(task)
    }
  }

  return {
    raft,
    state,
    membership,
    consensus,
    cluster,
    local,
    configure({ cluster: next, tags }) {
      for (const informer of informers) if (informer instanceof TagsInformer && tags) informer.configure(tags)
      cluster.configure(next)
    },
    async start() {
      await monitor.start()
      await removal.start()
      await quarantine.start(() => comparison.startAndCompare())
    },
    startTasks() {
      starting = startTasks()
      return starting
    },
    stop() {
      stopping ??= stop()
      return stopping
    },
  }
}
