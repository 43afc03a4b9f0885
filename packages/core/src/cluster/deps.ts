import type {
  AbortOptions,
  Allocator,
  Bandwidth,
  Clock,
  ConfigValue,
  Consensus,
  ConsensusSession,
  Informer,
  IpfsConnector,
  Logger,
  Monitor,
  MultiaddrText,
  PeerAddresses,
  PeerId,
  PeerStatus,
  PeerWork,
  PinsetView,
  PinTracker,
  Random,
  StateAge,
  StateReader,
  TrackerExplanation,
} from '@cluster/interface'
import type { ChangeFeed } from '@cluster/pinset'
import type { Capacity } from '../capacity/capacity.ts'
import type { BlockIntake } from '../content/adder/block-intake.ts'
import type { History } from '../history/history.ts'
import type { AdminStates } from '../peers/admin-states.ts'
import type { OwnIdentity } from '../peers/identity.ts'
import type { InFlight } from '../placement/allocator/in-flight.ts'
import type { ReplicaObserver } from '../replicas/observer.ts'
import type { FailureLog } from '../rpc/failure-log.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import type { Holding } from '../tracker/holders.ts'
import type { ReleasedPins } from '../tracker/released-pins.ts'

/** What the cluster logic needs from the libp2p host. */
export interface HostInfo {
  /** This peer's addresses, each ending in `/p2p/ID`. */
  addresses(): readonly MultiaddrText[]
  bandwidth(): ReadonlyMap<string, Bandwidth>
  /** The URLs of this peer's dashboard. Absent if the program has no dashboard. */
  dashboards?(): readonly string[]
  /** This peer's most recent log lines, limited to those that may be shared with other peers. */
  log?(): readonly string[]
  /** The settings of this peer, without secrets. */
  config?(): readonly ConfigValue[]
}

export interface ControlledTracker extends PinTracker {
  work(): Promise<PeerWork>
  explain(cid: string): Promise<TrackerExplanation>
  repair(cid: string): Promise<void>
  holding(cid: string, options: AbortOptions): Promise<Holding>
  pause(options: { untilIdle: boolean } & AbortOptions): Promise<() => void>
  pinLocalContent(options: AbortOptions): Promise<void>
  released: ReleasedPins
}

/** The dependencies of the cluster logic, assembled by `compose` or by a test. */
export interface ClusterDeps {
  self: PeerId
  version: string
  settings: ClusterSettings
  identity: OwnIdentity
  state: StateReader
  changes: Pick<ChangeFeed, 'read'>
  /** Opens a point-in-time view of the whole pinset. The caller must close it. */
  view: (options: AbortOptions) => Promise<PinsetView>
  history: History
  consensus: Consensus
  tracker: ControlledTracker
  ipfs: IpfsConnector
  intake: BlockIntake
  monitor: Monitor
  allocator: Allocator
  inFlight: InFlight
  capacity: Capacity
  /** For each peer, the last time that it was asked to publish its metrics and did not, in monotonic milliseconds. */
  metricsTimedOutAt: Map<PeerId, number>
  informers: readonly Informer[]
  remote: RemotePeers
  addresses: PeerAddresses
  host: HostInfo
  session: Pick<ConsensusSession, 'alerts'>
  peerStatus: () => PeerStatus
  /**
   * Returns the details if this peer is out of service because its pinset differs from the majority's, and undefined
   * otherwise.
   */
  divergence: () => PeerStatus['diverged']
  stateAge: () => StateAge
  clock: Clock
  /**
   * The clock for deadlines after which data is deleted. Unlike `clock`, it does not immediately follow a forward jump
   * of the system time.
   */
  steadyClock: Pick<Clock, 'now'>
  random: Random
  logger: Logger
  failureLog: FailureLog
  adminStates: AdminStates
  replicas: ReplicaObserver
}
