/** The tracker's ports. It reaches other components only through these, and reports to them by events. */

import type {
  AbortOptions,
  CidText,
  Clock,
  ClusterError,
  Logger,
  MultiaddrText,
  PeerId,
  Pin,
  ReadAhead,
  ReplicaSource,
  StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { GuardedIpfs } from '@cluster/peer-kit/ipfs'
import type { Holding } from '@cluster/peer-kit/rpc'
import type { TrackerConfig } from './config.ts'
import type { Ledger } from './ledger.ts'
import type { Outcome } from './run.ts'
import type { Refusal } from './search-text.ts'

interface Identity {
  readonly peername: string
  readonly ipfsId: PeerId | undefined
  readonly ipfsAddresses: readonly MultiaddrText[]
}

export interface TrackerDeps {
  readonly self: PeerId
  readonly identity: { readonly current: Identity }
  readonly state: StateReader
  /** Without the methods that remove content: see `Retention`. */
  readonly ipfs: GuardedIpfs
  readonly ledger: Ledger
  readonly retention: Retention
  readonly grace: GracePeriods
  /** The CIDs that were removed on purpose. Resolves to undefined if other peers vouch for the pinset. */
  readonly removedCids?: () => Promise<{ has(cid: CidText): boolean } | undefined>
  readonly needs: PinNeeds
  readonly sources: Sources
  /** Says why IPFS must not search the network for a pin. Without it, no search is allowed. */
  readonly searchRefusal?: (cid: CidText) => Promise<Refusal | undefined>
  /** Says why IPFS must not get a pin's blocks from any other node. */
  readonly fetchRefusal?: (cid: CidText) => Promise<ClusterError | undefined>
  readonly policy: Pick<ConsensusPolicy, 'sync' | 'startsUnsynced'>
  readonly clock: Clock
  readonly logger: Logger
  readonly config: TrackerConfig
}

/** Decides whether an IPFS pin may be removed, and removes it. See `core/src/holds/unpin.ts`. */
export interface Retention {
  /** Whether `unpin` would certainly keep the IPFS pin, given the CID's entry in the pinset. */
  isNeeded(cid: CidText, pin: Pin | undefined): boolean
  /** Whether the blocks below the root stay pinned for now, although the CID's pin is direct. */
  keepsWhole(cid: CidText): boolean
  /** Removes the IPFS pin unless it is retained. `onUnpin` is called before the request. Throws COPIES_PENDING. */
  unpin(cid: CidText, options: UnpinOptions): Promise<Outcome>
  /** Removes a recursive IPFS pin to make way for a direct one. Returns false if it stays. Throws PINNED_BY_USER. */
  dropRecursive(cid: CidText, signal: AbortSignal): Promise<boolean>
}

export interface UnpinOptions {
  readonly signal: AbortSignal
  /** Keeps the ledger entry, because IPFS may still complete an earlier pin request. */
  readonly mayReappear: boolean
  readonly onUnpin: () => void
}

/** The periods for which removed pins stay in IPFS, so that the removal can be undone. */
export interface GracePeriods {
  /** True for every CID while this peer lacks history entries, which could start a period for any. */
  isInGracePeriod(cid: CidText): boolean
  /** The pin that a CID in its grace period had, if that is known. */
  formerPin(cid: CidText): Pin | undefined
  /** The index of the latest removal that has started a CID's grace period, if that is known. */
  graceIndex(cid: CidText): number | undefined
  endGrace(cid: CidText): void
}

/** What a pin needs beyond its options, if it stands for several requests. */
export interface PinNeeds {
  /** The accounts in whose turn the pin may run. */
  accountsOf(pin: Pin): readonly string[]
  /** Whether the root of a recursive pin must be pinned even if the rest of the DAG is unavailable. */
  needsRoot(pin: Pin): boolean
  /** What other peers must hold before a peer that has pinned only the root of `pin` drops that. */
  rootHandover(pin: Pin): 'pin' | 'root' | 'nothing'
}

/** The other members, as sources of content. */
export interface Sources {
  /** The members in the order in which to ask them. */
  members(): readonly PeerId[]
  /** Asks `peer` how much of each CID's DAG it has. An answer is undefined if it cannot tell. Throws if the call fails. */
  holdings(peer: PeerId, cids: readonly CidText[], options: AbortOptions): Promise<readonly (Holding | undefined)[]>
  /** Makes IPFS request blocks from the node of `peer`. Resolves to false if it already does. Never rejects. */
  connect(peer: PeerId, options?: AbortOptions): Promise<boolean>
  /** Asks `peer` for the sizes that it knows of whole DAGs. */
  sizes(peer: PeerId, cids: readonly CidText[], options: AbortOptions): Promise<readonly (number | undefined)[]>
  /** Returns a source from which to refetch a pin's lost blocks. */
  copiesOf(pin: Pin): ReplicaSource
  /** Returns a source from which IPFS may pull the blocks of pins. `holders` are asked first, and waited for. */
  forPinning(
    pin: Pin | undefined,
    holders: () => readonly PeerId[],
    options: { signal: AbortSignal },
  ): ReadAhead & Disposable
  /** Has IPFS fetch several DAGs as one. They are protected until the result is disposed of. Undefined if that fails. */
  fetchDags(
    roots: readonly CidText[],
    options: { members: ReadAhead; bytesMax: number } & AbortOptions,
  ): Promise<Disposable | undefined>
}

export interface TrackerEvents {
  /** IPFS is reachable again after an outage. */
  ipfsBack: []
  /** A pin has lost blocks. This is not emitted again until it has been repaired. */
  damage: [cid: CidText]
  /** An attempt to repair a pin has replaced some blocks, and others are still bad. */
  repair: [cid: CidText, blocks: { repaired: number; bad: number }]
}
