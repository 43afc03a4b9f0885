/**
 * Types of the Raft core, which consumes `RaftInput`s and produces `RaftOutput`s. The core is synchronous, does no I/O
 * and reads no clock. Time is counted in ticks. Indexes and terms are safe integers.
 */

export type NodeId = string
export type Index = number
export type Term = number

/** Same numeric values as hashicorp/raft, since Go peers share the log (docs/internals/go/raft.md#messages). */
export const EntryType = { command: 0, noop: 1, barrier: 4, configuration: 5 } as const
export type EntryType = (typeof EntryType)[keyof typeof EntryType]

export interface Entry {
  readonly index: Index
  readonly term: Term
  readonly type: EntryType
  /** Opaque to the core. A configuration entry stores its servers in `configuration` instead. */
  readonly data: Uint8Array
  /**
   * Set if and only if `type` is `configuration`. `data` is then empty, since the storage and the transport each encode
   * a configuration in their own format.
   */
  readonly configuration?: Configuration
}

export type Suffrage = 'voter' | 'non-voter'
export interface Server {
  readonly id: NodeId
  readonly suffrage: Suffrage
}
/**
 * The members of a group, in the order in which they were added. Every configuration entry holds the complete list, not
 * a difference.
 */
export interface Configuration {
  readonly servers: readonly Server[]
}

/** Persistent state other than the log. It is durable before any response that depends on it is sent. */
export interface HardState {
  readonly term: Term
  /** The candidate that got this node's vote in `term`. */
  readonly vote: NodeId | undefined
  /**
   * The group ID: '' if the group has none yet, 'recovered' if it has none since a forced recovery, and undefined if
   * this server does not know whether it has one.
   */
  readonly group?: string
  /**
   * Set after this server lost its stored state. The server neither votes nor campaigns until its log reaches this
   * index (docs/internals/raft.md#readmission).
   */
  readonly since?: Index
}

export interface SnapshotMeta {
  readonly index: Index
  readonly term: Term
  readonly configuration: Configuration
  /** The index of the entry that `configuration` comes from. */
  readonly configurationIndex: Index
}

interface Header {
  /**
   * The request ID, chosen by the sender to match a response with its request. The ID is not sent on the wire, so the
   * transport tracks it (docs/internals/go/raft.md#messages).
   */
  readonly id: number
  readonly from: NodeId
  readonly to: NodeId
  readonly term: Term
  /** The sender's group ID (see `GroupId`). Undefined for senders without group IDs, such as Go peers. */
  readonly group?: string | undefined
}

export interface AppendRequest extends Header {
  readonly type: 'append'
  readonly prevIndex: Index
  readonly prevTerm: Term
  readonly entries: readonly Entry[]
  readonly commit: Index
  /** Admits a server that lost its log, allowing it to follow this leader. */
  readonly admits?: Admission | undefined
}
export interface Admission {
  /**
   * The incarnation number (a random ID per process) of the server being admitted. The admission is valid only for that
   * process, not for earlier or later runs of the same server.
   */
  readonly life: number
  /** Once the server's log reaches this index, it has every entry that it may ever have acknowledged. */
  readonly since: Index
  /** The group ID, if committed. */
  readonly group: string | undefined
}
export interface AppendResponse extends Header {
  readonly type: 'append-response'
  readonly success: boolean
  /** The follower's last index before this request. */
  readonly lastIndex: Index
  readonly noRetryBackoff: boolean
  /**
   * Set by a follower without a log to ask the leader for admission. The value is the follower's incarnation number, a
   * random ID of its process.
   */
  readonly blank?: number | undefined
  /**
   * The follower was readmitted after losing its log and is still catching up, so it must not be promoted to voter yet.
   */
  readonly isReturning?: boolean | undefined
}
/** An empty append that only asserts leadership (docs/internals/go/raft.md#heartbeats). Its response needs no disk write. */
export interface Heartbeat extends Header {
  readonly type: 'heartbeat'
}
export interface HeartbeatResponse extends Header {
  readonly type: 'heartbeat-response'
  readonly success: boolean
  readonly lastIndex: Index
  /** `blank` and `isReturning` are as in `AppendResponse`. */
  readonly blank?: number | undefined
  readonly isReturning?: boolean | undefined
}
export interface VoteRequest extends Header {
  readonly type: 'vote' | 'pre-vote'
  readonly lastIndex: Index
  readonly lastTerm: Term
  readonly leadershipTransfer: boolean
}
export interface VoteResponse extends Header {
  readonly type: 'vote-response' | 'pre-vote-response'
  readonly granted: boolean
}
/**
 * A snapshot from the leader. The node writes the snapshot's data to disk before it passes this message to the core.
 */
