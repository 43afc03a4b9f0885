import { join } from 'node:path'
import { quarantineFiles, RaftFolder } from '@cluster/consensus-raft'
import { ClusterError, type IpfsConnector, type PeerId } from '@cluster/interface'
import { levelStores, memoryStores } from '@cluster/pinset'
import { FileStorage, MemoryNetwork, MemoryStorage } from '@cluster/raft'
import { CLUSTER_RPC_PROTOCOL, metricCodec, RpcClient } from '@cluster/rpc'
import { silentLogger, systemClock, systemRandom } from '@cluster/runtime'
import type { Libp2p } from '@libp2p/interface'
import { LevelSizeStore } from '../capacity/level-size-store.ts'
import { levelHistoryStores } from '../history/stores.ts'
import { adminStateFile } from '../peers/admin-state-file.ts'
import { trustedTimeFile } from '../pins/expiry/trusted-time-file.ts'
import { peerMethods } from '../rpc/methods.ts'
import { createRemotePeers } from '../rpc/rpc-remote-peers.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import { LevelLedger } from '../tracker/level-ledger.ts'
import { MemoryLedger } from '../tracker/memory-ledger.ts'
import { type ComposedPeer, composePeer, type PeerAdapters, type PeerSettings } from './compose.ts'
import { defaultSettings } from './default-settings.ts'
import { libp2pAdapters } from './libp2p-adapters.ts'

/** The peer ID shared by all standalone peers. They have no network, so they cannot conflict. */
const STANDALONE_ID = '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m'

/** Only `ipfs` is required. Other adapters, such as `clock` or `logger`, can be overridden too. */
export interface PeerOptions extends Partial<Omit<PeerAdapters, 'ipfs'>> {
  /** The IPFS node that stores the content. It is started and stopped with the peer. */
  readonly ipfs: IpfsConnector
  /** The directory for the pinset. Without it, the pinset is kept in memory and lost when the peer stops. */
  readonly folder?: string
  /**
   * A started libp2p node, through which the members reach each other. The node must be able to find every member by
   * peer ID, so either dial the members yourself, or configure peer discovery or routing. Without this option, the peer
   * forms a single-peer cluster.
   */
  readonly libp2p?: Libp2p
  /**
   * The peers that bootstrap the cluster. The list must be the same on each of them, and defaults to just this peer.
   * With an empty list, the peer waits until a member calls `cluster.peerAdd` with its ID. Ignored if the peer already
   * has a log.
   */
  readonly initPeerset?: readonly PeerId[]
  /** @deprecated Use `initPeerset`. */
  readonly founders?: readonly PeerId[]
  readonly settings?: Partial<Omit<PeerSettings, 'cluster'>> & { readonly cluster?: Partial<ClusterSettings> }
}

/**
 * Starts a complete cluster peer, and resolves when it is ready: a member that is the leader or follows one. The peer
 * keeps the process alive until it is stopped.
 */
export async function createPeer(options: PeerOptions): Promise<ComposedPeer> {
  const { ipfs, folder, libp2p, founders, initPeerset = founders, settings, ...overrides } = options
  const { clock = systemClock, random = systemRandom, logger = silentLogger } = overrides
  const network = libp2p && libp2pAdapters(libp2p, { clock, logger })
  const adapters = network?.adapters ?? standaloneAdapters(clock)
  const self = overrides.self ?? adapters.self
  const stored = folder === undefined ? inMemory() : await inFolder(folder, { self, clock, logger })
  const voters = (initPeerset ?? [self]).map((id) => ({ id, suffrage: 'voter' as const }))
  // Keep the process alive with a timer that does nothing. The peer's other timers do not prevent Node from exiting.
  const alive = setInterval(() => undefined, 2 ** 30)
  const stops = [() => ipfs.stop()]
  const stopAll = async () => {
    try {
      for (const end of stops.reverse()) await end()
    } finally {
      clearInterval(alive)
    }
  }
  let stopping: Promise<void> | undefined
  const stop = () => {
    stopping ??= stopAll()
    return stopping
  }
  try {
    await ipfs.start()
    const peer = await composePeer(
      {
        version: 'library',
        pubsub: { publish: async () => {}, subscribe: () => {} },
        metricCodec: { encode: (metric) => metricCodec.encode(metric), decode: (data) => metricCodec.decode(data) },
        clusterId: () => undefined,
        ...adapters,
        ...stored,
        ...overrides,
        clock,
        random,
        logger,
        ipfs,
      },
      { ...defaultSettings, ...settings, cluster: { ...defaultSettings.cluster, ...settings?.cluster } },
      voters.length > 0 ? { servers: voters } : undefined,
    )
    stops.push(() => peer.stop())
    await peer.start()
    await network?.serve(peer)
    stops.push(async () => network?.stop())
    await peer.membership.whenReady()
    await peer.startTasks()
    return { ...peer, stop }
  } catch (err) {
    // Stop what has been started, and rethrow the original error. Errors during this cleanup are ignored, since they
    // are only consequences of the original error.
    await stop().catch(() => undefined)
    throw err
  }
}

const inMemory = () => ({ raftStorage: new MemoryStorage(), stateStores: memoryStores(), ledger: new MemoryLedger() })

async function inFolder(path: string, { self, clock, logger }: Pick<PeerAdapters, 'self' | 'clock' | 'logger'>) {
  const folder = new RaftFolder(join(path, 'raft'))
  await folder.create()
  return {
    raftStorage: new FileStorage({ folder: folder.path, nodeId: self, logger: logger.child('raft') }),
    stateStores: levelStores(folder.statePath),
    ledger: new LevelLedger(folder.ledgerPath, { clock, logger: logger.child('pintracker') }),
    history: levelHistoryStores(folder.historyPath),
    sizes: new LevelSizeStore(folder.sizesPath, { clock, logger: logger.child('diskinfo') }),
    trustedTime: trustedTimeFile(folder.path),
    adminStates: adminStateFile(folder.path),
    quarantine: quarantineFiles(folder.path),
  }
}

function standaloneAdapters(clock: PeerAdapters['clock']) {
  const openStream = (peer: PeerId) => Promise.reject(new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] }))
  const client = new RpcClient({ methods: peerMethods, protocol: CLUSTER_RPC_PROTOCOL, openStream, clock })
  return {
    self: STANDALONE_ID,
    raftTransport: new MemoryNetwork().transport(STANDALONE_ID),
    remote: createRemotePeers(client),
    addresses: { addressesOf: () => [], learn: async () => {}, forget: async () => {} },
    host: { addresses: () => [], bandwidth: () => new Map() },
    isConnected: () => false,
  }
}
