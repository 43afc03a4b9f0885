import type { CidText, Clock, ConsensusSession, Logger, Monitor, PeerId, PeerSet, Pin } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { BlockReader, BlockSender, Capacity } from '@cluster/replica'
import type { PinService } from '../../claims/index.ts'
import type { Holdings } from '../../holdings/service.ts'
import type { AdminStates, PeerNames } from '../../membership/peers/index.ts'
import type { Placement } from '../../placement/index.ts'

export interface AddDeps {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly consensus: Pick<ConsensusSession, 'divergence'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: Pick<AdminStates, 'has'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly peerNames: Pick<PeerNames, 'list' | 'nameOf'>
  readonly isConnected: (peer: PeerId) => boolean
  readonly state: { get(cid: CidText): Promise<Pin | undefined> }
  readonly pins: Pick<PinService, 'pin' | 'withFactors' | 'beginSharded'>
  readonly placement: Pick<Placement, 'allocate' | 'replacements' | 'isUp' | 'reserve' | 'rooms'>
  readonly capacity: Pick<Capacity, 'sizes' | 'isFull' | 'assertStateRoom'>
  readonly sender: BlockSender
  readonly reader: Pick<BlockReader, 'open'>
  readonly holdings: Pick<Holdings, 'verdicts' | 'whenPinned'>
  readonly remote: Pick<RemotePeers, 'isGo'>
  readonly clock: Clock
  readonly logger: Logger
}
