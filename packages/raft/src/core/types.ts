/**
 * The types of the core. Everything that enters it is a `RaftInput`, and everything that leaves it is in a
 * `RaftOutput`. The core does no I/O, reads no clock and has no promises. Time is counted in ticks. Log positions and
 * terms are safe integers.
 */

export type NodeId = string
export type Index = number
export type Term = number

/** The numbers that Go peers have for these types, since both read one log (docs/go/raft.md#messages). */
export const EntryType = { command: 0, noop: 1, barrier: 4, configuration: 5 } as const
export type EntryType = (typeof EntryType)[keyof typeof EntryType]

export interface Entry {
  readonly index: Index
  readonly term: Term
  readonly type: EntryType
  /** The core never reads the data. The peerset of a configuration entry is in `configuration`. */
  readonly data: Uint8Array
  /**
   * Present exactly when `type` is configuration. Then `data` is empty: storage and transport encode this in their own
   * way.
   */
  readonly configuration?: Configuration
}

export type Suffrage = 'voter' | 'non-voter'
export interface Server {
  readonly id: NodeId
  readonly suffrage: Suffrage
}
/** The whole peerset. Each configuration entry has all of it, in the order in which servers were added. */
export interface Configuration {
  readonly servers: readonly Server[]
}

/** What has to survive a crash, besides the log. It is on disk before any answer that depends on it leaves. */
export interface HardState {
  readonly term: Term
  /** The candidate that got this node's vote in `term`. */
  readonly vote: NodeId | undefined
  /** The name of the group: '' while it has none, undefined while this server does not know whether it has one. */
  readonly group?: string
  /**
   * This server has lost what it had promised. Until its log reaches this entry it gives no votes and does not stand
   * for election (docs/raft.md#the-rule).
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
   * Pairs an answer with its request. The sender of the request chooses it. It is never on the wire: the transport
   * remembers it for each request, since answers do not repeat what they answer (docs/go/raft.md#messages).
   */
  readonly id: number
  readonly from: NodeId
  readonly to: NodeId
  readonly term: Term
  /** The group of the sender, as `GroupName` tells it. Undefined if the sender cannot tell it, as Go peers. */
  readonly group?: string | undefined
}

