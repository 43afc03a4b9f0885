import type {
  Clock,
  IpfsConnector,
  Logger,
  PeerAddresses,
  PeerId,
  Random,
  Startable,
  Tracing,
} from '@cluster/interface'
import type { RaftStorage, RaftTransport, Request } from '@cluster/raft'
import type { AdoptionStore } from './adoption/store.ts'
import type { SizeStore } from './capacity/size-store.ts'
import type { AdminStateStore } from './cluster/admin-states.ts'
import type { ClusterSettings } from './cluster/config.ts'
import type { HostInfo } from './cluster/deps.ts'
import type { QuarantineStore } from './cluster/quarantine.ts'
import type { TrustedTimeStore } from './cluster/steady-clock.ts'
import type { ConsensusSettings } from './consensus/section.ts'
import type { HistoryStores } from './history/stores.ts'
import type { DiskConfig, PinQueueConfig, TagsConfig } from './informer/config.ts'
import type { DiskInformerDeps } from './informer/disk.ts'
import type { MetricCodec } from './monitor/monitor.ts'
import type { PubSub } from './monitor/pubsub.ts'
import type { RemotePeers } from './rpc/remote-peers.ts'
import type { StateStores } from './state/stores.ts'
import type { TrackerConfig } from './tracker/config.ts'
import type { PinLedger } from './tracker/ledger.ts'

/** Everything that connects a peer with the world outside. A test gives its own. */
export interface PeerAdapters {
  self: PeerId
  version: string
  clock: Clock
  random: Random
  logger: Logger
  raftStorage: RaftStorage
  raftTransport: RaftTransport
  /** Which messages of other peers raft gets; all of them by default. */
  admits?: (request: Request) => boolean
  stateStores: StateStores
  ledger: PinLedger & Startable
  ipfs: IpfsConnector
  pubsub: PubSub
  metricCodec: MetricCodec
  remote: RemotePeers
  addresses: PeerAddresses
  host: HostInfo
  isConnected: (peer: PeerId) => boolean
  /** The identity of the cluster, if this peer knows it. */
  clusterId: () => string | undefined
  /** Missing: nothing is traced. */
  tracing?: Tracing | undefined
  /** Called on the leader with the milliseconds that it took until a write was in the logs of a majority, and applied. */
  onCommit?: ((ms: number) => void) | undefined
  /** Where it is kept which peers are drained or in maintenance. Without it, a restart forgets that. */
  adminStates?: AdminStateStore
  /** @deprecated Use `adminStates`. */
  upkeep?: AdminStateStore
  /** Where the last trusted time is kept. Without it, a restart believes a clock that was set ahead. */
  trustedTime?: TrustedTimeStore
  quarantine?: QuarantineStore
  /** Where the sizes of pins are cached. Without it, a restart forgets them. */
  sizes?: SizeStore
  /** Where unpins and overwrites are recorded. Without it, a restart forgets them, and ends their grace periods. */
  history?: HistoryStores
  /** Without it, pins that the cluster has made in IPFS before this ledger began stay there. */
  adoption?: AdoptionStore
  /** Bytes free on the disk of the IPFS repository, where that is known. */
  freeBytes?: DiskInformerDeps['freeBytes']
}

export interface PeerSettings extends ConsensusSettings {
  cluster: ClusterSettings
  tracker: TrackerConfig
  allocateBy: readonly string[]
  disk: DiskConfig | undefined
  tags: TagsConfig | undefined
  pinQueue: PinQueueConfig | undefined
  monitorCheckIntervalMs: number
  /** Milliseconds between two checks of the connections of the IPFS nodes; 0 means never. */
  connectSwarmsIntervalMs: number
}
