import type { ClusterError } from './errors.ts'
import type { Alert } from './peer.ts'
import type { PeerStatus, PinsetDivergence, StateAge } from './peer-status.ts'
import type { CidText, PeerId, Pin } from './pin.ts'
import type { Pinset, PinsetPoint, StateJournal } from './pinset.ts'
import type { DecidePin, WriteOptions } from './ports.ts'
import type { AccountLog } from './rows.ts'
import type { AbortOptions } from './runtime.ts'

/**
 * How a peer agrees with others on the pinset. A provider serves one run of a peer, which calls `start`, `prepare`,
 * `open` and `stop` in that order. `stop` is called even if an earlier step has failed.
 */
export interface ConsensusProvider<Session extends ConsensusSession = ConsensusSession> {
  /** Where the peer stores everything that belongs to this pinset. If it is undefined, all of that stays in memory. */
  readonly folder: DataFolder | undefined
  /** Registers the provider's protocols. The network is not listening yet. */
  start(): Promise<void>
  /** Answers the provider of another peer, at any time after `start`. Throws STARTING if there is no answer yet. */
  handshake?(from: PeerId, message: string): string
  /** For a provider that knows this before it has a session. */
  isTrusted?(peer: PeerId): boolean
  /** Whether its sessions have an `accountLog`. */
  readonly supportsAccounts?: boolean
  /** Decides how this peer enters its cluster. This may wait for other peers, and may replace `folder` by an empty one. */
  prepare(options: { readonly signal: AbortSignal }): Promise<void>
  open(hooks: SessionHooks): Promise<Session>
  stop(): Promise<void>
  /** Called last, if this peer has left or was removed: sets its data aside, unless it has been added back. */
  retire?(options: { readonly hasLeft: boolean }): Promise<void>
}

/** A directory with one pinset, and the stores that are only valid together with that pinset. */
export interface DataFolder {
  readonly path: string
  readonly statePath: string
  readonly ledgerPath: string
  readonly sizesPath: string
  readonly historyPath: string
  /** Whether a peer has stored anything here. Without it, that is assumed. */
  hasContent?(): Promise<boolean>
  clusterId(): Promise<string | undefined>
  /** The directories that this one has replaced, newest first. */
  backups(): readonly DataFolder[]
}

/** Everything that a running peer needs from its consensus provider. */
export interface ConsensusSession {
  readonly pinset: Pinset
  readonly peers: PeerSet
  readonly readiness: Readiness
  readonly service: ConsensusService

  /** Resolves when the pin is durable, and visible in `pinset`. Throws NO_LEADER, UNKNOWN_OUTCOME, BUSY. */
  logPin(pin: Pin, options?: WriteOptions): Promise<void>
  logUnpin(pin: Pin, options?: WriteOptions): Promise<void>
  /**
   * Optional capability: commits writes of distinct CIDs together, and resolves to true when all are durable and
   * visible in `pinset`. Resolves to false, having written nothing, if they must be written one by one. Throws like
   * `logPin`. After UNKNOWN_OUTCOME, any of the writes may have been committed.
   */
  readonly logBatch?: (writes: readonly BatchedWrite[], options?: WriteOptions) => Promise<boolean>
  /**
   * Optional capability of a provider without conditional writes: replaces the stored pin `from` by `to`, which has other
   * allocations, so that any concurrent pin or unpin of the CID wins. Resolves to false if the pin has changed already.
   */
  readonly logMove?: (from: Pin, to: Pin) => Promise<boolean>
  /**
   * Optional capability of a provider whose pinset can skip writes: yields the pins that the operation with this ID has
   * unpinned or changed, and undefined for each that is lost. If a CID comes twice, the older pin comes last.
   */
  readonly formerPins?: (operation: string, options?: AbortOptions) => AsyncIterable<readonly (Pin | undefined)[]>
  /** Optional capability. */
  readonly conditionalWrites?: ConditionalWrites
  /**
   * Optional capability: resolves when this peer has applied every write that was acknowledged before the call. Throws
   * NO_LEADER, CATCHING_UP.
   */
  readonly readBarrier?: (options?: AbortOptions) => Promise<void>
  /**
   * Optional capability: resolves when this peer has applied the writes that it missed while it was down, paused or cut
   * off. Unlike `readBarrier`, it needs no quorum on a peer that has kept running. Throws CATCHING_UP.
   */
  readonly applyMissed?: (options?: AbortOptions) => Promise<void>
  /** Optional capability: replicates accounts, and applies their pin requests to `pinset`. */
  readonly accountLog?: AccountLog
  /** Set if and only if the provider has no leader, and is only eventually consistent. */
  readonly sync?: PinsetSync

