import {
  assertNotDiverged,
  ClusterError,
  type Consensus,
  type ConsensusSession,
  type DecidePin,
  type Pin,
  type SessionHooks,
  type Startable,
  type StateChange,
  type StateJournal,
  type WriteOptions,
} from '@cluster/interface'
import { ChangeFeed } from '@cluster/pinset'
import { adoptionTasks } from '../adoption/adoption.ts'
import { Capacity } from '../capacity/capacity.ts'
import type { ClusterDeps } from '../cluster/deps.ts'
import { AddHolds } from '../content/adder/add-holds.ts'
import { BlockIntake } from '../content/adder/block-intake.ts'
import { collectUnattended } from '../content/gc.ts'
import { History } from '../history/history.ts'
import { memoryHistoryStores } from '../history/stores.ts'
import type { TagsConfig } from '../monitor/informer/config.ts'
import { informersOf, ttlsOf } from '../monitor/informer/informers.ts'
import { TagsInformer } from '../monitor/informer/tags.ts'
import { pingLifetimeMs } from '../monitor/metrics-push.ts'
import { PubSubMonitor } from '../monitor/monitor.ts'
import { AdminStates } from '../peers/admin-states.ts'
import { OwnIdentity } from '../peers/identity.ts'
import { replicaSourceOf } from '../peers/replica-source.ts'
import { sourcesOf } from '../peers/sources.ts'
import { SwarmLinks } from '../peers/swarms.ts'
import { SteadyClock } from '../pins/expiry/steady-clock.ts'
import { BalancedAllocator } from '../placement/allocator/balanced.ts'
import { InFlight } from '../placement/allocator/in-flight.ts'
import { roleOf } from '../placement/reconciler/reconciler.ts'
import { ReplicaObserver } from '../replicas/observer.ts'
import { FailureLog } from '../rpc/failure-log.ts'
import type { LocalPeer } from '../rpc/remote-peers.ts'
import type { LiveSettings } from '../settings/cluster.ts'
import { defaultHistorySettings } from '../settings/history.ts'
import { StatePinTracker } from '../tracker/pin-tracker.ts'
import { TracedPins } from '../tracker/traced-pins.ts'
import { Cluster } from './cluster.ts'
import { GatedState } from './gated-state.ts'
import { gatedTracker } from './gated-tracker.ts'
import { localPeerOf } from './local-peer.ts'
import type { PeerAdapters, PeerSettings, RaftAdapters } from './peer-adapters.ts'
import { ReadGate } from './read-gate.ts'

/** How long a read request waits for a freshly started peer to catch up. After this time, the request is rejected. */
const READ_WAIT_MS = 5_000

/** The adapters that the use cases need. The consensus provider has its own. */
export type PeerPorts = Omit<PeerAdapters, keyof RaftAdapters>

