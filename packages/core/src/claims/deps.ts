import type {
  AbortOptions,
  Clock,
  ConsensusSession,
  Logger,
  Monitor,
  PeerId,
  PeerSet,
  PinsetView,
  StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy, PartSettings, Reads, Writes } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { PublishDeps } from '@cluster/publishing'
import type { Capacity, History, Throttle, Undo } from '@cluster/replica'
import type { Holdings } from '../holdings/service.ts'
import type { Admissions, BackupGuard, PeerNames } from '../membership/peers/index.ts'
import type { Placement } from '../placement/index.ts'
import type { StatusService } from '../status/index.ts'
import type { StoredBackup } from './endings/copies.ts'

/** For pinning and unpinning. */
export interface WriteDeps extends Pick<PublishDeps, 'reader' | 'accessClock'> {
  readonly self: PeerId
  readonly settings: PartSettings
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly consensus: Reads & Writes & Pick<ConsensusSession, 'divergence' | 'accountLog' | 'status'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly placement: Pick<Placement, 'allocate' | 'asRequested' | 'holdersToKeep' | 'isUp' | 'reserve'>
  readonly history: History
  readonly capacity: Pick<Capacity, 'sizes' | 'assertStateRoom'>
  readonly removalThrottle: Pick<Throttle, 'admit'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'id' | 'needsSearchMarks' | 'resolve'>
  readonly clock: Clock
  readonly logger: Logger
}

/** For removing pins that have expired or were replaced. */
export interface ExpiryDeps extends WriteDeps {
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'voters' | 'isTrusted'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly status: Pick<StatusService, 'isReplicated'>
  /** For deadlines after which data is deleted: it does not immediately follow a forward jump of the system time. */
  readonly steadyClock: Pick<Clock, 'now'>
}

/** For backups, restores and undo. */
export type BulkDeps = WriteDeps & {
  readonly remote: Pick<RemotePeers, 'releaseOf'>
  readonly undo: Pick<Undo, 'complete' | 'formerPins'>
  readonly consensus: Reads & Writes & Pick<ConsensusSession, 'divergence' | 'stateAge' | 'status' | 'formerPins'>
  readonly holdings: Pick<Holdings, 'ask' | 'verdicts'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly backupGuard: Pick<BackupGuard, 'assertMaySave'>
  readonly admissions: Pick<Admissions, 'forBackup' | 'restore'>
  readonly pinsetBackups: () => Promise<readonly StoredBackup[]>
  /** Opens a point-in-time view of the whole pinset. The caller must close it. */
  readonly view: (options: AbortOptions) => Promise<PinsetView>
}
