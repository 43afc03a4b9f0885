import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { type PeerSettings, RaftFolder } from '@cluster/core'
import { onDuplicateIdentity } from '@cluster/host'
import { hostConfigOf } from '@cluster/host/section'
import { errorText, type PeerId, type Tracing } from '@cluster/interface'
import { parsePeerstore } from '@cluster/peerstore'
import { Libp2pTransport } from '@cluster/raft'
import { systemRandom } from '@cluster/runtime'
import pjson from '../../package.json' with { type: 'json' }
import { serveMetrics } from '../metrics/endpoint.ts'
import type { PeerMetrics } from '../metrics/peer-metrics.ts'
import { Apis } from './apis.ts'
import { createIpfs, type Ipfs } from './ipfs.ts'
import { LastIndexes } from './last-index.ts'
import { LogStatuses } from './log-statuses.ts'
import { Network } from './network.ts'
import { createRpc, type Rpc } from './rpc.ts'
import type { RunPeerOptions } from './run-peer.ts'
import { peerSettings, peerstorePath, raftFolderPath } from './settings.ts'

export type OnStop = (stop: () => Promise<unknown>) => void

/**
 * The parts of a peer that are created before its raft log is opened, such as the network and the IPFS connector. They
 * can be stopped at any time.
 */
export interface Base {
  options: RunPeerOptions
  settings: PeerSettings
  folder: RaftFolder
  network: Network
  rpc: Rpc
  logStatuses: LogStatuses
  lastIndexes: LastIndexes
  /** The peers in the peerstore file. */
  knownPeers: readonly PeerId[]
  transport: Libp2pTransport
  ipfs: Ipfs
  apis: Apis
  /** Undefined if metrics are disabled. */
  metrics: PeerMetrics | undefined
  tracing: Tracing | undefined
  /** The id of the cluster, if it is known. */
  clusterId: string | undefined
  /** Resolves with the location of another process that has the same identity, if one is detected. */
  duplicateIdentity: Promise<string>
  /** The members according to the log. Empty until the log is open. */
  known: { members: readonly PeerId[] }
  signal: AbortSignal
}

/** Starts the network and IPFS, and creates the other components that do not need the log. */
export async function prepare(options: RunPeerOptions, signal: AbortSignal, onStop: OnStop): Promise<Base> {
  const { config, configFolder, identity, clock, logger } = options
  const network = await Network.create({
    identity,
    config: hostConfigOf(config.cluster),
    peerstore: peerstorePath(configFolder, config),
    permanent: config.cluster.peer_addresses,
    agentVersion: `ipfs-cluster-typescript/${pjson.version}`,
    clock,
    random: systemRandom,
    logger,
  })
  onStop(() => network.stop())
  // Read the peerstore file before mDNS adds peers from the local network to it.
  const knownPeers = await peersIn(peerstorePath(configFolder, config), identity.id)
  // Restrict the peerstore file to the peers that it already lists. If peers found through mDNS were written to it, the
  // next start would mistake them for members.
  await network.book.setMembers(knownPeers).catch((err: unknown) => logger.error(errorText(err)))
  const rpc = createRpc(network, {
    clock,
    logger,
    handleLogStatus: (from, theirs) => logStatuses.handleRequest(from, theirs),
  })
  onStop(() => rpc.stop())
  const transport = new Libp2pTransport({
    libp2p: network.host,
    openStream: (peer, protocol, call) => network.connections.openStream(peer, protocol, call),
    clock,
    logger: logger.child('raftlib'),
  })
  onStop(() => transport.stop())
  const lastIndexes = new LastIndexes(identity.id, transport)
  const logStatuses = new LogStatuses({ ...rpc, lastIndexOf: (peer) => lastIndexes.ask(peer) })
  const metrics = await metricsOf(options, onStop)
  const tracing = await tracingOf(options, onStop)
  const apis = new Apis({ config, configFolder, clock, logger, metrics, tracing })
  const duplicateIdentity = Promise.withResolvers<string>()
  const known: Base['known'] = { members: [] }
  const onDuplicateReport = (location: string, from: string) => {
    // Another peer reports that a second process is using this peer's identity. Such a report makes this peer exit, so
    // accept it only from a member. The exception is when this peer has no log and so knows no members: it then accepts
    // the report from any peer.
    if (known.members.length === 0 || known.members.includes(from)) duplicateIdentity.resolve(location)
  }
  // Register all protocols before the first connection is made. Go peers cache the protocol list from the first libp2p
  // identify response, so they would miss protocols registered later.
  await Promise.all([
    rpc.offer(),
    transport.offer(),
    apis.offerOn(network.host),
    onDuplicateIdentity(network.host, onDuplicateReport),
  ])
  signal.throwIfAborted()
  await network.start()
  logger.child('cluster').info(`IPFS Cluster v${pjson.version} listening on: ${network.addresses().join(' ')}`)
  const ipfs = await createIpfs(config, configFolder, { clock, logger: logger.child('ipfshttp') })
  onStop(() => ipfs.connector.stop())
  await ipfs.connector.start()
  signal.throwIfAborted()
  const folder = new RaftFolder(raftFolderPath(configFolder, config))
  const settings = peerSettings(config, options.leaveOnShutdown)
  return {
    options,
    settings,
    folder,
    network,
    rpc,
    logStatuses,
    lastIndexes,
    knownPeers,
    transport,
    ipfs,
    apis,
    metrics,
    tracing,
    clusterId: undefined,
    duplicateIdentity: duplicateIdentity.promise,
    known,
    signal,
  }
}

async function tracingOf({ config, identity, logger }: RunPeerOptions, onStop: OnStop): Promise<Tracing | undefined> {
  const { tracing } = config.observations
  if (!tracing.enable_tracing) return undefined
  // Load the OpenTelemetry libraries only if tracing is enabled.
  const { OtlpTracing } = await import('../tracing/otlp-tracing.ts')
  const otlp = new OtlpTracing(tracing, {
    peer: identity.id,
    peername: config.cluster.peername,
    version: pjson.version,
    logger: logger.child('cluster'),
  })
  onStop(() => otlp.stop())
  return otlp
}

async function metricsOf({ config, logger }: RunPeerOptions, onStop: OnStop): Promise<PeerMetrics | undefined> {
  const { enable_stats: isEnabled, prometheus_endpoint: address } = config.observations.metrics
  if (!isEnabled) return undefined
  // Load the Prometheus client only if metrics are enabled.
  const { PeerMetrics } = await import('../metrics/peer-metrics.ts')
  const metrics = new PeerMetrics()
  onStop(await serveMetrics(metrics, address, logger.child('cluster')))
  return metrics
}

async function peersIn(peerstore: string, self: PeerId): Promise<readonly PeerId[]> {
  // A missing peerstore file counts as empty, but a read error is thrown. If an unreadable file counted as empty too,
  // the peer would assume that it is alone and might bootstrap a new cluster.
  const text = existsSync(peerstore) ? await readFile(peerstore) : ''
  const peers = new Set(parsePeerstore(text).addresses.map(({ peer }) => peer))
  peers.delete(self)
  return [...peers]
}
