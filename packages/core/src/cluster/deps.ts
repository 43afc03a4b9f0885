import type {
  AbortOptions,
  Allocator,
  Bandwidth,
  Clock,
  ConfigValue,
  Consensus,
  Informer,
  IpfsConnector,
  Logger,
  Monitor,
  MultiaddrText,
  PeerAddresses,
  PeerId,
  PeerStatus,
  PeerWork,
  PinTracker,
  Random,
  StateAge,
  StateReader,
  TrackerExplanation,
} from '@cluster/interface'
import type { BlockIntake } from '../adder/block-intake.ts'
import type { InFlight } from '../allocator/in-flight.ts'
import type { Capacity } from '../capacity/capacity.ts'
import type { History } from '../history/history.ts'
import type { ReplicaObserver } from '../replicas/observer.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ChangeFeed } from '../state/change-feed.ts'
import type { PinsetView } from '../state/pinset-view.ts'
import type { Holding } from '../tracker/holders.ts'
import type { ReleasedPins } from '../tracker/released-pins.ts'
import type { AdminStates } from './admin-states.ts'
import type { ClusterSettings } from './config.ts'
import type { OwnIdentity } from './identity.ts'
import type { PinsetComparison } from './pinset-comparison.ts'
import type { Troubles } from './troubles.ts'

/** What the use cases need of the libp2p host. */
export interface HostInfo {
  /** Own addresses, each with `/p2p/ID`. */
  addresses(): readonly MultiaddrText[]
  bandwidth(): ReadonlyMap<string, Bandwidth>
  /** The URLs of the dashboard of this peer. Missing if the program has no dashboard. */
  dashboards?(): readonly string[]
  /** The latest lines of its log, as far as others may see them. */
  log?(): readonly string[]
  /** The settings of this peer, without secrets. */
  config?(): readonly ConfigValue[]
}

export interface ControlledTracker extends PinTracker {
  work(): Promise<PeerWork>
  explain(cid: string): Promise<TrackerExplanation>
  mend(cid: string): Promise<void>
  holding(cid: string, options: AbortOptions): Promise<Holding>
  pause(options: { untilIdle: boolean } & AbortOptions): Promise<() => void>
  pinWhatIsHere(options: AbortOptions): Promise<void>
  released: ReleasedPins
}

/** Everything that the use cases work with. `compose` puts it together, or a test. */
export interface ClusterDeps {
  self: PeerId
  version: string
  settings: ClusterSettings
  identity: OwnIdentity
  state: StateReader
  changes: Pick<ChangeFeed, 'read'>
  /** The whole pinset at one log entry. To be closed by the caller. */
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
  /** When peers were last asked for metrics and gave none. Monotonic milliseconds. */
  askedInVain: Map<PeerId, number>
  informers: readonly Informer[]
  remote: RemotePeers
  addresses: PeerAddresses
  host: HostInfo
  comparison: PinsetComparison
  peerStatus: () => PeerStatus
  /** Set while this peer is out of service because its pinset differs from the majority's. */
  divergence: () => PeerStatus['diverged']
  stateAge: () => StateAge
  clock: Clock
  /** For deadlines that cost data: it does not follow a clock that was set ahead at once. */
  steadyClock: Pick<Clock, 'now'>
  random: Random
  logger: Logger
  troubles: Troubles
  adminStates: AdminStates
  replicas: ReplicaObserver
}
