import { join } from 'node:path'
import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type ConsensusSession,
  type DataFolder,
  errorText,
  type Factors,
  type Logger,
  type PeerId,
  type Startable,
} from '@cluster/interface'
import { ipfsPortOf } from '@cluster/peer-kit/ipfs'
import { createRemotePeers, MemberReleases, peerHandlers, withReleases } from '@cluster/peer-kit/rpc'
import {
  checkRepository,
  FolderDisk,
  MemoryLedger,
  type ReplicaStores,
  recordRepository,
  releaseBallastToOpen,
  replicaStoresIn,
  type StateDisk,
} from '@cluster/replica'
import { metricCodec } from '@cluster/rpc'
import { Stops, silentLogger, systemClock, systemRandom, unlessAborted, Workers } from '@cluster/runtime'
import { jsonFilesIn } from '@cluster/runtime/files'
import { failingWorkers } from '../status/failing-workers.ts'
import { type AssembledPeer, assemblePeer } from './assemble.ts'
import { credentialPolicyOf } from './credentials.ts'
import { defaultSettings } from './default-settings.ts'
import { DirectPubSub, type Subscribers } from './direct-pubsub.ts'
import { gossipOf } from './gossip.ts'
import { libp2pNetwork } from './libp2p-network.ts'
import { Lifecycle } from './lifecycle.ts'
import { migrate } from './migrations.ts'
import { type ClusterNetwork, standaloneNetwork } from './network.ts'
import { refuseOldCluster, withoutOldPeers, withoutOldSenders } from './old-peers.ts'
import type { PeerPorts } from './peer-adapters.ts'
import { PeerFacts } from './peer-facts.ts'
import type { ConsensusContext, ConsensusFactory, PeerOptions } from './peer-options.ts'
import { replicationGuard } from './releases.ts'
import { admissionFileBeside } from './stored-admissions.ts'
import { WebhooksSlot } from './webhooks-slot.ts'

/** What `@cluster/webhooks` needs from a peer, besides its API and its session. */
export interface PeerContext extends ConsensusContext {
  readonly version: string
  readonly folder: string | undefined
  readonly facts: PeerFacts
  readonly webhooks: Pick<WebhooksSlot, 'attach'>
}

export interface Peer<Session extends ConsensusSession = ConsensusSession>
  extends Omit<AssembledPeer<Session>, 'start' | 'startTasks'> {
  /**
   * Resolves when the peer is a member, and has applied everything that was committed before it started. If it rejects,
   * the peer stops, except after PINSET_DIVERGED: the peer then stays up, out of service.
   */
  readonly ready: Promise<void>
  /** Settles when the peer has stopped, which it also does when it is removed. Rejects with the error that stopped it. */
  readonly stopped: Promise<void>
  /** Stops the peer, and returns `stopped`. */
  stop(): Promise<void>
  /** Stops the peer without leaving its cluster, and makes `stopped` reject with `cause`. */
  fail(cause: unknown): void
  readonly context: PeerContext
}

type Platform = Pick<ConsensusContext, 'clock' | 'random' | 'logger'>

/** Runs the steps of docs/internals/architecture.md#startup. If one fails, everything that has started is stopped again. */
export async function startPeer<Session extends ConsensusSession>(
  options: PeerOptions,
  consensus: ConsensusFactory<Session>,
): Promise<Peer<Session>> {
  const { random = systemRandom, logger = silentLogger } = options
  const clock = clockOf(options)
  const signal = options.signal ?? new AbortController().signal
  const stops = new Stops()
  const release = await hold(options)
  let peer: Peer<Session>
  try {
    const { context, releases } = await contextOf(options, { clock, random, logger }, stops)
    const { opened, policy, provider, offered } = await open(options, context, consensus, { releases, stops, signal })
    const { ready, stopped, stop, fail } = new Lifecycle({
      self: context.self,
      clock,
      peer: opened,
      policy,
      provider,
      stops,
      release,
      leaveOnShutdown: context.settings.cluster.leaveOnShutdown,
      onRemoved: options.onRemoved,
      logger: logger.child('cluster'),
    })
    const { start: _, startTasks: __, ...parts } = opened
    peer = { ...parts, context: offered, ready, stopped, stop, fail }
  } catch (err) {
    await stops.run().catch((stopErr: unknown) => logger.error(errorText(stopErr)))
    release()
    throw err
  }
  if (options.waitUntilReady ?? true) await untilReady(peer, signal)
  return peer
}

/** Without `keepAlive`, the pauses and timeouts of the peer's background tasks must not keep the process alive either. */
function clockOf({ clock = systemClock, keepAlive = true }: PeerOptions): Clock {
  if (keepAlive) return clock
  return { now: () => clock.now(), monotonic: () => clock.monotonic(), schedule: (ms, run) => clock.schedule(ms, run) }
}