export interface SnapshotRequest extends Header {
  readonly type: 'snapshot'
  readonly meta: SnapshotMeta
}
export interface SnapshotResponse extends Header {
  readonly type: 'snapshot-response'
  readonly success: boolean
  /** The request's `meta.index`. Like `id`, it is not on the wire; the transport copies it from the request. */
  readonly index: Index
}
/**
 * Tells the target of a leadership transfer to campaign immediately. This message has no term on the wire, so `term` is
 * 0 in a received request or response and is never read.
 */
export interface TimeoutNow extends Header {
  readonly type: 'timeout-now'
}
export interface TimeoutNowResponse extends Header {
  readonly type: 'timeout-now-response'
}

export type Request = AppendRequest | Heartbeat | VoteRequest | SnapshotRequest | TimeoutNow
export type Response = AppendResponse | HeartbeatResponse | VoteResponse | SnapshotResponse | TimeoutNowResponse
export type Message = Request | Response

export type ConfChange =
  | { readonly type: 'add-non-voter'; readonly id: NodeId }
  /** Adds a voter, or promotes a non-voter. */
  | { readonly type: 'add-voter'; readonly id: NodeId }
  | { readonly type: 'demote'; readonly id: NodeId }
  | { readonly type: 'remove'; readonly id: NodeId }

export type RaftInput =
  | { readonly type: 'tick' }
  /** Makes the leader send its commit index now, even without entries. Every tick does this too. */
  | { readonly type: 'announce'; readonly to?: NodeId | undefined }
  | { readonly type: 'message'; readonly message: Message }
  /** `context` identifies the proposal in the output's `refused` and `proposed` lists. */
  | { readonly type: 'propose'; readonly context: number; readonly data: readonly Uint8Array[] }
  | { readonly type: 'conf-change'; readonly context: number; readonly change: ConfChange }
  /**
   * Requests a linearizable read. It appears in the output's `reads` once leadership is confirmed (dissertation 6.4).
   */
  | { readonly type: 'read'; readonly context: number }
  | { readonly type: 'transfer'; readonly context: number; readonly to: NodeId | undefined }
  /**
   * Reports that the request with this ID will get no response. The node must report every lost request to the core.
   * This includes snapshot requests, because the leader sends no second snapshot until it knows the outcome of the
   * first.
   */
  | { readonly type: 'unreachable'; readonly to: NodeId; readonly id: number }
  /** The connection to `peer` closed. If it was the leader, this follower starts a pre-vote almost immediately. */
  | { readonly type: 'disconnected'; readonly peer: NodeId }
  /** A snapshot of the state machine at `meta.index` is on disk: the log before it may be deleted. */
  | { readonly type: 'compact'; readonly meta: SnapshotMeta; readonly keepEntries: number }

export type RefusalCode =
  | 'NOT_LEADER'
  | 'PROPOSAL_DROPPED'
  | 'CONF_CHANGE_PENDING'
  | 'LAST_VOTER'
  | 'UNKNOWN_SERVER'
  | 'TRANSFER_IN_PROGRESS'
  | 'LOG_FULL'
/** A rejected request. It had no effect. */
export interface Refusal {
  readonly context: number
  readonly code: RefusalCode
  readonly leader: NodeId | undefined
}

export interface Proposed {
  readonly context: number
  readonly term: Term
  /** The proposal's entries have the indexes `first` to `last`, inclusive. */
  readonly first: Index
  readonly last: Index
}

