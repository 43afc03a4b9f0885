import { join } from 'node:path'
import type { Peer } from '@cluster/core'
import { HostPubSub, onDuplicateIdentity, type RelayOptions, secretFingerprint } from '@cluster/host'
import { hostConfigOf } from '@cluster/host/section'
import type { ClusterApi } from '@cluster/interface'
import { type Clock, ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import { withRefusals } from '@cluster/interface/api'
import { CLUSTER_RPC_PROTOCOL } from '@cluster/rpc'
import { Semaphore, Stops, systemRandom } from '@cluster/runtime'
import { startWebhooks, type Webhooks } from '@cluster/webhooks'
import pjson from '../../package.json' with { type: 'json' }
import { restoreAdvice } from '../backup/advice.ts'
import { storedBackups } from '../backup/files.ts'
import { ScheduledBackups } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import { modeOf } from '../config/consensus.ts'
import { clashOf } from '../config/listeners.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { shownValues } from '../config/show.ts'
import { warningLine } from '../daemon/start-warnings.ts'
import type { Identity } from '../identity.ts'
import { Inviter, type InvitingPeer } from '../invitations/inviter.ts'
import { LineLogger } from '../logging.ts'
import { DaemonFacts } from '../metrics/facts.ts'
import type { LiveConfig } from '../reload/live-config.ts'
import { hasNewData, raiseFormat } from '../upgrade/format-marker.ts'
import { emptyPinsetWarning, type FormerData } from '../upgrade/former-data.ts'
import { goStoppedAt } from '../upgrade/go-stop.ts'
import { prepareData } from '../upgrade/prepare-data.ts'
import { Apis } from './apis.ts'
import { type DaemonConsensus, daemonConsensus } from './consensus.ts'
import { createIpfs, type Ipfs, reportIpfs } from './ipfs.ts'
import { lateAccounts } from './late-accounts.ts'
import { createNetwork, type Network } from './network.ts'
import { metricsOf, tracingOf } from './observability.ts'
import { relayOptionsOf } from './relay.ts'
import { peerSettings, peerstorePath } from './settings.ts'

const starting = () => new ClusterError('STARTING', {})
const notStarted = (): never => {
  throw starting()
}
/** The cluster of a peer that does not exist yet. */
const STARTING = { ...withRefusals({}, starting), viewOf: notStarted, uploadViewOf: notStarted }

export interface RunPeerOptions {
  configFolder: string
  config: ServiceConfig
  /** Notifies about changes to `config`. */
  live?: LiveConfig
  identity: Identity
  /** Multiaddresses of peers to join, each with a peer id. */
  bootstrap: readonly string[]
  /** Whether a crdt peer trusts the peers in `bootstrap` during this run. Default: true. */
  trustsBootstrap?: boolean | undefined
  leaveOnShutdown: boolean
  /** Whether a peer may join without a token, even after an administrator has removed it. */
  isInvited?: ((peer: string) => Promise<boolean>) | undefined
  /** A directory with a pinset that this peer cannot read. */
  formerData?: FormerData | undefined
  /** Whether `formerData` is the peer's latest pinset, so that it must get the cluster's from others. */
  isStranded?: boolean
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
 * Runs a cluster peer and its listeners on its configuration directory, which the caller must have locked. Throws if the
 * peer cannot start at all (a port in use, a bad file, a rejected join), and throws STOPPED if `options.stop` aborts.
 * The slow startup steps continue in the background: await the returned `ready` for them.
 */
export async function runPeer(options: RunPeerOptions): Promise<RunningPeer> {
  const starting = new AbortController()
  const onStop = () => starting.abort(new ClusterError('STOPPED', {}))
  // The metrics endpoint and the trace exporter outlive the peer, so that they cover its shutdown.
  const observers = new Stops()
  options.stop.addEventListener('abort', onStop, { once: true })
  try {
    const { ready, stopped: peerStopped, stop } = await startDaemonPeer(options, starting, observers)
    const stopped = peerStopped.finally(() => observers.run())
    // The caller need not await either promise; `stop` reports the same error.
    for (const promise of [ready, stopped]) promise.catch(() => undefined)
    return { ready, stopped, stop: () => stop().finally(() => stopped) }
  } catch (err) {
    await observers.run().catch((stopErr: unknown) => options.logger.error(errorText(stopErr)))
    const clash = isClusterError(err, 'PORT_IN_USE') ? clashOf(options.config) : undefined
    throw clash === undefined ? err : new ClusterError('PORT_IN_USE', clash, { cause: err })
  } finally {
    options.stop.removeEventListener('abort', onStop)
  }
}

async function startDaemonPeer(
  options: RunPeerOptions,
  starting: AbortController,
  observers: Stops,
): Promise<RunningPeer> {
  const { config, configFolder, identity, live, bootstrap, trustsBootstrap = true, clock, logger } = options
  let peer: Peer | undefined
  const inviter = new Inviter({
    self: identity.id,
    secret: config.cluster.secret,
    clock: { now: () => (peer?.cluster.accessClock ?? clock).now() },
    logger: logger.child('cluster'),
  })
  const relay = relayOptionsOf(config, () => peer)
  const network = await networkOf(options, inviter, relay.peers)
  const metrics = await metricsOf(options, observers)
  const tracing = await tracingOf(options, observers)
  const ipfs = await createIpfs(config, configFolder, { clock, logger: logger.child('ipfshttp'), relay: relay.nodes })
  const apis = new Apis({ config, configFolder, identity, clock, logger, metrics, tracing })
  const backups = new ScheduledBackups()
  const facts = new DaemonFacts({ ipfs, apis, backups, config: () => live?.config ?? config, configFolder, clock })
  const early = lateAccounts(config, logger.child('cluster'))
  // The servers start before the peer, which can wait days for others, and must answer health checks meanwhile.
  const api: Partial<ClusterApi> = Object.assign(Object.create(STARTING), {
    accounts: early.accounts,
    gateway: apis.gateway,
    ...(live && { reloadConfig: () => live.reload() }),
  })
  const listening = new AbortController()
  // A leader may raise the format while the start marks the data.
  const marking = new Semaphore(1)
  const consensus = daemonConsensus(config, {
    self: identity.id,
    host: network.host,
    bootstrap,
    trustsBootstrap,
    peerAddresses: config.cluster.peer_addresses,
    hasFormerData: options.isStranded === true,
    metrics,
    logger: logger.child('cluster'),
  })
  if (consensus.sharesHost) await apis.offerOn(network.host, async () => (peer ?? notStarted()).secretAdmits())
  await onDuplicateIdentity(network.host, (place, from) => {
    if (!consensus.believes(peer, from)) return
    const error = new ClusterError('IDENTITY_IN_USE', { peer: identity.id, place })
    if (peer === undefined) starting.abort(error)
    else peer.fail(error)
  })
  peer = await consensus.start({
    version: pjson.version,
    settings: peerSettings(config, options.leaveOnShutdown, options.formerData, await goStoppedAt(options)),
    clock,
    logger,
    network,
    pubsub: new HostPubSub(network.host),
    host: { ...hostInfoOf(options, network, apis), invitations: inviter },
    ipfs: metrics?.count(ipfs.connector) ?? ipfs.connector,
    freeBytes: ipfs.freeBytes,
    freesChunks: true,
    ...(options.isInvited && { isInvited: options.isInvited }),
    ...(config.cluster.secret && { secretId: secretFingerprint(config.cluster.secret) }),
    healthFacts: (replication) => facts.health(replication),
    pinsetBackups: () => storedBackups((live?.config ?? config).cluster.backup_folder, logger.child('cluster')),
    requiresCredentials: early.accounts.requiresCredentials,
    onCredentialsRequired: early.requireCredentials,
    hasNewData: await hasNewData(modeOf(config).folder),
    onAccountsUpgrade: (format) => marking.run(() => raiseFormat(modeOf(config).folder, format)),
    onRemoved: ipfs.whenUnneeded,
    tracing,
    signal: starting.signal,
    waitUntilReady: false,
    listeners: {
      async start() {
        await marking.run(() => prepareData(config))
        await apis.start(api, consensus.sharesHost ? network.addresses() : [])
        if (live !== undefined) onReload(live, listening.signal, (next) => apis.configure(next))
      },
      async stop() {
        listening.abort(new ClusterError('STOPPED', {}))
        await inviter.close()
        await apis.stop()
        await Promise.all([early.flush(), backups.stop()])
      },
    },
  })
  if (logger instanceof LineLogger) logger.namePeers(() => peer.cluster.peerNames())
  const webhooks = await webhooksOf(options, peer)
  metrics?.followWebhooks(() => webhooks.counts())
  // The file is in the data directory, so that the invitations end when this peer leaves its cluster.
  await inviter.open(join(consensus.folder, 'invitations.json'), invitingPeerOf(options, peer, network, consensus))
  early.open(peer.cluster.accounts, peer.session.readiness.whenCaughtUp(listening))
  Object.setPrototypeOf(api, peer.cluster)
  metrics?.follow(peer, network.host, facts)
  return { ...peer, ready: serve(options, peer, { ipfs, backups }, listening.signal) }
}

/** A peer runs even if its webhooks cannot start, so they get their endpoints in a second step. */
async function webhooksOf(options: RunPeerOptions, peer: Peer): Promise<Webhooks> {
  const { config, configFolder, live, logger } = options
  const webhooks = await startWebhooks(peer, { folder: join(configFolder, 'webhooks') })
  const configure = (next: ServiceConfig) =>
    webhooks.configure(next.cluster).catch((err: unknown) => {
      logger.child('cluster').error('cannot start webhooks: fix the cause, then reload', { err })
    })
  live?.onChange(async (next) => {
    const disabled = webhooks.counts().flatMap(({ endpoint, isDisabled }) => (isDisabled ? endpoint : []))
    await configure(next)
    const enabled = webhooks.counts().filter(({ endpoint, isDisabled }) => !isDisabled && disabled.includes(endpoint))
    return enabled.map(({ endpoint }) => ({ key: 'cluster.webhooks', what: `${endpoint} is enabled again` }))
  })
  await configure(live?.config ?? config)
  return webhooks
}

function networkOf(
  { config, configFolder, identity, clock, logger }: RunPeerOptions,
  joins: Inviter,
  relay: RelayOptions,
): Promise<Network> {
  return createNetwork({
    joins,
    relay,
    dialsDiscovered: config.consensus.crdt !== undefined,
    identity,
    config: hostConfigOf(config.cluster),
    peerstore: peerstorePath(configFolder, config),
    permanent: config.cluster.peer_addresses,
    agentVersion: `ipfs-cluster-typescript/${pjson.version}`,
    onListening: (addresses) =>
      logger.child('cluster').info(`IPFS Cluster v${pjson.version} listening on: ${addresses.join(' ')}`),
    clock,
    random: systemRandom,
    logger,
  })
}

const hostInfoOf = ({ config, live, logTail }: RunPeerOptions, network: Network, apis: Apis) => ({
  addresses: () => network.addresses(),
  bandwidth: () => network.bandwidth.byProtocol(),
  dashboards: () => apis.dashboards,
  gateway: apis.gateway,
  relaying: () => network.relays.status,
  onRelaying: (listener: () => void) => network.relays.onChange(listener),
  undialed: () => network.relays.undialed,
  config: () => (live === undefined ? [] : [...shownValues(live.settings)]),
  log: () => (config.api.restapi?.show_log ? (logTail?.() ?? []) : []),
})

/** Well within the ten seconds that a new peer waits for the answer to its token. */
const PROBE_MS = 3_000

function invitingPeerOf(
  { config, live }: RunPeerOptions,
  peer: Peer,
  network: Network,
  consensus: DaemonConsensus,
): InvitingPeer {
  const { session } = peer
  return {
    members: () => session.peers.storagePeers(),
    assertMember: () => consensus.assertCanInvite(peer),
    cluster: () => session.status().cluster,
    addressesOf: (member) => (member === network.self ? network.addresses() : network.book.addressesOf(member)),
    isReachable: async (member) =>
      network.connections.isConnected(member) ||
      network.connections.probe(member, CLUSTER_RPC_PROTOCOL, { signal: AbortSignal.timeout(PROBE_MS) }).then(
        () => true,
        () => false,
      ),
    isPrivate: () => peer.internals.backupGuard.isPrivate(),
    admit: (joiner) => peer.admit(joiner),
    isLockedOut: (user) => peer.internals.admissions.isLockedOut(user),
    config: () => live?.config ?? config,
  }
}

/** Applies configuration reloads, and starts the daemon's own tasks once the peer is ready. */
async function serve(
  options: RunPeerOptions,
  peer: Peer,
  { ipfs, backups }: { ipfs: Ipfs; backups: ScheduledBackups },
  signal: AbortSignal,
): Promise<void> {
  const { live, configFolder, clock } = options
  const { cluster, session } = peer
  const logger = options.logger.child('cluster')
  const configure = (config: ServiceConfig) => {
    peer.configure(peerSettings(config, options.leaveOnShutdown))
    backups.configure(backupSettingsOf(config.cluster))
  }
  if (live !== undefined) {
    onReload(live, signal, async (next) => {
      configure(next)
      return []
    })
    // The configuration may have been reloaded while the peer was starting.
    configure(live.config)
  }
  ipfs.onManyChanges(() => cluster.publishMetrics())
  try {
    await peer.ready
  } catch (err) {
    if (!isClusterError(err, 'PINSET_DIVERGED')) throw err
    // A diverged peer stays up, so its start has not failed. It never becomes ready.
    await peer.stopped
    throw new ClusterError('STOPPED', {})
  }
  void warnIfEmpty(peer, options.formerData, logger)
  ipfs.onDoubt(() => void recoverLocalPins(peer).catch((err: unknown) => logger.warn(errorText(err))))
  const config = live?.config ?? options.config
  const adviceFor = (file: string) => restoreAdvice(config, configFolder, file)
  const isFollower = config.cluster.follower_mode
  backups.start(
    { cluster, session, isFollower, adviceFor, configFolder, clock, logger },
    backupSettingsOf(config.cluster),
  )
  // Startup does not wait for IPFS, because the peer can vote and replicate the pinset without it.
  void reportIpfs(ipfs, logger)
}

async function warnIfEmpty({ session }: Peer, former: FormerData | undefined, logger: Logger): Promise<void> {
  if (former === undefined) return
  try {
    await session.sync?.whenSynced()
  } catch {
    // The peer has stopped first.
    return
  }
  if (session.pinset.count === 0) logger.warn(warningLine(emptyPinsetWarning(former)))
}

function onReload(live: LiveConfig, signal: AbortSignal, listener: Parameters<LiveConfig['onChange']>[0]): void {
  const remove = live.onChange(listener)
  signal.addEventListener('abort', () => void remove(), { once: true })
}

async function recoverLocalPins({ cluster }: Peer): Promise<void> {
  for await (const _ of cluster.recoverAll({ local: true }));
}