export interface AppendRequest extends Header {
  readonly type: 'append'
  readonly prevIndex: Index
  readonly prevTerm: Term
  readonly entries: readonly Entry[]
  readonly commit: Index
  /** Lets in a server that has lost its log: it may follow this leader now. */
  readonly admits?: Admission | undefined
}
export interface Admission {
  /** Which process of the server is let in: earlier and later ones have made other promises. */
  readonly life: number
  /** When its log has this entry, it has everything that it may ever have acknowledged. */
  readonly since: Index
  /** The name of the group, if that is committed. */
  readonly group: string | undefined
}
export interface AppendResponse extends Header {
  readonly type: 'append-response'
  readonly success: boolean
  /** Where the log of the follower ended before this request. */
  readonly lastIndex: Index
  readonly noRetryBackoff: boolean
  /** The follower has no log, and asks to be let in. The number is random, and stands for its process. */
  readonly blank?: number | undefined
  /** The follower was let in, and must not become a voter yet: its log does not reach far enough. */
  readonly isReturning?: boolean | undefined
}
/** An append that only says that the leader lives (docs/go/raft.md#heartbeats). Answered without a write to the disk. */
export interface Heartbeat extends Header {
  readonly type: 'heartbeat'
}
export interface HeartbeatResponse extends Header {
  readonly type: 'heartbeat-response'
  readonly success: boolean
  readonly lastIndex: Index
  /** Both as in the answer to an append. */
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
/** The node writes the bytes of the snapshot to disk before the core gets this message. */
export interface SnapshotRequest extends Header {
  readonly type: 'snapshot'
  readonly meta: SnapshotMeta
}
export interface SnapshotResponse extends Header {
  readonly type: 'snapshot-response'
  readonly success: boolean
  /** `meta.index` of the request. It is never on the wire: like `id`, the transport takes it from the request. */
  readonly index: Index
}
/** This message has no term on the wire. Its `term` and that of the answer are 0 when they arrive, and are never read. */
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
  /** Adds as voter, or promotes. */
  | { readonly type: 'add-voter'; readonly id: NodeId }
  | { readonly type: 'demote'; readonly id: NodeId }
  | { readonly type: 'remove'; readonly id: NodeId }

export type RaftInput =
  | { readonly type: 'tick' }
  /**
   * The leader is to tell its followers now what is committed, also if it has no entries to send. Each tick does it,
   * too.
   */
  | { readonly type: 'announce'; readonly to?: NodeId | undefined }
  | { readonly type: 'message'; readonly message: Message }
  /** `context` names the proposal in `refused` and in `proposed`. */
  | { readonly type: 'propose'; readonly context: number; readonly data: readonly Uint8Array[] }
  | { readonly type: 'conf-change'; readonly context: number; readonly change: ConfChange }
  /** Linearizable read: answered in `reads` when leadership is confirmed (dissertation 6.4). */
  | { readonly type: 'read'; readonly context: number }
  | { readonly type: 'transfer'; readonly context: number; readonly to: NodeId | undefined }
  /**
   * The request with this id will never be answered. The node has to say so of every such request, snapshots included:
   * the leader sends no second snapshot before it knows what became of the first.
   */
  | { readonly type: 'unreachable'; readonly to: NodeId; readonly id: number }
  /** The connection to `peer` closed. If that was the leader, its followers ask for pre-votes at once. */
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
/** A request that was refused. It has changed nothing. */
export interface Refusal {
  readonly context: number
  readonly code: RefusalCode
  readonly leader: NodeId | undefined
}

export interface Proposed {
  readonly context: number
  readonly term: Term
  /** Indexes of the entries of this proposal: first … last. */
  readonly first: Index
  readonly last: Index
}

export interface ReadState {
  readonly context: number
  /** The read sees everything when the state machine has applied this index. */
  readonly index: Index
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export interface TraceEvent {
  readonly text: string
  readonly data: Readonly<Record<string, number | string | boolean | undefined>>
}

/** A peer that needs a snapshot. These are the fields of the request that do not come from the snapshot itself. */
export interface SnapshotToSend extends Pick<Header, 'to' | 'id' | 'term' | 'group'> {}

/**
 * What the node has to do after the inputs since the last output:
 *
 * 1. Send `messages`.
 * 2. Write `snapshot`, `truncateFrom`, `entries` and `hardState` to disk, all of it or nothing.
 * 3. Call `persisted(seq)`, and send `messagesAfterPersist`. These may promise what was just written.
 *
 * `committed` may be applied at any time, since all of it is on the disk of this node already. Sending and writing may
 * overlap, and the node may take further outputs meanwhile. But writes happen in the order of `seq`, and
 * `persisted(seq)` stands for all outputs before it, too. So the `messagesAfterPersist` of an output without anything
 * to write wait for the writes before it.
 */
export interface RaftOutput {
  readonly seq: number
  /** A received snapshot replaces log and state machine. */
  readonly snapshot: SnapshotMeta | undefined
  /** Log entries from here on are deleted: the leader has others in their place. */
  readonly truncateFrom: Index | undefined
  readonly entries: readonly Entry[]
  readonly hardState: HardState | undefined
  readonly messages: readonly Message[]
  readonly messagesAfterPersist: readonly Message[]
  /** Peers that need a snapshot: the node sends its newest with a `SnapshotRequest` of this id. */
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
  /** Ticks since anything was heard from the peer. */
  readonly silentTicks: number
  /** Rises whenever the peer answers a new request. It stands still while the peer has lost its log. */
  readonly ackedId: number
}

/**
 * Whether a server has everything that it ever promised (docs/raft.md#the-rule).
 *
 * - `blank`: it has no log, and waits until a leader lets it in.
 * - `returning`: it was let in, and its log does not reach far enough yet.
 * - `whole`: it has everything.
 */
export type Memory = 'blank' | 'returning' | 'whole'

export interface RaftStatus {
  readonly id: NodeId
  /** The identity of the group, once it has one. */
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
  /** Only needed to decide whether a removed peer stops. */
  readonly committedConfiguration: Configuration
  /** Only on the leader. */
  readonly progress: readonly PeerProgress[]
  /** Bytes and entries of the part of the log that is in memory. */
  readonly tailBytes: number
  readonly tailEntries: number
  readonly ticksSinceLeader: number
}

export interface RaftCoreConfig {
  readonly id: NodeId
  /**
   * A follower that has not heard from its leader for so long asks for pre-votes. The real time is random, from n to
   * 2n.
   */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** A leader that has not heard from a majority for so long steps down. At most `electionTicks`. */
  readonly leaseTicks: number
  /** Bounds of one append message. */
  readonly appendEntriesMax: number
  readonly appendBytesMax: number
  /** Unanswered append messages per peer. */
  readonly inflightMax: number
  /** Most that the log may take in memory. Beyond it proposals are refused with LOG_FULL until a snapshot makes room. */
  readonly tailBytesMax: number
  readonly tailEntriesMax: number
  /** An election after a start takes one of so many next terms at random; 1,000 by default. 1 is plain raft. */
  readonly termSpread?: number
  /** From 0 to 1, without 1. The only source of chance in the core. */
  readonly random: () => number
}

/**
 * What was found on disk at the start. If all of it is empty, the node belongs to no cluster, and waits to be added.
 * The storage has finished an interrupted reset: `entries` are empty, or contain the snapshot's last entry, or start
 * right after it.
 */
export interface RaftInitialState {
  readonly hardState: HardState
  readonly snapshot: SnapshotMeta | undefined
  /** The log after the snapshot. It may begin before its end. */
  readonly entries: readonly Entry[]
  /** The state machine has everything up to here. The entries after it are in `entries`. */
  readonly applied: Index
}
