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

/** What the tracker works with. */
export interface TrackerDeps {
  self: PeerId
  /** The names and addresses of this peer. They are part of every status. */
  identity: () => Identity
  state: StateReader
  ipfs: IpfsConnector
  ledger: PinLedger
  clock: Clock
  logger: Logger
  config: TrackerConfig
  /** How many other peers hold a pin that was taken from this peer. This peer drops it only when there are enough. */
  handover: (pin: Pin, options: AbortOptions) => Promise<{ held: number; needed: number }>
  /** Whether a CID that has left the pinset stays pinned in IPFS for its grace period. */
  isHeld?: (cid: CidText) => boolean
  /** The former pin of such a CID, if it is known. */
  heldPin?: (cid: CidText) => Pin | undefined
  /** Without it, all content that is not here is searched for. */
  sources?: Sources
  /** Gets blocks of a pin from other peers. */
  copiesOf: (pin: Pin) => ReplicaSource
  /** Called with nodes that hold blocks in IPFS until their real pin is made. */
  onHold: NonNullable<BlockPutOptions['onHold']>
  /** Called when nothing is left to do in IPFS about a CID. */
  onDone?: (cid: CidText) => void
  /** Called when IPFS answers again after it was away. */
  onIpfsBack: () => void
}
