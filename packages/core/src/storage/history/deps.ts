import type { Clock, ConsensusSession, Logger, PeerId, PeerSet } from '@cluster/interface'
import type { Capacity } from '../../capacity/capacity.ts'
import type { Reads } from '../../common/consensus.ts'
import type { ConsensusPolicy } from '../../common/consensus-policy.ts'
import type { IpfsPort } from '../../common/ipfs/index.ts'
import type { RemotePeers } from '../../common/rpc/remote-peers.ts'
import type { PeerNames } from '../../membership/peers/index.ts'
import type { Collections, ReplicaChecker } from '../blocks/index.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import type { History } from './history.ts'

export interface UndoDeps {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly history: History
  readonly consensus: Reads & Pick<ConsensusSession, 'accountLog' | 'divergence' | 'stateAge' | 'status'>
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'voters'>
  readonly remote: Pick<RemotePeers, 'hasContent' | 'history' | 'holdings' | 'purge' | 'releaseOf' | 'version'>
  readonly tracker: Pick<ControlledTracker, 'holding' | 'released'>
  readonly checker: Pick<ReplicaChecker, 'check'>
  readonly collections: Pick<Collections, 'protect'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly capacity: Pick<Capacity, 'sizes' | 'own'>
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly clock: Clock
  /** For deadlines after which data is deleted: it does not immediately follow a forward jump of the system time. */
  readonly steadyClock: Pick<Clock, 'now'>
  readonly logger: Logger
}
