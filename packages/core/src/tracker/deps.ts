import type {
  AbortOptions,
  BlockPutOptions,
  CidText,
  Clock,
  IpfsConnector,
  Logger,
  PeerId,
  Pin,
  ReplicaSource,
  StateReader,
} from '@cluster/interface'
import type { TrackerConfig } from './config.ts'
import type { Sources } from './holders.ts'
import type { PinLedger } from './ledger.ts'
import type { Identity } from './listing.ts'

export interface TrackerDeps {
  self: PeerId
  /** This peer's names and addresses, which are included in every status. */
  identity: () => Identity
  state: StateReader
  ipfs: IpfsConnector
  ledger: PinLedger
  clock: Clock
  logger: Logger
  config: TrackerConfig
  /**
   * Counts the other peers that hold a pin moved away from this peer. This peer unpins it only once there are enough.
   */
  handover: (pin: Pin, options: AbortOptions) => Promise<{ held: number; needed: number }>
  /** Whether a CID that has left the pinset stays pinned in IPFS for its grace period. */
  isHeld?: (cid: CidText) => boolean
  /** The former pin of such a CID, if it is known. */
  heldPin?: (cid: CidText) => Pin | undefined
  /** Without it, all content that is not local is searched for in the network. */
  sources?: Sources
  /** Fetches blocks of a pin from other peers. */
  copiesOf: (pin: Pin) => ReplicaSource
  /** Called with the temporary nodes that protect blocks in IPFS until their real pin exists. */
  onHold: NonNullable<BlockPutOptions['onHold']>
  /** Called when the tracker has no more operations pending for a CID. */
  onDone?: (cid: CidText) => void
  /** Called when IPFS is reachable again after an outage. */
  onIpfsBack: () => void
}
