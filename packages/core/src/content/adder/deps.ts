import type {
  CidText,
  Clock,
  ConsensusSession,
  IpfsConnector,
  Logger,
  Monitor,
  PeerId,
  PeerSet,
  Pin,
} from '@cluster/interface'
import type { BlockReader, BlockStore } from '../../blocks/index.ts'
import type { Capacity } from '../../capacity/capacity.ts'
import type { ConsensusPolicy } from '../../common/consensus-policy.ts'
import type { AdminStates } from '../../peers/index.ts'
import type { PinService } from '../../pins/index.ts'
import type { Placement } from '../../placement/index.ts'
import type { FailureLog } from '../../rpc/failure-log.ts'
import type { RemotePeers } from '../../rpc/remote-peers.ts'

export interface AddDeps {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly consensus: Pick<ConsensusSession, 'divergence'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: Pick<AdminStates, 'has'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly state: { get(cid: CidText): Promise<Pin | undefined> }
  readonly pins: Pick<PinService, 'pin' | 'withFactors' | 'beginSharded'>
  readonly placement: Pick<Placement, 'allocate' | 'reserve'>
  readonly capacity: Pick<Capacity, 'sizes' | 'isFull' | 'assertStateRoom'>
  readonly store: BlockStore
  readonly reader: Pick<BlockReader, 'open'>
  readonly ipfs: Pick<IpfsConnector, 'blockGet'>
  readonly remote: Pick<
    RemotePeers,
    | 'version'
    | 'isGo'
    | 'status'
    | 'blockStream'
    | 'missingBlocks'
    | 'beginUpload'
    | 'storeBatch'
    | 'completeDags'
    | 'endUpload'
  >
  readonly failureLog: FailureLog
  readonly clock: Clock
  readonly logger: Logger
}
