import type {
  AbortOptions,
  Allocator,
  Clock,
  ConsensusSession,
  Logger,
  Monitor,
  PeerAddresses,
  PeerId,
  PeerSet,
  StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy, PartSettings, Reads, Writes } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { FailureLog, RemotePeers } from '@cluster/peer-kit/rpc'
import type { ChangeFeed } from '@cluster/pinset'
import type { Capacity, ControlledTracker, History, PinNeeds } from '@cluster/replica'
import type { Workers } from '@cluster/runtime'
import type { Holdings } from '../holdings/service.ts'
import type { UpDeps } from '../holdings/up.ts'
import type { AdminStates, Admissions, Connectivity, HostInfo, PeerService } from '../membership/peers/index.ts'
import type { InFlight } from './allocator/in-flight.ts'
import type { Versions } from './versions.ts'

/** For choosing the peers of a pin. */
export interface AllocationDeps extends UpDeps {
  readonly self: PeerId
  readonly settings: PartSettings
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'isTrusted'>
  readonly adminStates: AdminStates
  readonly connectivity: Connectivity
  readonly allocator: Allocator
  readonly inFlight: InFlight
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf' | 'onMetric'> & { absent(): readonly PeerId[] }
  readonly capacity: Capacity
  readonly holdings: Pick<Holdings, 'reports'>
  readonly remote: Pick<RemotePeers, 'id'>
  readonly clock: Clock
  readonly logger: Logger
  /** For each peer, the last time that it was asked to publish its metrics and did not, in monotonic milliseconds. */
  readonly metricsTimedOutAt: Map<PeerId, number>
  /** For each named peer that a pin has waited for in vain, the expiry times of the metrics that it lacked. */
  readonly awaitedOutages: Map<PeerId, string>
  readonly isConnected: (peer: PeerId) => boolean
}

/** For planning and writing new allocations of stored pins. */
export interface MoveDeps extends AllocationDeps {
  readonly state: StateReader
  readonly policy: ConsensusPolicy
  readonly consensus: Reads & Writes
  readonly holdings: Holdings
  readonly needs: PinNeeds
  readonly versions: Versions
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'pinLsCid' | 'repoStat'>
  readonly remote: Pick<RemotePeers, 'id' | 'repoStat'>
}

/** For removing peers, too. */
export interface PlacementDeps extends MoveDeps {
  readonly consensus: Reads & Writes & Pick<ConsensusSession, 'divergence' | 'accountLog'>
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'voters' | 'isTrusted' | 'remove' | 'removalRefusal'>
  readonly peers: Pick<PeerService, 'indirectLinks'>
  readonly admissions: Pick<
    Admissions,
    'recordRemoval' | 'cancelRemoval' | 'recordOwnLeave' | 'hasProtectedData' | 'findLaxMembers' | 'isLockedOut'
  >
  readonly host: Pick<HostInfo, 'config'>
  readonly addresses: Pick<PeerAddresses, 'forget'>
  readonly remote: MoveDeps['remote'] & Pick<RemotePeers, 'sealBatch'>
  readonly tracker: Pick<ControlledTracker, 'pause'>
  readonly history: Pick<History, 'gracePeriods' | 'flush' | 'gap'>
  readonly changes: Pick<ChangeFeed, 'read'>
  readonly failureLog: FailureLog
  readonly workers: Workers
  /** Waits until the uploads that this peer has accepted are in the pinset. Returns false if some still are not. */
  readonly uploadsFinished: (options: AbortOptions) => Promise<boolean>
}
