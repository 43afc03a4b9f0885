import { UsageError } from '@cluster/cli'
import { isClusterError, type Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { missingDataWarning } from '../backup/advice.ts'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import { loadConfig } from '../config/load.ts'
import { machineProblems } from '../config/machine.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { withHashedPasswords } from '../config/shared-settings.ts'
import type { Settings } from '../config/show.ts'
import { validateConfig } from '../config/validate.ts'
import { during, Failure, rootCauseOf } from '../failure.ts'
import { invitedBySeed } from '../init/from-seed.ts'
import { parsePeers } from '../init/peers.ts'
import { lockPeer } from '../lock-peer.ts'
import type { RunningPeer, RunPeerOptions } from '../peer/run-peer.ts'
import { LiveConfig } from '../reload/live-config.ts'
import { refuseEmptyVariables } from '../upgrade/empty-variables.ts'
import { rejectNewerData } from '../upgrade/format-marker.ts'
import { checkFormerData } from '../upgrade/former-data.ts'
import { prepareData } from '../upgrade/prepare-data.ts'
import { loadLockedPeer } from './load-peer.ts'
import { notifyReady } from './notify.ts'
import { type RestartReason, restartReasons } from './restart-reasons.ts'
import { modeWarnings, runtimeEnvironmentOf, startWarnings, warningLine } from './start-warnings.ts'

export interface DaemonOptions {
  session: Session
  /** The value of `--bootstrap`, or undefined if the flag was not given. */
  bootstrap: string | undefined
  noTrust?: boolean
  leave: boolean
  stats: boolean
  tracing: boolean
  /** Aborts when the peer must stop, even during startup. */
  stop: AbortSignal
  /** Emits `reload` when the peer should reload its configuration. */
  hangUp?: EventTarget
  say(text: string): void
}

type RunPeer = (options: RunPeerOptions) => Promise<RunningPeer>

/** Runs a peer until it stops, holding the lock on its configuration directory. */
export async function runDaemon(options: DaemonOptions, runPeer: RunPeer): Promise<void> {
  const { session, say } = options
  const bootstrap = parsePeers(options.bootstrap ?? '', '--bootstrap').map(({ address }) => address)
  const lock = await lockPeer(session)
  // Release the lock even if the process exits on an unexpected error.
  const release = () => lock.release()
  process.once('exit', release)
  try {
    const { identity, ...loaded } = await loadLockedPeer(session, say)
    const { config } = loaded
    if (options.bootstrap !== undefined && bootstrap.length === 0) await requireExistingData(config)
    const settings = withFlags(loaded, options)
    const { config: effective } = settings
    await refuseEmptyVariables({ ...session, config })
    const expired = await validateConfig(settings, session.env, systemClock.now())
    const [problem] = await machineProblems(effective, session.folder)
    if (problem !== undefined) throw new Failure('starting cluster', problem)
    const environment = await runtimeEnvironmentOf(session.folder, session.env)
    const missingData = await during('preparing data', () => missingDataWarning(effective, session.folder))
    for (const warning of [
      ...expired,
      ...(missingData ? [missingData] : []),
      ...startWarnings(effective, identity.id, environment),
      ...modeWarnings(effective, session.env),
    ]) {
      session.logger.child('cluster').warn(warningLine(warning))
    }
    const start = { bootstrap, trustsBootstrap: !options.noTrust }
    const former = await during('preparing data', () => checkFormerData(session, { ...loaded, identity }, start))
    await during('preparing data', async () => {
      // Existing data is marked only once the peer has accepted its members, so that its former release can still run.
      if ((await rejectNewerData(modeOf(config).folder)) === undefined) await prepareData(config)
    })
    const live = new LiveConfig(settings, async () => {
      const fresh = withFlags(await (session.loadConfig ?? loadConfig)(session), options)
      await validateConfig(fresh, session.env, systemClock.now())
      return fresh
    })
    followLogLevels(live, session)
    // Peers compare their users by the hashes, which take a moment to compute.
    void withHashedPasswords(live.config)
    live.onChange((next) => withHashedPasswords(next).then(() => []))
    options.hangUp?.addEventListener('reload', () => void reloadAndLog(live, session.logger.child('config')))
    const peer: RunPeerOptions = {
      configFolder: session.folder,
      config: effective,
      live,
      identity,
      ...start,
      ...former,
      leaveOnShutdown: effective.cluster.leave_on_shutdown,
      isInvited: invitedBySeed(session.env),
      stop: options.stop,
      logger: session.logger,
      logTail: () => session.logTail?.lines ?? [],
      clock: systemClock,
    }
    const reasonOf = restartReasons(modeOf(config).folder.path, systemClock)
    await runUntilStopped(() => runPeer({ ...peer, config: live.config }), options, reasonOf)
  } finally {
    process.off('exit', release)
    release()
  }
}

/**
 * Applies `cluster.log_level` now, and again whenever a reload changes that setting. A reload that does not change the
 * setting leaves the levels alone, because an operator may have set them with `ipfs-cluster-ctl log level`.
 */
function followLogLevels(live: LiveConfig, { setLogLevels }: Session): void {
  let levels = live.config.cluster.log_level
  setLogLevels?.(levels)
  live.onChange(async ({ cluster }) => {
    if (cluster.log_level !== levels) setLogLevels?.(cluster.log_level)
    levels = cluster.log_level
    return []
  })
}

async function reloadAndLog(live: LiveConfig, logger: Logger): Promise<void> {
  try {
    const { changed, restart, warnings = [] } = await live.reload()
    logger.info('service.json reloaded', { changed })
    if (restart.length > 0) logger.warn('these changes need a restart', { restart })
    for (const warning of warnings) logger.warn(warning)
  } catch (err) {
    logger.error('cannot reload service.json, keeping the current configuration', { err })
  }
}

/**
 * Throws if the peer has no data yet. Called when `--bootstrap` has an empty value, which usually comes from
 * `--bootstrap "$PEERS"` with an unset variable. Without this check, the peer would start a new cluster although the
 * user meant to join one. A peer that has data is already a member and needs no address.
 */
async function requireExistingData(config: ServiceConfig): Promise<void> {
  if (await modeOf(config).folder.hasContent()) return
  throw new UsageError(
    '--bootstrap is empty and this peer is not in a cluster yet. Fix: pass the address of a member (is an environment variable unset?), or omit the flag to start a new cluster',
  )
}

/** Applies the command-line flags. They can enable settings but never disable them. */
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

/** Runs the peer. A start that fails only because a stop was requested is not an error. */
async function runUntilStopped(
  start: () => Promise<RunningPeer>,
  options: DaemonOptions,
  reasonOf: RestartReason,
): Promise<void> {
  const { stop } = options
  if (stop.aborted) return
  try {
    while (await runOnce(await during('starting cluster', start), options, reasonOf));
  } catch (err) {
    if (!stop.aborted || !isClusterError(rootCauseOf(err), 'STOPPED')) throw err
  }
}

/** Runs the peer until it stops. Returns true if the caller should start it again. */
async function runOnce(peer: RunningPeer, { session, stop }: DaemonOptions, reasonOf: RestartReason): Promise<boolean> {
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
    // The next start gives up a second cluster or fails, so that restart cannot repeat.
    const mayRestart = isReady || isClusterError(rootCauseOf(err), 'SECOND_CLUSTER')
    const reason = mayRestart && !stop.aborted ? await reasonOf(rootCauseOf(err)) : undefined
    if (reason === undefined) throw err
    session.logger.child('cluster').error(`${reason}, restarting the peer`, { err: rootCauseOf(err) })
    return true
  }
}

async function runPeerUntil(stop: AbortSignal, peer: RunningPeer, session: Session): Promise<void> {
  try {
    const stopped = whenAborted(stop).then(() => during('shutting down cluster', () => peer.stop()))
    await Promise.race([stopped, during('running cluster', () => peer.stopped), failedStart(peer, session, stop)])
  } finally {
    // Stop the peer even if it has failed. Ignore errors from `stop`, so that they do not mask the error that caused
    // the failure.
    await peer.stop().catch(() => undefined)
  }
}

const whenAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })

/**
 * Returns a promise that never resolves, and that rejects if the peer fails to start. A start that is interrupted by a
 * stop request does not count as failed. This function also notifies systemd when the start succeeds.
 */
const failedStart = (peer: RunningPeer, { env, logger }: Session, signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => {
    const ready = peer.ready.then(() =>
      notifyReady({ env, clock: systemClock, logger: logger.child('cluster'), signal }),
    )
    ready.catch((err: unknown) => {
      if (!isClusterError(err, 'STOPPED')) reject(new Failure('starting cluster', err))
    })
  })