  status(): PeerStatus
  stateAge(): StateAge
  /** Set while this peer is out of service because its pinset differs from the majority's. */
  divergence(): PinsetDivergence | undefined
  alerts(): readonly Alert[]

  /** Starts exchanging writes with other peers. */
  start(): Promise<void>
  /**
   * Resolves when this peer is a member and has caught up, so that it may pin and unpin. Throws if the peer cannot
   * become ready, and PINSET_DIVERGED if it is out of service.
   */
  whenReady(options?: AbortOptions): Promise<void>
  /** Calls `listener` if the session cannot continue, even if it has failed before the call. */
  onFatal(listener: (err: unknown) => void): void
  /** Calls `listener` when this peer has been removed. `isStillRemoved` tells whether it has been added back since. */
  onRemoved(listener: (isStillRemoved: () => boolean) => void): void
  /** Rejects pending writes and stops changing the pinset, which stays readable. */
  stop(): Promise<void>
  /** Closes the pinset. Call this after `stop`. */
  close(): Promise<void>
}

/**
 * The progress of a provider without a leader. Its peers apply the same writes in different orders, so an index of
 * `Pinset` means nothing on another peer. While a peer is not synced, a pin may be missing from its pinset or outdated
 * although a later write, which is still being fetched, restores it.
 */
export interface PinsetSync {
  /** Whether the pinset holds every write that this peer has heard of. False for a moment whenever writes arrive. */
  readonly isSynced: boolean
  /**
   * Whether more than half of the trusted peers that this one knows are offline. It is then probably the one that is cut
   * off, and its writes could win over those that users make meanwhile.
   */
  readonly isInMinority: boolean
  /** Whether the peer has never been synced, or not since Go ran in its place. */
  readonly isFirstSync?: boolean
  /** The trusted peers that this one knows, also from before a restart, and that are offline. */
  offlinePeers?(): readonly PeerId[]
  /** Resolves as soon as `isSynced` is true. Throws STOPPED. */
  whenSynced(options?: AbortOptions): Promise<void>
  /** Identifies the published writes in the local pinset, for `includes` on another peer. At most 16 kB of ASCII. */
  version(): string
  /** The pins whose latest write is held back in a batch, so that no other peer knows it yet. */
  unpublished(): readonly CidText[]
  /** Starts sending the `unpublished` writes to the other peers. */
  publish(): void
  /** Whether the local pinset holds all writes of another peer's `version`. False if `version` is malformed. */
  includes(version: string): Promise<boolean>
}

/** An unconditional write. */
export interface BatchedWrite {
  readonly type: 'pin' | 'unpin'
  readonly pin: Pin
}

