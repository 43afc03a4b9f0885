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

/** Everything that runs before the log is opened. It can be stopped at any time. */
export interface Base {
  options: RunPeerOptions
  settings: PeerSettings
  folder: RaftFolder
  network: Network
  rpc: Rpc
  standings: LogStatuses
  lastIndexes: LastIndexes
  /** The peers in the peerstore file. */
  companions: readonly PeerId[]
  transport: Libp2pTransport
  ipfs: Ipfs
  apis: Apis
  /** Undefined if metrics are switched off. */
  metrics: PeerMetrics | undefined
  tracing: Tracing | undefined
  /** The id of the cluster, if it is known. */
  clusterId: string | undefined
  /** Resolves if another process with the same identity is found. The value says where it runs. */
  twin: Promise<string>
  /** The members according to the log. Empty until the log is open. */
  known: { members: readonly PeerId[] }
  signal: AbortSignal
}

/** Starts the network and IPFS, and makes the other parts that need no log. */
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
  // This must be read before peers from the local network are added.
  const companions = await companionsIn(peerstorePath(configFolder, config), identity.id)
  // Peers from the local network must not get into the file: the next start would take them for members.
  await network.book.setMembers(companions).catch((err: unknown) => logger.error(errorText(err)))
  const rpc = createRpc(network, { clock, logger, handleLogStatus: (from, theirs) => standings.tell(from, theirs) })
  onStop(() => rpc.stop())
  const transport = new Libp2pTransport({
    libp2p: network.host,
    openStream: (peer, protocol, call) => network.connections.openStream(peer, protocol, call),
    clock,
    logger: logger.child('raftlib'),
  })
  onStop(() => transport.stop())
  const lastIndexes = new LastIndexes(identity.id, transport)
  const standings = new LogStatuses({ ...rpc, lastIndexOf: (peer) => lastIndexes.ask(peer) })
  const metrics = await metricsOf(options, onStop)
  const tracing = await tracingOf(options, onStop)
  const apis = new Apis({ config, configFolder, clock, logger, metrics, tracing })
  const twin = Promise.withResolvers<string>()
  const known: Base['known'] = { members: [] }
  const hearOfTwin = (place: string, from: string) => {
    // Only a member may tell this peer to end. A peer without a log knows no members, and accepts the report from any
    // peer.
    if (known.members.length === 0 || known.members.includes(from)) twin.resolve(place)
  }
  // Register all protocols before the first connection: Go remembers what the first identify says.
  await Promise.all([
    rpc.offer(),
    transport.offer(),
    apis.offerOn(network.host),
    onDuplicateIdentity(network.host, hearOfTwin),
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
    standings,
    lastIndexes,
    companions,
    transport,
    ipfs,
    apis,
    metrics,
    tracing,
    clusterId: undefined,
    twin: twin.promise,
    known,
    signal,
  }
}

async function tracingOf({ config, identity, logger }: RunPeerOptions, onStop: OnStop): Promise<Tracing | undefined> {
  const { tracing } = config.observations
  if (!tracing.enable_tracing) return undefined
  // The libraries of OpenTelemetry are only loaded if tracing is on.
  const { OtlpTracing } = await import('../tracing/otlp-tracing.ts')
  const sent = new OtlpTracing(tracing, {
    peer: identity.id,
    peername: config.cluster.peername,
    version: pjson.version,
    logger: logger.child('cluster'),
  })
  onStop(() => sent.stop())
  return sent
}

async function metricsOf({ config, logger }: RunPeerOptions, onStop: OnStop): Promise<PeerMetrics | undefined> {
  const { enable_stats: isOn, prometheus_endpoint: address } = config.observations.metrics
  if (!isOn) return undefined
  // The library is only loaded if metrics are switched on.
  const { PeerMetrics } = await import('../metrics/peer-metrics.ts')
  const metrics = new PeerMetrics()
  onStop(await serveMetrics(metrics, address, logger.child('cluster')))
  return metrics
}

async function companionsIn(peerstore: string, self: PeerId): Promise<readonly PeerId[]> {
  // Errors other than a missing file are thrown. With an empty list, the peer would think that it is alone, and might
  // found a cluster.
  const text = existsSync(peerstore) ? await readFile(peerstore) : ''
  const peers = new Set(parsePeerstore(text).addresses.map(({ peer }) => peer))
  peers.delete(self)
  return [...peers]
}
