import type { Clock, ConsensusSession, Logger, PeerId, PeerSet } from '@cluster/interface'
import type { ConsensusPolicy, Reads } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { Capacity } from '../capacity/capacity.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import type { History } from './history.ts'

export interface UndoDeps {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly history: History
  readonly consensus: Reads & Pick<ConsensusSession, 'accountLog' | 'divergence' | 'stateAge' | 'status'>
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'voters'>
  readonly remote: Pick<RemotePeers, 'history' | 'purge' | 'releaseOf' | 'version'>
  readonly tracker: Pick<ControlledTracker, 'released'>
  readonly capacity: Pick<Capacity, 'sizes' | 'own'>
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly clock: Clock
  /** For deadlines after which data is deleted: it does not immediately follow a forward jump of the system time. */
  readonly steadyClock: Pick<Clock, 'now'>
  readonly logger: Logger
}