/** An assembled peer. Even before `startTasks` is called, it replicates the pinset and serves the requests that it can. */
export interface AssembledPeer<Session extends ConsensusSession = ConsensusSession> extends Startable {
  readonly session: Session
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

/** Opens the peer's stores and a consensus session, and wires the use cases to them. */
export async function assemblePeer<Session extends ConsensusSession>(
  adapters: PeerPorts,
  settings: PeerSettings,
  open: (hooks: SessionHooks) => Promise<Session>,
): Promise<AssembledPeer<Session>> {
  const { self, clock, random, logger, tracing } = adapters
  const traced = tracing && new TracedPins(tracing)
  const history = await History.open({
    clock,
    logger: logger.child('dsstate'),
    stores: adapters.history ?? memoryHistoryStores(),
    settings: settings.cluster.history ?? defaultHistorySettings,
  })
  let isRestart = false
  const journal: StateJournal = {
    opened(applied) {
      isRestart = applied > 0
      history.opened(applied)
    },
    record: (write, before) => history.record(write, before),
    skipped: (after, through) => history.skipped(after, through),
    flush: () => history.flush(),
  }
  let session: Session
  try {
    await adapters.ledger.start()
    session = await open({ journal, stopWork: () => stopWork(), onTrace: traced?.record })
  } catch (err) {
    // Rethrow the original error. An error while stopping the ledger is ignored, since it may not have started.
    await adapters.ledger.stop().catch(() => undefined)
    await history.close()
    throw err
  }
  const { pinset: state } = session
  const consensus = consensusOf(session)
  const members = () => session.peers.storagePeers()
  const adminStates = new AdminStates({
    store: adapters.upkeep ?? adapters.adminStates,
    members,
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
    sources: sourcesOf({ self, members, remote: adapters.remote, clock }),
    copiesOf: replicaSourceOf({ self, members, remote: adapters.remote, clock }),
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
  const adoption = adoptionTasks(
    { ...adapters, clusterId: () => session.status().cluster },
    { state, tracker, members },
  )
  const informers = informersOf(settings, { ...adapters, tracker, onSpace: (space) => capacity.measured(space) })
  const monitor = new PubSubMonitor({
    self,
    members,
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
  const gate = new ReadGate({
    membership: session.readiness,
    clock,
    waitMs: READ_WAIT_MS,
    divergence: () => session.divergence(),
  })
  const gatedState = new GatedState(state, gate)
  const replicas: ReplicaObserver = new ReplicaObserver({
    ...adapters,
    members,
    state: gatedState,
    log: state,
    tracker,
    adminStates,
    ipfsId: () => identity.current.ipfsId,
    role: () => roleOf(deps.settings),
  })
  const isLeaving = () => adminStates.has('leave', self) || !members().includes(self)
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
    session,
    peerStatus: () => session.status(),
    divergence: () => session.divergence(),
    stateAge: () => session.stateAge(),
    clock,
    random,
    logger: logger.child('cluster'),
    failureLog: new FailureLog(logger.child('cluster')),
    adminStates,
    steadyClock,
    replicas,
  }
  const cluster = new Cluster(deps)
  const local = localPeerOf(cluster, deps, session.service)
  const links = new SwarmLinks({
    self,
    ipfs,
    monitor,
    members,
    addresses: adapters.addresses,
    intervalMs: settings.connectSwarmsIntervalMs,
    onConnected: () => tracker.restartSearches(),
    clock,
    logger: logger.child('ipfshttp'),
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
    await Promise.all(tasks.splice(0).map((task) => task.stop()))
  }
  const stop = async () => {
    changes.stop()
    await session.stop()
    unsubscribe()
    // Ignore a failure to start here, since the caller of `startTasks` already gets that error.
    await starting.catch(() => undefined)
    for (const task of tasks.reverse()) await task.stop()
    await capacity.stop()
    await monitor.stop()
    await adminStates.stop()
    await adapters.ledger.stop()
    await session.close().finally(() => history.close())
  }
  let stopping: Promise<void> | undefined
  let starting = Promise.resolve()
  const startTasks = async () => {
    for (const task of [steadyClock, ...adoption, tracker, holds, links, cluster]) {
      // Refuse to start a task once `stop` has been called. `stop` would not stop the new task, and would close the
      // storage while the task is using it.
      if (stopping !== undefined) throw new ClusterError('STOPPED', {})
      assertNotDiverged(session.divergence())
      await task.start()
      tasks.push(task)
    }
  }

  return {
    session,
    cluster,
    local,
    configure({ cluster: next, tags }) {
      for (const informer of informers) if (informer instanceof TagsInformer && tags) informer.configure(tags)
      cluster.configure(next)
    },
    async start() {
      await monitor.start()
      await session.start()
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

/** The session in the form that the use cases take. */
function consensusOf(session: ConsensusSession): Consensus {
  const { peers, conditionalWrites, readBarrier } = session
  const write = (method: 'logPin' | 'logUnpin') => async (pin: Pin | DecidePin, options?: WriteOptions) => {
    if (typeof pin !== 'function') return session[method](pin, options)
    if (conditionalWrites) return conditionalWrites[method](pin, options)
    const decided = await pin(options ?? {})
    if (decided) await session[method](decided, options)
  }
  return {
    logPin: write('logPin'),
    logUnpin: write('logUnpin'),
    addPeer: (peer, options) => peers.add(peer, options),
    rmPeer: (peer, options) => peers.remove(peer, options),
    readBarrier: readBarrier ?? ((options) => session.readiness.whenCaughtUp(options)),
    peers: () => peers.storagePeers(),
    voters: () => peers.voters(),
    leader: () => session.status().leader,
  }
}