/** Locks the peer's directory and keeps the process alive. Returns a function that undoes both. */
async function hold({ folder, keepAlive = true }: PeerOptions): Promise<() => void> {
  const lock = folder === undefined ? undefined : await (await import('@cluster/runtime/lock')).lockFolder(folder)
  // The timers of an idle peer do not prevent Node from exiting.
  const alive = keepAlive ? setInterval(() => undefined, 2 ** 30) : undefined
  return () => {
    clearInterval(alive)
    lock?.release()
  }
}

async function contextOf(options: PeerOptions, platform: Platform, stops: Stops) {
  const bare = options.network ?? (await networkOf(options, platform))
  stops.add(() => bare.stop())
  const { settings, self = bare.self, connections = bare.connections } = options
  const { isConnected = (peer: PeerId) => bare.connections.isConnected(peer) } = options
  const clientOn = ({ client }: ClusterNetwork) => options.remote ?? createRemotePeers(client)
  const logger = platform.logger.child('cluster')
  const releases = new MemberReleases({ ...platform, logger, remote: clientOn(bare), self, isConnected, connections })
  stops.add(() => releases.stop())
  const workers = new Workers({ clock: platform.clock, logger })
  stops.add(() => workers.stop())
  const network = withoutOldPeers(bare, releases)
  const remote = withReleases(clientOn(network), releases)
  const context: ConsensusContext = {
    ...platform,
    self,
    network,
    remote,
    workers,
    handshake: (peer, message, call) => network.client.call(peer, 'Consensus.Standing', message, call),
    settings: { ...defaultSettings, ...settings, cluster: { ...defaultSettings.cluster, ...settings?.cluster } },
  }
  return { context, releases }
}

async function networkOf(
  { libp2p, folder, initPeerset = [] }: PeerOptions,
  { clock, random, logger }: Platform,
): Promise<ClusterNetwork> {
  if (libp2p === undefined) return standaloneNetwork(clock)
  const peerstore = folder === undefined ? undefined : join(folder, 'peerstore')
  const addresses = initPeerset.filter((entry) => entry.startsWith('/'))
  return libp2pNetwork({ libp2p, peerstore, addresses, clock, random, logger })
}