export interface ReadState {
  readonly context: number
  /** The read is linearizable once the state machine has applied this index. */
  readonly index: Index
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export interface TraceEvent {
  readonly text: string
  readonly data: Readonly<Record<string, number | string | boolean | undefined>>
}

/**
 * A snapshot that the node must send to a peer. It holds only the header of the request; the node adds the snapshot
 * itself.
 */
export interface SnapshotToSend extends Pick<Header, 'to' | 'id' | 'term' | 'group'> {}

/**
 * The work that the node must do for the inputs since the last output:
 *
 * 1. Send `messages`.
 * 2. Atomically write `snapshot`, `truncateFrom`, `entries` and `hardState` to disk.
 * 3. Call `persisted(seq)` and send `messagesAfterPersist`, which may acknowledge the write.
 *
 * `committed` may be applied at any time, since it is already on the local disk. Sending and writing may overlap, and
 * the node may take further outputs meanwhile. Writes must happen in `seq` order, and `persisted(seq)` covers all
 * earlier outputs. So even if an output has nothing to write, its `messagesAfterPersist` wait for earlier writes.
 */
export interface RaftOutput {
  readonly seq: number
  /** A received snapshot that replaces the log and the state machine. */
  readonly snapshot: SnapshotMeta | undefined
  /** Delete the entries from this index on, which conflict with the leader's. */
  readonly truncateFrom: Index | undefined
  readonly entries: readonly Entry[]
  readonly hardState: HardState | undefined
  readonly messages: readonly Message[]
  readonly messagesAfterPersist: readonly Message[]
  /** Peers that need a snapshot. The node sends its newest one in a `SnapshotRequest` with the given ID. */
  readonly snapshotsToSend: readonly SnapshotToSend[]
  readonly committed: readonly Entry[]
  readonly reads: readonly ReadState[]
  readonly proposed: readonly Proposed[]
  readonly refused: readonly Refusal[]
  readonly role: Role
  readonly leader: NodeId | undefined
  readonly term: Term
  readonly trace: readonly TraceEvent[]
}

export interface PeerProgress {
  readonly id: NodeId
  readonly suffrage: Suffrage
  readonly match: Index
  readonly next: Index
  readonly state: 'probe' | 'replicate' | 'snapshot'
  /** Ticks since the peer's last response. */
  readonly silentTicks: number
  /**
   * The highest request ID that the peer has responded to. If the peer has lost its log, this value does not advance
   * until the peer is readmitted.
   */
  readonly ackedId: number
}

/**
 * Whether a server still has its votes and acknowledged entries (docs/internals/raft.md#readmission).
 *
 * - `blank`: it has no log and is waiting for a leader to admit it.
 * - `returning`: it was admitted and is still catching up.
 * - `whole`: its state is intact.
 */
export type Memory = 'blank' | 'returning' | 'whole'

export interface RaftStatus {
  readonly id: NodeId
  /** The group ID, once assigned. */
  readonly group: string | undefined
  readonly memory: Memory
  readonly term: Term
  readonly role: Role
  readonly leader: NodeId | undefined
  readonly lastIndex: Index
  readonly commit: Index
  readonly applied: Index
  readonly snapshotIndex: Index
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: Term
  readonly configuration: Configuration
  readonly configurationIndex: Index
  /** The last committed configuration. It is used only to decide when a removed peer should shut down. */
  readonly committedConfiguration: Configuration
  /** Replication progress per follower. Empty unless this server is the leader. */
  readonly progress: readonly PeerProgress[]
  /** Size of the in-memory log, in bytes and entries. */
  readonly tailBytes: number
  readonly tailEntries: number
  readonly ticksSinceLeader: number
}

export interface RaftCoreConfig {
  readonly id: NodeId
  /**
   * Ticks without leader contact before a follower starts a pre-vote. The actual timeout is randomized between n and
   * 2n.
   */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** A leader steps down after this many ticks without contact with a quorum. At most `electionTicks`. */
  readonly leaseTicks: number
  /** Size limits of one append message. */
  readonly appendEntriesMax: number
  readonly appendBytesMax: number
  /** Maximum in-flight append messages per peer. */
  readonly inflightMax: number
  /** Limits of the in-memory log. Beyond them, proposals are rejected with LOG_FULL until the log is compacted. */
  readonly tailBytesMax: number
  readonly tailEntriesMax: number
  /**
   * The first election after a start picks one of the next `termSpread` terms at random. Default 1,000; 1 is standard
   * Raft.
   */
  readonly termSpread?: number
  /** A non-voter gets a heartbeat only after this many ticks without a response. Default: 0, so it gets all. */
  readonly nonVoterSilenceTicks?: number
  /** Returns a number in [0, 1). The core's only source of randomness. */
  readonly random: () => number
}

/**
 * The state loaded from disk at startup. If it is empty, the node belongs to no cluster and waits to be added. The
 * storage has completed any interrupted snapshot installation: `entries` is empty, contains the snapshot's last entry,
 * or starts right after it.
 */
export interface RaftInitialState {
  readonly hardState: HardState
  readonly snapshot: SnapshotMeta | undefined
  /** The log after the snapshot. It may overlap the snapshot. */
  readonly entries: readonly Entry[]
  /** The last index applied to the state machine. All later entries are in `entries`. */
  readonly applied: Index
}
