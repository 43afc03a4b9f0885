import type { ComposedPeer } from '@cluster/core'
import { type Clock, ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import type { Configuration } from '@cluster/raft'
import { ScheduledBackups } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { Identity } from '../identity.ts'
import type { LiveConfig } from '../reload/live-config.ts'
import { becomeReady } from './become-ready.ts'
import { followName } from './follow-name.ts'
import { ImpasseWatch } from './impasse.ts'
import { reportIpfs } from './ipfs.ts'
import { lateApi } from './late-api.ts'
import { logStatusOf } from './log-statuses.ts'
import { type OpenedPeer, openPeer } from './open-peer.ts'
import { type Base, type OnStop, prepare } from './prepare-peer.ts'
import { peerSettings } from './settings.ts'
import { Stops } from './stops.ts'
import { unheardRemoval } from './unheard-removal.ts'
import { wirePeer } from './wire-peer.ts'

export interface RunPeerOptions {
  configFolder: string
  config: ServiceConfig
  /** Tells of changes of `config`. */
  live?: LiveConfig
  identity: Identity
  /** Multiaddresses of peers to join, each with a peer id. */
  bootstrap: readonly string[]
  leaveOnShutdown: boolean
  /** Aborts the start at any point. Parts that have started by then still have to be stopped by the method `stop`. */
  stop: AbortSignal
  logger: Logger
  /** The latest lines of the log. */
  logTail?: () => readonly string[]
  clock: Clock
}

export interface RunningPeer {
  /**
   * Resolves when the peer is a reachable member, and has applied everything that was committed when this start began.
   * Rejects when the start failed.
   */
  ready: Promise<void>
  /** Settles when the peer has stopped, for whatever reason; rejects with the error that has stopped it. */
  stopped: Promise<void>
  stop(): Promise<void>
}

/** The time limit for leaving the cluster, however long other writes may wait for a leader: the shutdown waits for it. */
const LEAVE_MS = 10_000

/**
 * Runs a cluster peer on the files of its configuration folder, which the caller has locked. Throws when it cannot
 * start at all (a port, a file, a join that is refused), and STOPPED; `ready` waits for the slow steps of the start.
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
    await stops.run().catch((again: unknown) => options.logger.error(errorText(again)))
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
  /** `open` is over: from now on, this object ends the peer. */
  #isRunning = false
  #isReady = false
  #wasRemoved = false
  /** Whether the latest peerset in the log lists this peer. Known also after raft has stopped. */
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
   * Steps 2 to 4 of a start (docs/architecture.md#the-way-of-a-start). Throws if the peer cannot start at all. The rest
   * goes on in the background.
   */
  async open(onStop: OnStop): Promise<void> {
    void this.#base.twin.then((place) => this.#giveWay(place))
    const { options, settings, folder, network, rpc, standings, companions, apis, ipfs } = this.#base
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
      standings,
      companions,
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
      // The configuration may have changed since this start began.
      await configure(live.config)
    }
    rpc.serve(peer.local, (id) => peer.membership.isMember(id))
    // Parts stop in reverse order, so RPC and the APIs stop before the peer that answers their calls.
    onStop(() => rpc.stop())
    onStop(() => apis.stop())
    late.open(peer.cluster)
    ipfs.onManyChanges(() => peer.cluster.publishMetrics())
    this.#stopping.signal.throwIfAborted()
    this.#isRunning = true
    // Both listeners are also called for an earlier failure. They are added only now, because an earlier shutdown would
    // miss the parts that start after it.
    peer.raft.onFatal((err) => this.#end(err))
    peer.state.onDamage((err) => this.#end(err))
    const { membership } = peer
    membership.onRemoved(() => this.#removed(() => !membership.isMember(this.#base.options.identity.id)))
    this.#beginWork(opened).then(this.#ready.resolve, (err: unknown) => {
      // Such a peer keeps running, so that its API can say what to do. A restart would not help.
      if (isClusterError(err, 'PINSET_DIVERGED')) return
      this.#ready.reject(err)
      this.#end(err)
    })
  }

  stop(): Promise<void> {
    this.#end(undefined)
    return this.stopped
  }

  /** Two processes with one identity have one vote, and could give it twice. */
  #giveWay(place: string): void {
    const error = new ClusterError('IDENTITY_IN_USE', { peer: this.#base.options.identity.id, place })
    if (this.#isRunning) this.#end(error)
    else this.#stopping.abort(error)
  }

  #follow({ peer, isFounder, entrance }: OpenedPeer, onStop: OnStop): void {
    const { options, network, standings } = this.#base
    const { identity, clock, logger } = options
    const look = ({ servers }: Configuration) => {
      const members = servers.map(({ id }) => id)
      this.#base.known.members = members
      this.#isMember = members.includes(identity.id)
    }
    peer.raft.onChange(({ configuration }) => look(configuration))
    look(peer.raft.status().configuration)
    onStop(followName(this.#base, peer, entrance?.target.clusterId))
    const waits = entrance?.lists
    const own = () => logStatusOf(peer.raft.status(), { isNew: isFounder, waits })
    standings.say(own)
    standings.decided()
    const watch = new ImpasseWatch({
      self: identity.id,
      standings,
      own,
      clock,
      logger: logger.child('cluster'),
      leader: () => peer.membership.leader(),
      isConnected: (id) => network.connections.isConnected(id),
    })
    onStop(async () => watch.end())
  }

  /** Steps 5 to 8. */
  async #beginWork(opened: OpenedPeer): Promise<void> {
    const { options, folder, ipfs } = this.#base
    const { identity } = options
    const logger = options.logger.child('cluster')
    const { peer } = opened
    await becomeReady(this.#base, opened, {
      signal: this.#stopping.signal,
      onMissedRemoval: (end) => !this.#isReady && this.#end(end),
    })
    // From now on the peer tells others that it is ready, and may be told to leave.
    this.#isReady = true
    await folder.forgetJoin()
    await folder.rememberLog()
    await peer.startTasks()
    ipfs.onDoubt(() => void recoverHere(peer).catch((err: unknown) => logger.warn(errorText(err))))
    options.logger.child('raft').info(`Current Raft Leader: ${peer.membership.leader()}`)
    logger.info(peersText(peer.membership.peers().filter((id) => id !== identity.id)))
    logger.info('** IPFS Cluster is READY **')
    const backupDeps = { cluster: peer.cluster, clock: options.clock, logger }
    this.#backups = new ScheduledBackups(backupDeps, this.#stopping.signal)
    this.#backups.configure(backupSettingsOf((options.live?.config ?? options.config).cluster))
    unheardRemoval(this.#base, peer, this.#stopping.signal).then(
      () => this.#removed(() => peer.membership.leader() === undefined),
      // The peer has stopped.
      () => undefined,
    )
    // The start does not wait for IPFS: the peer is useful without it, too.
    void reportIpfs(ipfs, logger)
  }

  #removed(isOut: () => boolean): void {
    if (this.#opened?.entrance?.isAsking) return
    this.#wasRemoved = true
    const { ipfs, options } = this.#base
    const logger = options.logger.child('cluster')
    logger.info('peer no longer in peerset. Initiating shutdown')
    const end = () => {
      if (isOut()) {
        // A peer that is removed before it was ever ready ends with an error. So its supervisor knows that a restart
        // does not help.
        this.#end(this.#isReady ? undefined : new ClusterError('REMOVED', {}))
        return
      }
      this.#wasRemoved = false
      logger.info('this peer was added again meanwhile, and goes on')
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
    // A log that others count on again is never put away: this peer may have acknowledged the latest writes.
    if (left || (this.#wasRemoved && !this.#isMember)) {
      await folder.rememberRemoval()
      const kept = await folder.replace(options.config.consensus.raft.backups_rotate)
      logger.info(`the state of this peer is no longer part of the cluster; it is kept in ${kept}`)
    }
    if (cause !== undefined) throw cause
    if (stopped !== undefined) throw stopped
  }

  /** The last peer never leaves: its state is all there is. */
  async #leave(): Promise<boolean> {
    const { options, settings } = this.#base
    if (!settings.cluster.leaveOnShutdown || !this.#isReady || !this.#isMember) return false
    const logger = options.logger.child('cluster')
    logger.info('attempting to leave the cluster. This may take some seconds')
    const signal = AbortSignal.timeout(LEAVE_MS)
    try {
      await this.#opened?.peer.cluster.leave({ signal })
      return true
    } catch (err) {
      const why = isClusterError(err, 'LAST_PEER')
        ? 'it is the last peer, and keeps its state'
        : signal.aborted && !isClusterError(err, 'BAD_REQUEST')
          ? `no majority has agreed within ${LEAVE_MS / 1000} s; it may still do so when there is one again`
          : errorText(err)
      logger.error(`this peer has not left the cluster: ${why}`)
      if (isClusterError(err, 'QUORUM_NEEDED'))
        logger.warn('this peer stays a member and keeps its data. The others have no quorum until it is started again')
      return false
    }
  }
}

async function recoverHere({ cluster }: ComposedPeer): Promise<void> {
  for await (const _ of cluster.recoverAll({ local: true }));
}

const peersText = (others: readonly string[]): string =>
  `Cluster Peers (without including ourselves): ${others.join(' ') || 'No other peers'}`
