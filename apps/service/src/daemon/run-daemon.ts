import { UsageError } from '@cluster/cli'
import { RaftFolder } from '@cluster/core'
import { isClusterError, type Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import type { Session } from '../commands/base-command.ts'
import { checkCertificates } from '../config/certificates.ts'
import { loadConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { Settings } from '../config/show.ts'
import { during, Failure, rootCauseOf } from '../failure.ts'
import { parsePeers } from '../init/peers.ts'
import { lockFolder } from '../lock.ts'
import type { RunningPeer, RunPeerOptions } from '../peer/run-peer.ts'
import { LiveConfig } from '../reload/live-config.ts'
import { prepareData } from '../upgrade/prepare-data.ts'
import { keepTicksFast } from './fast-ticks.ts'
import { loadLockedPeer } from './load-peer.ts'
import { notifyReady } from './notify.ts'
import { startWarnings, surroundingsOf, warningLine } from './start-warnings.ts'

export interface DaemonOptions {
  session: Session
  /** The value of the flag. Undefined without the flag. */
  bootstrap: string | undefined
  leave: boolean
  stats: boolean
  tracing: boolean
  /** Fires when the peer must stop, also while it is starting. */
  stop: AbortSignal
  /** Emits `reload` when the peer should read its configuration again. */
  hangUp?: EventTarget
  say(text: string): void
}

type RunPeer = (options: RunPeerOptions) => Promise<RunningPeer>

/** Runs the peer of a folder until it stops. The folder is locked during that time. */
export async function runDaemon(options: DaemonOptions, runPeer: RunPeer): Promise<void> {
  keepTicksFast()
  const { session, say } = options
  const bootstrap = parsePeers(options.bootstrap ?? '', '--bootstrap').map(({ address }) => address)
  const lock = await during('obtaining execution lock', () => lockFolder(session.folder))
  // This is for the case that the process ends because of an unexpected error.
  const release = () => lock.release()
  process.once('exit', release)
  try {
    const { identity, ...loaded } = await loadLockedPeer(session, say)
    const { config } = loaded
    if (options.bootstrap !== undefined && bootstrap.length === 0) await refuseToFound(config)
    const settings = withFlags(loaded, options)
    const { config: effective } = settings
    const outdated = await checkCertificates(config, systemClock.now())
    const surroundings = await surroundingsOf(session.folder, session.env)
    for (const warning of [...outdated, ...startWarnings(effective, identity.id, surroundings)]) {
      session.logger.child('cluster').warn(warningLine(warning))
    }
    await during('preparing data', () => prepareData({ config, identity }, session.logger))
    const live = new LiveConfig(settings, async () => {
      const fresh = await loadConfig(session)
      await checkCertificates(fresh.config, systemClock.now())
      return withFlags(fresh, options)
    })
    followLogLevels(live, session)
    options.hangUp?.addEventListener('reload', () => void tellReload(live, session.logger.child('config')))
    const peer: RunPeerOptions = {
      configFolder: session.folder,
      config: effective,
      live,
      identity,
      bootstrap,
      leaveOnShutdown: effective.cluster.leave_on_shutdown,
      stop: options.stop,
      logger: session.logger,
      logTail: () => session.logTail?.lines ?? [],
      clock: systemClock,
    }
    await runUntilStopped(() => runPeer({ ...peer, config: live.config }), options)
  } finally {
    process.off('exit', release)
    release()
  }
}

/** Levels that `ipfs-cluster-ctl log level` has set stay until `cluster.log_level` changes in service.json. */
function followLogLevels(live: LiveConfig, { setLogLevels }: Session): void {
  let levels = live.config.cluster.log_level
  setLogLevels?.(levels)
  live.onChange(async ({ cluster }) => {
    if (cluster.log_level !== levels) setLogLevels?.(cluster.log_level)
    levels = cluster.log_level
    return []
  })
}

async function tellReload(live: LiveConfig, logger: Logger): Promise<void> {
  try {
    const { changed, restart } = await live.reload()
    logger.info('service.json was read again', { changed })
    if (restart.length > 0) logger.warn('these changes need a restart', { restart })
  } catch (err) {
    logger.error('service.json was read again, and nothing is changed: it is wrong', { err })
  }
}

/**
 * Throws if `--bootstrap` is empty and the peer has no log yet. The user wants to join, but `--bootstrap "$PEERS"` is
 * empty if the variable is not set. A member does not need an address.
 */
async function refuseToFound({ consensus }: ServiceConfig): Promise<void> {
  if (await new RaftFolder(consensus.raft.data_folder).hasContent()) return
  throw new UsageError(
    '--bootstrap is empty, and this peer has no cluster yet. Fix: give it the address of a member (is a variable not set?); to begin a new cluster, leave it out',
  )
}

/** Flags only switch things on. */
function withFlags({ config, origins }: Settings, { leave, stats, tracing }: DaemonOptions): Settings {
  const flags = [
    { isSet: leave, name: '--leave', key: 'cluster.leave_on_shutdown' },
    { isSet: stats, name: '--stats', key: 'observations.metrics.enable_stats' },
    { isSet: tracing, name: '--tracing', key: 'observations.tracing.enable_tracing' },
  ].filter(({ isSet }) => isSet)
  const next = structuredClone(config)
  if (leave) next.cluster.leave_on_shutdown = true
  if (stats) next.observations.metrics.enable_stats = true
  if (tracing) next.observations.tracing.enable_tracing = true
  return { config: next, origins: new Map([...origins, ...flags.map(({ key, name }) => [key, name] as const)]) }
}

/** Runs the peer. If it was asked to stop, errors of the start are ignored. */
async function runUntilStopped(start: () => Promise<RunningPeer>, options: DaemonOptions): Promise<void> {
  const { stop } = options
  if (stop.aborted) return
  try {
    while (await isToStartAnew(await during('starting cluster', start), options));
  } catch (err) {
    if (!stop.aborted || !isClusterError(rootCauseOf(err), 'STOPPED')) throw err
  }
}

/**
 * Runs the peer once. True if it must start again because it has found damaged data: the start repairs the data, or
 * says what is lost.
 */
async function isToStartAnew(peer: RunningPeer, { session, stop }: DaemonOptions): Promise<boolean> {
  let isReady = false
  peer.ready.then(
    () => {
      isReady = true
    },
    () => undefined,
  )
  try {
    await runPeerUntil(stop, peer, session)
    return false
  } catch (err) {
    if (!isReady || stop.aborted || !isClusterError(rootCauseOf(err), 'DATA_DAMAGED')) throw err
    session.logger.child('cluster').error('data of this peer is damaged: it starts anew', { err: rootCauseOf(err) })
    return true
  }
}

async function runPeerUntil(stop: AbortSignal, peer: RunningPeer, session: Session): Promise<void> {
  try {
    const stopped = whenAborted(stop).then(() => during('shutting down cluster', () => peer.stop()))
    await Promise.race([stopped, during('running cluster', () => peer.stopped), failedStart(peer, session)])
  } finally {
    // This stops a peer that has failed. Further errors while stopping are not interesting.
    await peer.stop().catch(() => undefined)
  }
}

const whenAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })

/** Rejects if the start fails, but not if the peer was stopped. Never resolves. */
const failedStart = (peer: RunningPeer, { env }: Session): Promise<never> =>
  new Promise((_, reject) => {
    const ready = peer.ready.then(() => notifyReady(env))
    ready.catch((err: unknown) => {
      if (!isClusterError(err, 'STOPPED')) reject(new Failure('starting cluster', err))
    })
  })