/** Who takes part in the cluster. All lists are sorted, and include this peer if it qualifies. */
export interface PeerSet {
  /** The peers that replicate the pinset, and to which pins can be allocated. */
  storagePeers(): readonly PeerId[]
  /** The peers that count towards the quorum. */
  voters(): readonly PeerId[]
  /** Whether a peer may change the pinset and call privileged RPC methods. */
  isTrusted(peer: PeerId): boolean
  /** Idempotent: succeeds if the peer is already a member. */
  add(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Idempotent: succeeds if the peer is not a member. Throws LAST_PEER, QUORUM_NEEDED. */
  remove(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Predicts the error with which `remove` would fail, given which peers are reachable. */
  removalRefusal(peer: PeerId, isReachable: (peer: PeerId) => boolean): ClusterError | undefined
}

/** Whether the local pinset contains every write that was acknowledged before this peer started. */
export interface Readiness {
  readonly isCaughtUp: boolean
  whenCaughtUp(options?: AbortOptions): Promise<void>
  /** Throws CATCHING_UP. */
  assertCaughtUp(): void
}

/** Compare-and-swap: `decide` runs again if another write changes the pin before its result is committed. */
export interface ConditionalWrites {
  logPin(decide: DecidePin, options?: WriteOptions): Promise<void>
  logUnpin(decide: DecidePin, options?: WriteOptions): Promise<void>
}

export interface LogOptions extends WriteOptions {
  /**
   * The applied log index on which this write is based. If the pin has been written since, the leader throws
   * PROPOSAL_DROPPED. A Go leader ignores this and writes unconditionally.
   */
  readonly decidedAt?: number | undefined
  /** The `traceparent` of the originating request. */
  readonly trace?: string | undefined
}

/** A write that a peer sends to the leader. The provider defines the types, and the encoding of their items. */
export interface ForwardedWrite {
  readonly type: string
  readonly items: readonly Uint8Array[]
  /** The leader throws NOT_LEADER unless it leads in this term (docs/internals/raft.md#writes-take-effect-at-most-once). */
  readonly term: number
  /** As in `LogOptions`. */
  readonly decidedAt?: number | undefined
}

/** The log index of a write's last entry, and the outcome of each account command. */
export interface CommittedWrite {
  readonly index: number
  readonly outcomes: readonly string[]
}

/** Handles the `Consensus.*` calls of other peers (docs/internals/go/rpc.md#methods). These calls are never forwarded. */
export interface ConsensusService {
  /** Replaces the next six methods, which Go peers and release 2.0.0 call. */
  write?(write: ForwardedWrite, options?: AbortOptions & { readonly from?: PeerId }): Promise<CommittedWrite>
  logPin(pin: Pin, options?: LogOptions & { readonly from?: PeerId }): Promise<void>
  logUnpin(pin: Pin, options?: LogOptions & { readonly from?: PeerId }): Promise<void>
  /** Commits a batch of writes in the provider's own encoding. Resolves to the log index of the last one. */
  logEntries?(entries: readonly Uint8Array[], options?: AbortOptions & { readonly from?: PeerId }): Promise<number>
  /** Commits commands of `AccountLog`. Resolves to their outcomes and the log index of the last one. */
  logCommands?(
    commands: readonly string[],
    options?: AbortOptions & { readonly from?: PeerId },
  ): Promise<CommittedWrite>
  addPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  rmPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  readIndex(options?: AbortOptions): Promise<number>
  comparePinset(theirs: PinsetPoint, options: { readonly from: PeerId }): Promise<PinsetPoint>
}

/** What a peer passes to its provider when it opens a session. */
export interface SessionHooks {
  /** Must see every write to the pinset. */
  readonly journal: StateJournal
  /** Stops everything that acts on the pinset. The provider calls this when the pinset has diverged. */
  readonly stopWork: () => Promise<void>
  /** For a provider with accounts: resolves once a peer, which may be this one, refuses anonymous requests for good. */
  readonly requireCredentials?: (peer: PeerId, options: AbortOptions) => Promise<void>
  /** Resolves once a peer, which may be this one, has marked its data as needing a version of the accounts. */
  readonly prepareAccountsUpgrade?: (peer: PeerId, version: number, options: AbortOptions) => Promise<void>
  /** The peer's current tags, which name its failure domains. */
  readonly tags?: () => Readonly<Record<string, string>>
  /**
   * For a provider without a membership: the other peers, trusted or not, that take part according to their metrics of
   * this name. The list is sorted, and is the same array until it changes.
   */
  readonly presentPeers?: (metric: string) => readonly PeerId[]
  /** For a provider without a membership: whether an operator has declared the peer gone for good. */
  readonly isRetired?: (peer: PeerId) => boolean
  /** Set if tracing is enabled. Call it for each traced write, before the pinset's listeners are notified. */
  readonly onTrace?: ((cid: CidText, index: number, trace: string) => void) | undefined
}
