import {
  type AbortOptions,
  assertNotDiverged,
  ClusterError,
  type ConsensusSession,
  type PeerId,
  type SessionHooks,
  type Startable,
  type StateJournal,
} from '@cluster/interface'
import type { ConsensusPolicy, LiveSettings } from '@cluster/peer-kit'
import { defaultHistorySettings } from '@cluster/peer-kit'
import type { LocalPeer } from '@cluster/peer-kit/rpc'
import { History, memoryHistoryStores, TracedPins } from '@cluster/replica'
import { Stops } from '@cluster/runtime'
import type { TagsConfig } from '../membership/monitor/informer/config.ts'
import { TagsInformer } from '../membership/monitor/informer/tags.ts'
import { MetricStore } from '../membership/monitor/metric-store.ts'
import { AdminRecords } from '../membership/peers/admin-states.ts'
import type { Cluster } from './cluster.ts'
import type { PeerPorts, PeerSettings } from './peer-adapters.ts'
import type { Opened } from './wiring/common.ts'
import { type Parts, wire } from './wiring/wire.ts'

/** An assembled peer. Even before `startTasks`, it replicates the pinset and serves the requests that it can. */
export interface AssembledPeer<Session extends ConsensusSession = ConsensusSession> extends Startable {
  readonly session: Session
  /** For tests of this package. Not a public interface. */
  readonly internals: Parts
  readonly cluster: Cluster
  /** The handlers for RPCs from other peers. */
  readonly local: LocalPeer
  /**
   * Starts the background tasks: pinning, publishing metrics, unpinning expired pins and so on. Call this only when the
   * peer has caught up with the log. With an incomplete pinset, the peer would unpin content that is still wanted.
   */
  startTasks(): Promise<void>
  /**
   * Whether knowing the cluster secret is still enough to be let in. It is false while a peer that an administrator has
   * removed knows the secret, and the cluster has backups, objects or accounts.
   */
  secretAdmits(): Promise<boolean>
  /** Invites a peer: it may join with `bootstrap` until an administrator removes it. */
  admit(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Applies those of the given settings that can change at runtime, and ignores the rest. */
  configure(settings: { readonly cluster: LiveSettings; readonly tags: TagsConfig | undefined }): void
}

/** Opens the peer's stores and a consensus session, and wires the use cases to them. */
export async function assemblePeer<Session extends ConsensusSession>(
  adapters: PeerPorts,
  settings: PeerSettings,
  open: (hooks: SessionHooks) => Promise<Session>,
  { credentials, releases }: Pick<Opened, 'credentials' | 'releases'>,
): Promise<{ peer: AssembledPeer<Session>; policy: ConsensusPolicy }> {
  const traced = adapters.tracing && new TracedPins(adapters.tracing)
  let ownTags = settings.tags?.tags ?? {}
  const metricStore = new MetricStore(adapters.self, adapters.clock)
  const adminRecords = new AdminRecords(adapters.clock)
  const work = new Stops()
  const { session, history, isRestart } = await openStores(adapters, settings, (journal) =>
    open({
      journal,
      stopWork: () => work.run(),
      requireCredentials: (peer, options) => credentials.requireOf(peer, options),
      prepareAccountsUpgrade: (peer, version, options) => credentials.prepareUpgradeOf(peer, version, options),
      onTrace: traced?.record,
      tags: () => ownTags,
      presentPeers: (name) => metricStore.present(name),
      isRetired: (peer) => adminRecords.isRetired(peer),
    }),
  )
  await releases.open(session.peers, adapters.files)
  const opened = { consensus: session, history, metricStore, adminRecords, traced, credentials, releases, isRestart }
  const wired = await wire(adapters, settings, opened)
  const { cluster, parts } = wired
  const running: Startable[] = []
  let starting = Promise.resolve()
  let stopping: Promise<void> | undefined
  // The caller of `startTasks` gets the error of a failed start.
  const started = () => starting.catch(() => undefined)
  work.add(async () => {
    for (const part of wired.streams) await part.stop()
    await started()
    await Promise.all(running.splice(0).map((task) => task.stop()))
  })
  const stop = async () => {
    for (const part of wired.streams) await part.stop()
    await releases.stop()
    await session.stop()
    wired.unsubscribe()
    await started()
    for (const part of [...running.reverse(), ...wired.rest, adapters.ledger]) await part.stop()
    await session.close().finally(() => history.close())
  }
  const startTasks = async () => {
    parts.adminStates.settle(cluster.accounts)
    await parts.backupGuard.assertMayRun()
    for (const task of wired.background) {
      // Refuse to start a task once `stop` has been called. `stop` would not stop the new task, and would close the
      // storage while the task is using it.
      if (stopping !== undefined) throw new ClusterError('STOPPED', {})
      assertNotDiverged(session.divergence())
      await task.start()
      running.push(task)
    }
  }

  const refresh = (peers?: readonly PeerId[]) => {
    releases.refresh(peers)
    parts.backupGuard.nodes.refresh(peers)
  }

  const peer: AssembledPeer<Session> = {
    session,
    internals: parts,
    cluster,
    local: wired.local,
    secretAdmits: () => parts.admissions.secretAdmits(),
    admit: (peer, options = {}) => parts.admissions.admit(peer, options),
    configure({ cluster: next, tags }) {
      for (const informer of parts.informers) if (informer instanceof TagsInformer && tags) informer.configure(tags)
      ownTags = tags?.tags ?? ownTags
      parts.replicationSetting.configure(next)
      const { min, max } = parts.replicationSetting.own.factors
      parts.tasks.configure({ ...next, replicationFactorMin: min, replicationFactorMax: max })
    },
    async start() {
      // A ping announces a new member, and this peer's own is the regular occasion to repeat failed queries.
      parts.monitor.onMetric(({ name, peer }) => {
        if (name === 'ping') refresh(peer === adapters.self ? undefined : [peer])
      })
      await parts.trustedNodes.start()
      await parts.admissions.start()
      await parts.monitor.start()
      await session.start()
      refresh()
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
  return { peer, policy: parts.policy }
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
