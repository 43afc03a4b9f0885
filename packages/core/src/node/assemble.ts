import {
  assertNotDiverged,
  ClusterError,
  type ConsensusSession,
  type SessionHooks,
  type Startable,
  type StateChange,
  type StateJournal,
} from '@cluster/interface'
import { CredentialPolicy } from '../accounts/index.ts'
import { adoptionTasks } from '../adoption/adoption.ts'
import { History } from '../history/history.ts'
import { memoryHistoryStores } from '../history/stores.ts'
import type { TagsConfig } from '../monitor/informer/config.ts'
import { TagsInformer } from '../monitor/informer/tags.ts'
import { MetricStore } from '../monitor/metric-store.ts'
import { AdminRecords } from '../peers/admin-states.ts'
import type { LocalPeer } from '../rpc/remote-peers.ts'
import type { LiveSettings } from '../settings/cluster.ts'
import { defaultHistorySettings } from '../settings/history.ts'
import { TracedPins } from '../tracker/traced-pins.ts'
import { Cluster } from './cluster.ts'
import { Components } from './components.ts'
import { localPeerOf } from './local-peer.ts'
import type { PeerPorts, PeerSettings } from './peer-adapters.ts'
import { type Services, servicesOf } from './services.ts'
import { Tasks } from './tasks.ts'

/** An assembled peer. Even before `startTasks`, it replicates the pinset and serves the requests that it can. */
export interface AssembledPeer<Session extends ConsensusSession = ConsensusSession> extends Startable {
  readonly session: Session
  /** For tests of this package. Not a public interface. */
  readonly internals: { readonly components: Components; readonly services: Services }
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
  credentials = new CredentialPolicy(adapters),
): Promise<AssembledPeer<Session>> {
  const traced = adapters.tracing && new TracedPins(adapters.tracing)
  let ownTags = settings.tags?.tags ?? {}
  const metricStore = new MetricStore(adapters.self, adapters.clock)
  const adminRecords = new AdminRecords(adapters.clock)
  const { session, history, isRestart } = await openStores(adapters, settings, (journal) =>
    open({
      journal,
      stopWork: () => stopWork(),
      requireCredentials: (peer, options) => credentials.requireOf(peer, options),
      onTrace: traced?.record,
      tags: () => ownTags,
      presentPeers: (name) => metricStore.present(name),
      isRetired: (peer) => adminRecords.isRetired(peer),
    }),
  )
  const isProvisional = (): boolean => !cluster.accounts.isCaughtUp && !cluster.accounts.requiresCredentials
  const opened = { session, history, traced, credentials, isRestart, isProvisional, metricStore, adminRecords }
  const components = new Components(adapters, settings, opened)
  const {
    adminStates,
    steadyClock,
    changes,
    capacity,
    ungatedTracker: tracker,
    temporaryPins,
    links,
    monitor,
  } = components
  await adminStates.load()
  await components.peerNames.load()
  await steadyClock.load()
  await components.scrubber.load()
  const services = servicesOf(components)
  const cluster = new Cluster(services, new Tasks(components, services))
  const { pinset: state } = session
  const adoption = adoptionTasks(
    {
      ...adapters,
      ...settings.tracker,
      ledger: components.ledger,
      clusterId: () => session.status().cluster,
      sync: session.sync,
    },
    { state, tracker, members: () => session.peers.storagePeers() },
  )
  const unsubscribe = state.onChange((changes: readonly StateChange[]) => {
    traced?.forgetFormer(changes)
    capacity.apply(changes)
    return tracker.apply(changes)
  })
  const tasks: Startable[] = []
  const stopWork = async () => {
    changes.stop()
    await services.accounts.stop()
    // The caller of `startTasks` gets the error of a failed start.
    await starting.catch(() => undefined)
    await Promise.all(tasks.splice(0).map((task) => task.stop()))
  }
  const stop = async () => {
    changes.stop()
    await services.accounts.stop()
    await session.stop()
    unsubscribe()
    // Ignore a failure to start here, since the caller of `startTasks` already gets that error.
    await starting.catch(() => undefined)
    for (const task of tasks.reverse()) await task.stop()
    await services.reclaimer.stop()
    await capacity.stop()
    await monitor.stop()
    await adminStates.stop()
    await adapters.ledger.stop()
    await session.close().finally(() => history.close())
  }
  let stopping: Promise<void> | undefined
  let starting = Promise.resolve()
  const startTasks = async () => {
    adminStates.settle(cluster.accounts)
    for (const task of [steadyClock, ...adoption, tracker, temporaryPins, links, cluster]) {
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
    internals: { components, services },
    cluster,
    local: localPeerOf(components, services),
    configure({ cluster: next, tags }) {
      for (const informer of components.informers)
        if (informer instanceof TagsInformer && tags) informer.configure(tags)
      ownTags = tags?.tags ?? ownTags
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

/** Opens the history, the ledger and the session. On failure, nothing stays open. */
async function openStores<Session>(
  adapters: PeerPorts,
  settings: PeerSettings,
  open: (journal: StateJournal) => Promise<Session>,
): Promise<{ session: Session; history: History; isRestart: boolean }> {
  const { clock, logger } = adapters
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
  try {
    await adapters.ledger.start()
    const session = await open(journal)
    return { session, history, isRestart }
  } catch (err) {
    // Rethrow the original error. An error while stopping the ledger is ignored, since it may not have started.
    await adapters.ledger.stop().catch(() => undefined)
    await history.close()
    throw err
  }
}