/** Starts listening, lets the provider decide how the peer enters its cluster, and opens the pinset. */
async function open<Session extends ConsensusSession>(
  options: PeerOptions,
  context: ConsensusContext,
  consensus: ConsensusFactory<Session>,
  { releases, stops, signal }: { releases: MemberReleases; stops: Stops; signal: AbortSignal },
) {
  const { self, network, settings, workers, clock, logger } = context
  const { listeners } = options
  const ipfs = ipfsPortOf(options.ipfs, clock)
  const webhooks = new WebhooksSlot()
  stops.add(() => webhooks.close())
  const provider = consensus(context)
  const { folder } = provider
  const repository = await checkRepository(options.ipfs, folder)
  if (folder) await releaseBallastToOpen(folder.path)
  // The RPC server must listen while the provider prepares, and answers STARTING until there is a peer.
  let serving: AssembledPeer | undefined
  const served = () => {
    if (serving === undefined) throw new ClusterError('STARTING', {})
    return serving
  }
  const isConnected = (peer: string) => network.connections.isConnected(peer)
  const subscribers: Subscribers = new Map()
  const credentials = credentialPolicyOf(options, { ...context, folder, hasNewData: await hasNewData(options, folder) })
  const whileStarting = () => (provider.supportsAccounts && serving === undefined ? credentials : undefined)
  const mayServeStrangers = () => serving?.internals.backupGuard.mayServeStrangers === true
  const server = network.serve({
    handlers: peerHandlers(() => served().local, {
      handshake: provider.handshake?.bind(provider),
      deliver: (from, topic, data) => subscribers.get(topic)?.(data, from),
      requireCredentials: () => whileStarting()?.requireOf(self),
      prepareAccountsUpgrade: (version) => whileStarting()?.prepareUpgradeOf(self, version),
      node: () => (ipfs.refusesStrangers() ? 'private' : mayServeStrangers() ? 'public' : 'new'),
      hasNewData: credentials.hasNewData,
    }),
    isTrusted: (peer) => served().session.peers.isTrusted(peer),
    beforeCall: (call) =>
      serving?.cluster.accounts.isEnabled && serving.session.peers.isTrusted(call.from)
        ? credentials.confirm(call)
        : undefined,
  })
  options.ipfs.serveStrangersIf?.(mayServeStrangers)
  // Register all protocols before the first connection is made. Go peers cache the protocol list from the first libp2p
  // identify response, so they would miss protocols registered later.
  const start = async (...components: readonly Startable[]) => {
    for (const component of components) {
      signal.throwIfAborted()
      if (component !== network) stops.add(() => component.stop())
      await component.start()
    }
  }
  await start(server, provider, network)
  // An operator cannot upgrade the followers of others.
  const members = network.knownPeers.filter((peer) => provider.isTrusted?.(peer) ?? true)
  await refuseOldCluster(folder, members, releases, { signal })
  if (folder) await migrate(folder, context)
  await start(options.ipfs, ...(listeners ? [listeners] : []))
  await provider.prepare({ signal })
  const pubsubOf = pubsubFactory(options, context, subscribers, releases)
  const disk = folder && new FolderDisk(folder.path, { workers, clock, logger: logger.child('diskinfo') })
  const { stateDisk = disk, freeBytes = ipfs.freeBytes } = options
  const ports = {
    version: 'library',
    pubsubOf,
    metricCodec,
    addresses: network.book,
    host: { addresses: () => network.addresses(), bandwidth: () => new Map() },
    isConnected,
    connections: network.connections,
    ...storesIn(folder, context),
    ...options,
    ...context,
    ipfs,
    stateDisk,
    healthFacts: (replication: Factors) => healthFactsOf(context, stateDisk, options, webhooks, replication),
    // IPFS often shares the state disk, where it would use up the space of the released ballast.
    freeBytes: async (call: AbortOptions) => (stateDisk?.shortage === undefined ? freeBytes(call) : 0n),
  }
  const early = { credentials, releases }
  const { peer: opened, policy } = await assemblePeer(ports, settings, (hooks) => provider.open(hooks), early)
  stops.add(() => opened.stop())
  network.guardReplication?.(replicationGuard(opened.session, releases, logger.child('cluster')))
  await recordRepository({ ipfs, ledger: ports.ledger, logger }, folder, repository)
  if (disk) stops.add(() => disk.stop())
  await disk?.start()
  signal.throwIfAborted()
  await opened.start()
  serving = { ...opened, local: webhooks.servedBy(opened.local) }
  // Components stop in reverse order, so these two stop before the peer that handles their calls.
  stops.add(() => server.stop())
  if (listeners) stops.add(() => listeners.stop())
  stops.add(() => webhooks.stop())
  signal.throwIfAborted()
  const facts = new PeerFacts({ ipfs: options.ipfs, freeBytes, stateFolder: folder?.path, clock })
  const offered = { ...context, version: ports.version, folder: options.folder, facts, webhooks }
  return { opened, policy, provider, offered }
}

type Stores = ReplicaStores & Pick<PeerPorts, 'files' | 'blockIndexFolder' | 'admissionFile'>

/** The stores that belong to one pinset. They are in the provider's directory, so that they are replaced with it. */
function storesIn(folder: DataFolder | undefined, deps: { clock: Clock; logger: Logger }): Stores {
  if (folder === undefined) return { ledger: new MemoryLedger() }
  const { path } = folder
  return {
    ...replicaStoresIn(folder, deps),
    files: jsonFilesIn(path),
    blockIndexFolder: join(path, 'block-index'),
    admissionFile: admissionFileBeside(path),
  }
}

function pubsubFactory(
  options: PeerOptions,
  { network, clock, logger }: ConsensusContext,
  subscribers: Subscribers,
  releases: MemberReleases,
): PeerPorts['pubsubOf'] {
  return (others, { findsPeersByMetrics }) => {
    const recipients = () => others().filter((peer) => network.connections.isConnected(peer))
    const pubsub =
      options.pubsub ??
      // If peers find each other by their metrics, there is nobody to send the first ones to.
      (findsPeersByMetrics ? gossipOf(options.libp2p) : undefined) ??
      new DirectPubSub({ subscribers, client: network.client, recipients, clock, logger })
    return withoutOldSenders(pubsub, releases)
  }
}

const hasNewData = async (options: PeerOptions, folder: DataFolder | undefined): Promise<boolean> =>
  options.hasNewData ?? (folder === undefined || (await folder.hasContent?.()) === false)

const healthFactsOf = async (
  { workers, clock }: ConsensusContext,
  disk: StateDisk | undefined,
  options: PeerOptions,
  webhooks: WebhooksSlot,
  replication: Factors,
) => ({
  stateShortage: disk?.shortage,
  failingWorkers: failingWorkers(workers, clock),
  ...(await options.healthFacts?.(replication)),
  ...(await webhooks.healthFacts()),
})

async function untilReady(peer: Peer, signal: AbortSignal): Promise<void> {
  try {
    await unlessAborted(peer.ready, signal)
  } catch (err) {
    peer.fail(err)
    // This rejects with the error that stopped the peer first.
    await peer.stopped
    throw err
  }
}
