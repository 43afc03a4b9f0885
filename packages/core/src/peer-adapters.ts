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

/** Everything that connects a peer to the outside world. Tests supply their own. */
export interface PeerAdapters {
  self: PeerId
  version: string
  clock: Clock
  random: Random
  logger: Logger
  raftStorage: RaftStorage
  raftTransport: RaftTransport
  /** Filters the messages from other peers that reach raft. By default all are admitted. */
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
  /** The cluster ID, if this peer knows it. */
  clusterId: () => string | undefined
  /** Without it, nothing is traced. */
  tracing?: Tracing | undefined
  /** Called on the leader with the latency of each write, in milliseconds until it was committed and applied. */
  onCommit?: ((ms: number) => void) | undefined
  /** Persists which peers are drained or in maintenance. Without it, that is lost on restart. */
  adminStates?: AdminStateStore
  /** @deprecated Use `adminStates`. */
  upkeep?: AdminStateStore
  /** Persists the last trusted time. Without it, a restarted peer trusts a clock that was set ahead. */
  trustedTime?: TrustedTimeStore
  quarantine?: QuarantineStore
  /** Caches the sizes of pins. Without it, they are lost on restart. */
  sizes?: SizeStore
  /** Records unpins and overwrites. Without it, they are lost on restart, which ends their grace periods. */
  history?: HistoryStores
  /** Without it, pins that the cluster created in IPFS before the current ledger existed are never removed. */
  adoption?: AdoptionStore
  /** Free bytes on the disk of the IPFS repository, if known. */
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
  /** Interval between checks of the connections between the IPFS nodes. 0 disables them. */
  connectSwarmsIntervalMs: number
}
