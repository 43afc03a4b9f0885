import type { ComposedPeer } from '@cluster/core'
import { type Clock, ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import type { Configuration } from '@cluster/raft'
import { ScheduledBackups } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { Identity } from '../identity.ts'
import type { LiveConfig } from '../reload/live-config.ts'
import { becomeReady } from './become-ready.ts'
import { reportIpfs } from './ipfs.ts'
import { lateApi } from './late-api.ts'
import { logStatusOf } from './log-statuses.ts'
import { LostQuorumWatch } from './lost-quorum.ts'
import { type OpenedPeer, openPeer } from './open-peer.ts'
import { persistClusterId } from './persist-cluster-id.ts'
import { type Base, type OnStop, prepare } from './prepare-peer.ts'
import { peerSettings } from './settings.ts'
import { Stops } from './stops.ts'
import { unnotifiedRemoval } from './unnotified-removal.ts'
import { wirePeer } from './wire-peer.ts'

export interface RunPeerOptions {
  configFolder: string
  config: ServiceConfig
  /** Notifies about changes to `config`. */
  live?: LiveConfig
  identity: Identity
  /** Multiaddresses of peers to join, each with a peer id. */
  bootstrap: readonly string[]
  leaveOnShutdown: boolean
  /**
   * Aborts the start at any point. Components that have already started must still be stopped with `RunningPeer.stop`.
   */
  stop: AbortSignal
  logger: Logger
  /** Returns the most recent log lines. */
  logTail?: () => readonly string[]
  clock: Clock
}

export interface RunningPeer {
  /**
   * Resolves when the peer is a reachable member and has applied everything committed before this start. Rejects if the
   * start fails.
   */
  ready: Promise<void>
  /** Settles when the peer has stopped for any reason. Rejects with the error that stopped it, if any. */
  stopped: Promise<void>
  stop(): Promise<void>
}

/**
 * Timeout for leaving the cluster on shutdown. It is short and fixed because it delays the shutdown. The configurable
 * time that other writes wait for a leader does not apply.
 */
const LEAVE_TIMEOUT_MS = 10_000

/**
 * Runs a cluster peer on its configuration directory, which the caller must have locked. Throws if the peer cannot
 * start at all (a port in use, a bad file, a rejected join), and throws STOPPED if `options.stop` aborts. The slow
 * startup steps continue in the background: await the returned `ready` for them.
 */
export async function runPeer(options: RunPeerOptions): Promise<RunningPeer> {
  const stopping = new AbortController()
  const onStop = () => stopping.abort(new ClusterError('STOPPED', {}))
  const stops = new Stops()
  options.stop.addEventListener('abort', onStop, { once: true })
  try {
    const base = await prepare(options, stopping.signal, stops.add)
    const running = new Running(base, stops, stopping)
    await running.open(stops.add)
    return running
  } catch (err) {
    stopping.abort(err)
    await stops.run().catch((stopErr: unknown) => options.logger.error(errorText(stopErr)))
    throw err
  } finally {
    options.stop.removeEventListener('abort', onStop)
  }
}

class Running implements RunningPeer {
  readonly ready: Promise<void>
  readonly stopped: Promise<void>
  readonly #base: Base
  readonly #stops: Stops
  readonly #stopping: AbortController
  readonly #ready = Promise.withResolvers<void>()
  readonly #stopped = Promise.withResolvers<void>()
  #opened: OpenedPeer | undefined
  #backups: ScheduledBackups | undefined
  /** Set once `open` has finished. From then on, this object is responsible for shutting the peer down. */
  #isRunning = false
  #isReady = false
  #wasRemoved = false
  /** Whether the latest peerset in the log lists this peer. Still valid after raft has stopped. */
  #isMember = false
  #ending: Promise<void> | undefined

  constructor(base: Base, stops: Stops, stopping: AbortController) {
    this.#base = base
    this.#stops = stops
    this.#stopping = stopping
    this.ready = this.#ready.promise
    this.stopped = this.#stopped.promise
    this.ready.catch(() => undefined)
    this.stopped.catch(() => undefined)
  }

  /**
   * Starts the APIs, decides whether to resume, bootstrap or join, and opens the log (steps 2 to 4 in
   * docs/architecture.md#startup). Throws if the peer cannot start at all. The remaining steps run in the background.
   */
  async open(onStop: OnStop): Promise<void> {
    void this.#base.duplicateIdentity.then((location) => this.#stopAsDuplicate(location))
    const { options, settings, folder, network, rpc, logStatuses, knownPeers, apis, ipfs } = this.#base
    const { config, identity, clock, logger, bootstrap, live } = options
    const late = lateApi(live && { reloadConfig: () => live.reload() })
    onStop(() => apis.stop())
    await apis.start(late.api, network.addresses())
    if (live !== undefined) onStop(live.onChange((next) => apis.configure(next)))
    const opened = await openPeer({
      self: identity.id,
      network,
      remote: rpc.remote,
      clock,
      logger: logger.child('cluster'),
      folder,
      settings,
      logStatuses,
      knownPeers,
      bootstrap,
      signal: this.#stopping.signal,
      backupsRotate: config.consensus.raft.backups_rotate,
      initPeerset: config.consensus.raft.init_peerset,
      wire: async (opening) => {
        const peer = await wirePeer(this.#base, opening)
        onStop(() => peer.stop())
        return peer
      },
    })
    const { peer } = opened
    this.#opened = opened
    this.#stopping.signal.throwIfAborted()
    this.#follow(opened, onStop)
    await peer.start()
    if (live !== undefined) {
      const configure = async (next: ServiceConfig) => {
        peer.configure(peerSettings(next, options.leaveOnShutdown))
        this.#backups?.configure(backupSettingsOf(next.cluster))
        return []
      }
      onStop(live.onChange(configure))
      // Apply the current configuration once, because it may have been reloaded before the listener above was added.
      await configure(live.config)
    }
    rpc.serve(peer.local, (id) => peer.membership.isMember(id))
    // Components stop in reverse order, so RPC and the APIs stop before the peer that handles their calls.
    onStop(() => rpc.stop())
    onStop(() => apis.stop())
    late.open(peer.cluster)
    ipfs.onManyChanges(() => peer.cluster.publishMetrics())
    this.#stopping.signal.throwIfAborted()
    this.#isRunning = true
    // Shut down on a fatal raft error or on corrupt data. These listeners are added after all components have started,
    // so that the shutdown stops every component. An earlier failure is not missed: a listener is still called if the
    // failure happened before the listener was added.
    peer.raft.onFatal((err) => this.#end(err))
    peer.state.onDamage((err) => this.#end(err))
    const { membership } = peer
    membership.onRemoved(() => this.#removed(() => !membership.isMember(this.#base.options.identity.id)))
    this.#finishStartup(opened).then(this.#ready.resolve, (err: unknown) => {
      // If this peer's pinset has diverged from the cluster's, keep running, so that the API can tell the operator what
      // to do. A restart would not help.
      if (isClusterError(err, 'PINSET_DIVERGED')) return
      this.#ready.reject(err)
      this.#end(err)
    })
  }

  stop(): Promise<void> {
    this.#end(undefined)
    return this.stopped
  }

  /**
   * Shuts this peer down because another process runs with the same identity. Together, the two could vote twice in one
   * election.
   */
  #stopAsDuplicate(location: string): void {
    const error = new ClusterError('IDENTITY_IN_USE', { peer: this.#base.options.identity.id, place: location })
    if (this.#isRunning) this.#end(error)
    else this.#stopping.abort(error)
  }

  #follow({ peer, isBootstrapper, admission }: OpenedPeer, onStop: OnStop): void {
    const { options, network, logStatuses } = this.#base
    const { identity, clock, logger } = options
    const trackMembers = ({ servers }: Configuration) => {
      const members = servers.map(({ id }) => id)
      this.#base.known.members = members
      this.#isMember = members.includes(identity.id)
    }
    peer.raft.onChange(({ configuration }) => trackMembers(configuration))
    trackMembers(peer.raft.status().configuration)
    onStop(persistClusterId(this.#base, peer, admission?.target.clusterId))
    const listedIn = admission?.lists
    const own = () => logStatusOf(peer.raft.status(), { isNew: isBootstrapper, listedIn })
    logStatuses.setOwn(own)
    logStatuses.decided()
    const watch = new LostQuorumWatch({
      self: identity.id,
      logStatuses,
      own,
      clock,
      logger: logger.child('cluster'),
      leader: () => peer.membership.leader(),
      isConnected: (id) => network.connections.isConnected(id),
    })
    onStop(async () => watch.end())
  }

  /**
   * Waits until the peer is a member and up to date, then starts its background tasks (steps 5 to 8 in
   * docs/architecture.md#startup).
   */
  async #finishStartup(opened: OpenedPeer): Promise<void> {
    const { options, folder, ipfs } = this.#base
    const { identity } = options
    const logger = options.logger.child('cluster')
    const { peer } = opened
    await becomeReady(this.#base, opened, {
      signal: this.#stopping.signal,
      onMissedRemoval: (end) => !this.#isReady && this.#end(end),
    })
    // From now on the peer counts as ready, and `leave_on_shutdown` takes effect.
    this.#isReady = true
    await folder.forgetJoin()
    await folder.rememberLog()
    await peer.startTasks()
    ipfs.onDoubt(() => void recoverLocalPins(peer).catch((err: unknown) => logger.warn(errorText(err))))
    options.logger.child('raft').info(`Current Raft Leader: ${peer.membership.leader()}`)
    logger.info(peersText(peer.membership.peers().filter((id) => id !== identity.id)))
    logger.info('** IPFS Cluster is READY **')
    const backupDeps = { cluster: peer.cluster, clock: options.clock, logger }
    this.#backups = new ScheduledBackups(backupDeps, this.#stopping.signal)
    this.#backups.configure(backupSettingsOf((options.live?.config ?? options.config).cluster))
    unnotifiedRemoval(this.#base, peer, this.#stopping.signal).then(
      () => this.#removed(() => peer.membership.leader() === undefined),
      // `unnotifiedRemoval` only rejects when the peer is stopping, so there is nothing to do.
      () => undefined,
    )
    // Check IPFS in the background. Startup does not wait for it, because the peer can vote and replicate the pinset
    // without IPFS.
    void reportIpfs(ipfs, logger)
  }

  #removed(isOut: () => boolean): void {
    if (this.#opened?.admission?.isJoining) return
    this.#wasRemoved = true
    const { ipfs, options } = this.#base
    const logger = options.logger.child('cluster')
    logger.info('peer no longer in peerset. Initiating shutdown')
    const end = () => {
      if (isOut()) {
        // If the peer was removed before it ever became ready, exit with an error. That tells the process supervisor
        // that a restart will not help.
        this.#end(this.#isReady ? undefined : new ClusterError('REMOVED', {}))
        return
      }
      this.#wasRemoved = false
      logger.info('this peer was added back in the meantime and keeps running')
    }
    ipfs.whenUnneeded({ signal: this.#stopping.signal }).then(end, end)
  }

  #end(cause: unknown): void {
    this.#ending ??= this.#shutDown(cause).then(this.#stopped.resolve, this.#stopped.reject)
  }

  async #shutDown(cause: unknown): Promise<void> {
    const { options, folder, network } = this.#base
    const logger = options.logger.child('cluster')
    logger.info('shutting down Cluster')
    const left = cause === undefined && (await this.#leave())
    this.#stopping.abort(cause ?? new ClusterError('STOPPED', {}))
    if (this.#isReady) await network.book.save().catch((err: unknown) => logger.error(errorText(err)))
    const stopped = await this.#stops.run().then(
      () => undefined,
      (err: unknown) => err,
    )
    // Move the raft directory to a backup if this peer has left the cluster or was removed. Leave the directory in
    // place if the peer has since been added back, because its log may then hold acknowledged writes.
    if (left || (this.#wasRemoved && !this.#isMember)) {
      await folder.rememberRemoval()
      const kept = await folder.replace(options.config.consensus.raft.backups_rotate)
      logger.info(`this peer is no longer part of the cluster; its old state is kept in ${kept}`)
    }
    if (cause !== undefined) throw cause
    if (stopped !== undefined) throw stopped
  }

  /**
   * Leaves the cluster if the peer is configured to leave on shutdown, and returns whether it left. The last peer never
   * leaves, because it holds the only copy of the state.
   */
  async #leave(): Promise<boolean> {
    const { options, settings } = this.#base
    if (!settings.cluster.leaveOnShutdown || !this.#isReady || !this.#isMember) return false
    const logger = options.logger.child('cluster')
    logger.info('attempting to leave the cluster. This may take some seconds')
    const signal = AbortSignal.timeout(LEAVE_TIMEOUT_MS)
    try {
      await this.#opened?.peer.cluster.leave({ signal })
      return true
    } catch (err) {
      const why = isClusterError(err, 'LAST_PEER')
        ? 'it is the last peer, and keeps its state'
        : signal.aborted && !isClusterError(err, 'BAD_REQUEST')
          ? `no quorum within ${LEAVE_TIMEOUT_MS / 1000} s; the removal may still be committed once the quorum is restored`
          : errorText(err)
      logger.error(`this peer has not left the cluster: ${why}`)
      if (isClusterError(err, 'QUORUM_NEEDED'))
        logger.warn(
          'this peer stays a member and keeps its data. The other peers have no quorum until this peer is started again',
        )
      return false
    }
  }
}

async function recoverLocalPins({ cluster }: ComposedPeer): Promise<void> {
  for await (const _ of cluster.recoverAll({ local: true }));
}

const peersText = (others: readonly string[]): string =>
  `Cluster Peers (without including ourselves): ${others.join(' ') || 'No other peers'}`
