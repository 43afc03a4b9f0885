import type { ConsensusSettings, RaftSessionDeps } from '@cluster/consensus-raft'
import type {
  Clock,
  Factors,
  IpfsConnector,
  Logger,
  PeerAddresses,
  PeerHealthFacts,
  PeerId,
  Random,
  Tracing,
} from '@cluster/interface'
import type { ClusterSettings, ConsensusPolicy } from '@cluster/peer-kit'
import type { IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { ReplicaStores, StateDisk, TrackerConfig } from '@cluster/replica'
import type { JsonFiles, Workers } from '@cluster/runtime'
import type { StoredBackup } from '../claims/index.ts'
import type { DiskConfig, PinQueueConfig, TagsConfig } from '../membership/monitor/informer/config.ts'
import type { DiskInformerDeps } from '../membership/monitor/informer/disk.ts'
import type { MetricCodec } from '../membership/monitor/monitor.ts'
import type { PubSub } from '../membership/monitor/pubsub.ts'
import type { AdminStateStore } from '../membership/peers/admin-states.ts'
import type { AdmissionFile } from '../membership/peers/admission-records.ts'
import type { HostInfo } from '../membership/peers/deps.ts'
import type { PeerConnections } from '../membership/peers/trusted-nodes.ts'

type RaftAdapters = Pick<
  RaftSessionDeps,
  'raftStorage' | 'raftTransport' | 'admits' | 'stateStores' | 'quarantine' | 'clusterId' | 'onCommit'
>

/** Everything that connects a peer to the outside world. Tests supply their own. */
export interface PeerAdapters extends ReplicaStores, RaftAdapters {
  self: PeerId
  version: string
  clock: Clock
  random: Random
  logger: Logger
  ipfs: IpfsConnector
  pubsub: PubSub
  metricCodec: MetricCodec
  remote: RemotePeers
  addresses: PeerAddresses
  host: HostInfo
  isConnected: (peer: PeerId) => boolean
  /** If this is omitted, the IPFS node of a follower, or a replaced one, is trusted only after its next ping. */
  connections?: PeerConnections
  /** The tracing backend. If it is omitted, nothing is traced. */
  tracing?: Tracing | undefined
  /**
   * Persists the small state: drains and maintenance, what the members that are down are called, run and held, the last
   * trusted time, and the progress of the scrub. If this is omitted, a restart forgets all that.
   */
  files?: JsonFiles
  /** Persists the drains and maintenance in place of `files`. */
  adminStates?: AdminStateStore
  /** Identifies the cluster secret without revealing it. Removals close only the secret that the removed peer knew. */
  secretId?: string
  /** Whether a peer counts as invited, even after an administrator has removed it. */
  isInvited?: (peer: PeerId) => Promise<boolean>
  /** Where to cache which pins a block belongs to, once a gateway has asked. If this is omitted, that is kept in memory. */
  blockIndexFolder?: string
  /**
   * Records durably that this peer must refuse anonymous requests, because its cluster has or is getting accounts. It is
   * called repeatedly, also before the pinset is open. Without it, a restarted peer knows only what its log says.
   */
  onCredentialsRequired?: () => Promise<void>
  /**
   * Called before the log gets account commands that need the data format `format`, and may be called again after a
   * restart, also with an earlier format. Once it resolves, releases that lack it must not be run on this peer's data.
   */
  onAccountsUpgrade?: (format: number) => Promise<void>
  /**
   * Whether no earlier release has written this peer's data. If that holds for all members, the first account brings the
   * latest data format, which otherwise waits for `accounts.finalizeUpgrade`. The default is true if the peer starts
   * without data.
   */
  hasNewData?: boolean
  /**
   * Lets `fileAt` and `dagAt` free each chunk of a download once the next is asked for. It is for a program whose only
   * readers are the servers of `@cluster/rest-api`.
   */
  freesChunks?: boolean
  /** Whether the peer refuses anonymous requests from its start, for example after `onCredentialsRequired`. */
  requiresCredentials?: boolean
  /** Free bytes on the disk that holds the blocks, if known. `createPeer` asks the connector by default. */
  freeBytes?: DiskInformerDeps['freeBytes']
  /** `createPeer` watches the disk of the data directory by default. */
  stateDisk?: StateDisk | undefined
  /**
   * Adds what only the program knows, such as its backups and certificates, to the facts that health conditions test.
   * `replication` is the default in force, which the cluster may have set.
   */
  healthFacts?: (replication: Factors) => Promise<Partial<PeerHealthFacts>>
  /** Lists the pinset backups that the program keeps of this peer. A restore revives nothing that has ended in them. */
  pinsetBackups?: () => Promise<readonly StoredBackup[]>
}

export interface PeerSettings extends ConsensusSettings {
  cluster: ClusterSettings
  tracker: TrackerConfig
  allocateBy: readonly string[]
  disk: DiskConfig | undefined
  tags: TagsConfig | undefined
  pinQueue: PinQueueConfig | undefined
  monitorCheckIntervalMs: number
  /** How often to check that the members' IPFS nodes are connected to each other. 0 disables the check. */
  connectSwarmsIntervalMs: number
}

/** The adapters that the use cases need. The consensus provider has its own. */
export type PeerPorts = Omit<PeerAdapters, keyof RaftAdapters | 'ipfs' | 'remote' | 'pubsub'> & {
  ipfs: IpfsPort & IpfsRemoval
  workers: Workers
  /** Where the records of admitted and removed peers are stored. The default is a file among `files`. */
  admissionFile?: AdmissionFile
  remote: RemotePeers
  /** Chooses how metrics travel, given the other members. */
  pubsubOf: (others: () => readonly PeerId[], policy: ConsensusPolicy) => PubSub
}
