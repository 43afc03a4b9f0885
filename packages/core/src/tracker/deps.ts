import type {
  AbortOptions,
  BlockPutOptions,
  CidText,
  Clock,
  IpfsConnector,
  Logger,
  MultiaddrText,
  PeerId,
  Pin,
  PinsetSync,
  ReplicaSource,
  StateReader,
} from '@cluster/interface'
import type { TrackerConfig } from './config.ts'
import type { Sources } from './holders.ts'
import type { PinLedger } from './ledger.ts'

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
   * For a pin that was reallocated away from this peer, counts how many other peers hold it and how many are needed.
   * This peer unpins its own replica only once enough other peers hold the pin.
   */
  handover: (pin: Pin, options: { isRootOnly?: boolean } & AbortOptions) => Promise<{ held: number; needed: number }>
  /** Set if the consensus provider has no leader. Nothing is unpinned on the basis of a pinset that is not synced. */
  sync?: Pick<PinsetSync, 'isSynced' | 'isFirstSync' | 'whenSynced'> | undefined
  /** Waits a limited time for `sync`. Throws NOT_SYNCED. */
  catchUp?: (options: AbortOptions) => Promise<void>
  /** Whether a recursive pin also stands for a direct one, which is then made first. */
  needsRoot?: (pin: Pin) => boolean
  /** Whether a CID was removed from the pinset, but has to stay pinned in IPFS until its grace period ends. */
  isHeld?: (cid: CidText) => boolean
  /** For a CID that was removed from the pinset and is still in its grace period: the pin that it had, if known. */
  heldPin?: (cid: CidText) => Pin | undefined
  /**
   * Asks the other members which content they hold. If omitted, IPFS searches the network for all content that is not
   * local.
   */
  sources?: Sources
  /** Returns a source from which to refetch a pin's lost blocks from other peers. */
  copiesOf: (pin: Pin) => ReplicaSource
  /**
   * Called when the connector creates temporary pins, which protect blocks from garbage collection until the final pin
   * exists.
   */
  onHold: NonNullable<BlockPutOptions['onHold']>
  /** Called when the tracker has no more operations pending for a CID. */
  onDone?: (cid: CidText) => void
  /** Called when IPFS is reachable again after an outage. */
  onIpfsBack: () => void
  /** Called when a pin turns out to have lost blocks, but not again until it has been repaired. */
  onDamage?: (cid: CidText) => void
  /** Called after each attempt to repair a pin, with the blocks that were replaced and those that are still bad. */
  onRepair?: (cid: CidText, blocks: { repaired: number; bad: number }) => void
}

export interface Identity {
  peername: string
  ipfsId: PeerId | undefined
  ipfsAddresses: readonly MultiaddrText[]
}
