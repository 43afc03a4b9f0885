import type {
  CidText,
  Clock,
  ConsensusSession,
  Logger,
  Monitor,
  PeerId,
  PeerSet,
  Pin,
  PinTracker,
} from '@cluster/interface'
import type { Capacity } from '../../../capacity/capacity.ts'
import type { ConsensusPolicy } from '../../../common/consensus-policy.ts'
import type { RemotePeers } from '../../../common/rpc/remote-peers.ts'
import type { AdminStates, PeerNames } from '../../../membership/peers/index.ts'
import type { Placement } from '../../../replication/placement/index.ts'
import type { BlockReader, BlockSender } from '../../../storage/blocks/index.ts'
import type { PinService } from '../../pins/index.ts'

export interface AddDeps {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly consensus: Pick<ConsensusSession, 'divergence'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: Pick<AdminStates, 'has'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly peerNames: Pick<PeerNames, 'list' | 'nameOf' | 'nodeOf'>
  readonly isConnected: (peer: PeerId) => boolean
  readonly state: { get(cid: CidText): Promise<Pin | undefined> }
  readonly pins: Pick<PinService, 'pin' | 'withFactors' | 'beginSharded'>
  readonly placement: Pick<Placement, 'allocate' | 'replacements' | 'isUp' | 'reserve' | 'rooms'>
  readonly capacity: Pick<Capacity, 'sizes' | 'isFull' | 'assertStateRoom'>
  readonly sender: BlockSender
  readonly reader: Pick<BlockReader, 'open'>
  readonly tracker: Pick<PinTracker, 'status'>
  readonly remote: Pick<RemotePeers, 'isGo' | 'status'>
  readonly clock: Clock
  readonly logger: Logger
}
