import { GroupId } from './group-id.ts'
import { invariant } from './invariants.ts'
import { RaftLog } from './log.ts'
import { Membership } from './membership.ts'
import { Outbox, type SoftState } from './outbox.ts'
import type { Progress } from './progress.ts'
import type { ReadIndex } from './read-index.ts'
import type {
  Configuration,
  Entry,
  Index,
  Memory,
  Message,
  NodeId,
  RaftCoreConfig,
  RaftInitialState,
  RefusalCode,
  Response,
  SnapshotMeta,
  Term,
  TraceEvent,
} from './types.ts'
import { EntryType } from './types.ts'

export interface Campaign {
  /** The term being campaigned for. During a pre-vote, this is the current term plus one. */
  readonly term: Term
  readonly votes: Map<NodeId, boolean>
  /** The ID of the vote request sent to each peer. */
  readonly asked: Map<NodeId, number>
  readonly isTransfer: boolean
}

interface Transfer {
  readonly context: number
  readonly to: NodeId
  ageTicks: number
  /** The request ID of the TimeoutNow message, once it has been sent to the transfer target. */
  sentId: number | undefined
}

export interface Leadership {
  readonly peers: Map<NodeId, Progress>
  readonly reads: ReadIndex
  /**
   * The index of the noop that starts this term. Until it commits, the leader's commit index may be stale (paper 8).
   */
  readonly firstIndex: Index
  ticks: number
  /** The commit index to send to followers even when there are no entries to carry it. */
  announced: Index
  transfer: Transfer | undefined
}

/** The current role and its role-specific state. */
export type RoleState =
  | { readonly name: 'follower' }
  | { readonly name: 'pre-candidate' | 'candidate'; readonly campaign: Campaign }
  | { readonly name: 'leader'; readonly leadership: Leadership }

/**
 * Upper bound of the incarnation number, the random ID of a process. It is large enough to make collisions negligible.
 */
const LIFE_MAX = 2 ** 48
/**
 * A non-member's term may be at most this far ahead of this server's term; a higher term is treated as bogus. Although
 * an election after a restart may skip terms, a real group would need at least a thousand restarts to advance this far.
 */
const TERMS_MAX = 2 ** 20
/** The election timeout is divided by this factor when the leader is probably gone. */
const FAST_ELECTION_DIVISOR = 6
/** The shortened timeout applies until this many election timeouts have passed without a leader. */
const FAST_ELECTIONS = 3

/** All state of a `RaftCore`. Only the per-role handlers modify it. */
export class RaftState {
  readonly config: RaftCoreConfig
  readonly log: RaftLog
  readonly membership: Membership
  readonly outbox: Outbox
  readonly group: GroupId
  /**
   * The incarnation number: a random ID of this process. It distinguishes the process from earlier runs of the same
   * server, whose stored state may have been lost.
   */
  readonly life: number
  term: Term
  vote: NodeId | undefined
  /**
   * Set after this server has lost its log. Once the new log reaches this index, it again contains every entry that the
   * server acknowledged earlier. The value is stored in the hard state, and is cleared once the log is durable up to
   * this index.
   */
  since: Index | undefined
  /** The persisted term. */
  durableTerm: Term
  role: RoleState = { name: 'follower' }
  leader: NodeId | undefined
  ticksSinceLeader: number
  /** The last term in which this process was the leader or followed one. */
  lastLedTerm: Term | undefined
  /** `electionTicks` counts the ticks since the election timer was reset. The timer fires at `electionTimeout`. */
  electionTicks = 0
  electionTimeout = 0
  /** The leader is probably gone: this server has just started, or its connection to the leader closed. */
  isLeaderMissing = true
  snapshotIndex: Index
  /** The highest commit index received from a leader. It may be beyond the end of the local log. */
  heardCommit: Index = 0
  ticks = 0
  /**
   * The sequence number of the disk write (a `RaftOutput`) that saves the group ID in the hard state. Until that write
   * is durable, the log entry that carries the ID must not be compacted.
   */
  #groupIdSavedIn: number | undefined
  #keepEntries: number
  #nextId = 1

  constructor(config: RaftCoreConfig, initial: RaftInitialState) {
    checkConfig(config)
    this.config = config
    this.log = RaftLog.restore(initial.snapshot, initial.entries, initial.applied)
    this.membership = restoreMembership(initial, this.log.commit)
    this.term = initial.hardState.term
    this.vote = initial.hardState.vote
    this.since = initial.hardState.since
    this.#settle()
    this.group = restoreGroupId(initial)
    this.life = 1 + Math.floor(config.random() * LIFE_MAX)
    this.durableTerm = this.term
    this.snapshotIndex = initial.snapshot?.index ?? 0
    this.ticksSinceLeader = config.electionTicks
    invariant(this.term >= this.log.lastTerm, 'no log entry is from a future term', {
      term: this.term,
      lastTerm: this.log.lastTerm,
    })
    this.#keepEntries = config.tailEntriesMax
    this.compact(config.tailEntriesMax)
    this.outbox = new Outbox(this.log.lastIndex, this.softState)
    // After a crash, the group ID may be only in the log. Save the ID to the hard state before the entry carrying it is
    // compacted.
    if (this.group.commitTo(this.log.commit)) this.#saveGroupId()
    this.resetElectionTimer()
  }

  get id(): NodeId {
    return this.config.id
  }
  get isLeader(): boolean {
    return this.role.name === 'leader'
  }
  /** Whether this server may start an election: it must be a voter, with its state intact and a responsive disk. */
  get mayCampaign(): boolean {
    return this.membership.mayLead(this.id) && this.memory === 'whole' && !this.isDiskStuck
  }
  get memory(): Memory {
    if (this.since !== undefined) return this.log.lastIndex >= this.since ? 'whole' : 'returning'
    return this.log.lastIndex === 0 ? 'blank' : 'whole'
  }
  /**
   * Whether the local configuration can be trusted to list the members. This is false while the server is catching up
   * after losing its log. The log then contains only old configurations, which may not list the leader.
   */
  get knowsMembers(): boolean {
    return !this.membership.isEmpty && !this.isReturning
  }
  /**
   * Whether this server is still catching up after losing its log. A leader has readmitted it, but it lacks entries
   * that it may once have acknowledged.
   */
  get isReturning(): boolean {
    return this.memory === 'returning'
  }
  /**
   * Like `isReturning`, this tells whether the server is still catching up after losing its log. However, it considers
   * only the entries that are on disk and would survive a crash. This value is used in responses that are sent without
   * waiting for a disk write.
   */
  get wouldReturn(): boolean {
    return this.since !== undefined
  }
  /**
   * Whether a disk write has been pending for an election timeout. Always false for a sole voter, since no other server
   * could take over.
   */
  get isDiskStuck(): boolean {
    const { writingSince } = this.outbox
    if (writingSince === undefined || this.membership.isSoleVoter(this.id)) return false
    return this.ticks - writingSince >= this.config.electionTicks
  }
  get softState(): SoftState {
    return { role: this.role.name, leader: this.leader, term: this.term }
  }

  /**
   * The index up to which to compact the log, given a snapshot at `index`. The entries retained for slow followers may
   * fill at most half of the in-memory log, so that there is room for new proposals. Large entries may fill a quarter,
   * since each snapshot of the state that they make is expensive.
   */
  compactionPoint(index: Index, keepEntries: number): Index {
    const { tailEntriesMax, tailBytesMax } = this.config
    const entries = Math.min(keepEntries, Math.floor(tailEntriesMax / 2))
    return this.log.compactionPoint(index, { entries, bytes: Math.floor(tailBytesMax / 4) })
  }

  /** Drops the entries covered by the snapshot, except for trailing entries that followers may still need. */
  compact(keepEntries: number): void {
    this.#keepEntries = keepEntries
    if (this.#groupIdSavedIn !== undefined) return
    this.log.dropTo(this.compactionPoint(Math.min(this.snapshotIndex, this.log.applied), keepEntries))
  }

  /** Records that all outputs up to `seq` are on disk, and that the log is durable up to `lastIndex`. */
  persisted(seq: number, lastIndex: Index): void {
    this.log.persistedTo(lastIndex)
    this.#settle()
    if (this.#groupIdSavedIn === undefined || seq < this.#groupIdSavedIn) return
    this.#groupIdSavedIn = undefined
    this.compact(this.#keepEntries)
  }

  #settle(): void {
    if (this.since !== undefined && this.log.persisted >= this.since) this.since = undefined
  }

  newId(): number {
    return this.#nextId++
  }

  /**
   * Whether to use the shortened election timeout because the leader is probably gone. If the leader is in fact alive,
   * no harm is done, since the other servers reject the pre-vote. If there is still no leader after a few timeouts, a
   * quorum must be missing, and the normal timeout applies again.
   */
  get usesFastTimeout(): boolean {
    return this.isLeaderMissing && this.ticksSinceLeader < this.config.electionTicks * FAST_ELECTIONS
  }

  resetElectionTimer(isFast = this.usesFastTimeout): void {
    const { electionTicks, random } = this.config
    const least = isFast ? Math.ceil(electionTicks / FAST_ELECTION_DIVISOR) : electionTicks
    this.electionTicks = 0
    // A non-voter gets fewer heartbeats, and waits longer so that it tolerates the same delay as a voter.
    const extra = this.membership.mayLead(this.id) ? 0 : (this.config.nonVoterSilenceTicks ?? 0)
    this.electionTimeout = least + extra + Math.floor(random() * least)
  }

  /** The leader was heard from within the minimum election timeout, so no election is needed (dissertation 4.2.3). */
  get hearsFromLeader(): boolean {
    return this.isLeader || (this.leader !== undefined && this.ticksSinceLeader < this.config.electionTicks)
  }

  /**
   * Whether a term is too high to have resulted from real elections. Adopting such a term from a non-member could
   * exhaust the group's terms.
   */
  isImplausibleTerm(term: Term): boolean {
    return term > this.term + TERMS_MAX
  }

  saveTerm(term: Term, vote: NodeId | undefined): void {
    invariant(term >= this.term, 'terms never decrease', { term, current: this.term })
    invariant(term > this.term || this.vote === undefined || this.vote === vote, 'at most one vote per term', { term })
    this.term = term
    this.vote = vote
    this.#saveHardState()
  }

  /**
   * Records that a leader has admitted this server after the server lost its log. The server's vote for this term
   * counts as cast, since it may have voted for another candidate before the loss.
   */
  admit(leader: NodeId, term: Term, since: Index, group: string | undefined): void {
    this.since = since
    this.group.learn(group)
    this.saveTerm(term, (term === this.term ? this.vote : undefined) ?? leader)
    this.trace('admitted', { by: leader, term, since })
  }

  #saveHardState(): void {
    const { term, vote, since } = this
    const group = this.group.stored
    this.outbox.saveHardState({
      term,
      vote,
      ...(group !== undefined && { group }),
      ...(since !== undefined && { since }),
    })
  }

  appendEntry(entry: Entry): void {
    this.log.append(entry)
    this.outbox.saveEntry(entry)
    this.group.append(entry)
    if (entry.type !== EntryType.configuration) return
    this.membership.append(entry)
    this.trace('configuration appended', { index: entry.index, servers: describe(this.membership.latest) })
  }

  commitTo(index: Index): boolean {
    if (!this.log.commitTo(index)) return false
    if (this.membership.commitTo(index)) {
      const { committed, committedIndex } = this.membership
      this.trace('configuration committed', { index: committedIndex, servers: describe(committed) })
    }
    if (this.group.commitTo(index)) this.#saveGroupId()
    return true
  }

  learnGroupId(name: string | undefined): void {
    if (this.group.learn(name)) this.#saveGroupId()
  }

  recordGroupId(from: NodeId, reported: string | undefined): void {
    const hasMajority = (holds: (id: NodeId) => boolean) =>
      this.membership.hasMajority((id) => id === this.id || holds(id))
    if (this.group.recordReport(from, reported, hasMajority)) this.learnGroupId(reported)
  }

  #saveGroupId(): void {
    this.#saveHardState()
    this.#groupIdSavedIn = this.outbox.seq + 1
    this.trace('group ID assigned', { group: this.group.committed ?? 'unknown' })
  }

  send(message: Message): void {
    this.outbox.send(this.#withGroup(message))
  }

  sendAfterPersist(message: Message): void {
    this.outbox.sendAfterPersist(this.#withGroup(message))
  }

  #withGroup(message: Message): Message {
    const { forResponses, forRequests } = this.group
    return { ...message, group: isResponse(message) ? forResponses : forRequests }
  }

  /**
   * Sends a response. If `after` is `persist`, the response waits for pending disk writes, because it acknowledges
   * them. If `after` is `term`, the response waits only if the current term is not durable yet.
   */
  respond(response: Response, after: 'persist' | 'term'): void {
    if (after === 'persist' || this.durableTerm < this.term) this.sendAfterPersist(response)
    else this.send(response)
  }

  refuse(context: number, code: RefusalCode): void {
    this.outbox.refuse({ context, code, leader: this.leader })
  }

  trace(text: string, data: TraceEvent['data']): void {
    this.outbox.trace(text, data)
  }
}

export const isResponse = ({ type }: Message): boolean => type.endsWith('response')

function checkConfig(config: RaftCoreConfig): void {
  const { electionTicks, heartbeatTicks, leaseTicks, appendEntriesMax, appendBytesMax, inflightMax } = config
  const { tailBytesMax, tailEntriesMax, termSpread = 1 } = config
  const numbers = { electionTicks, heartbeatTicks, leaseTicks, appendEntriesMax, appendBytesMax, inflightMax }
  const all = { ...numbers, tailBytesMax, tailEntriesMax, termSpread }
  for (const value of Object.values(all))
    invariant(Number.isSafeInteger(value) && value > 0, 'all limits are positive integers', all)
  invariant(heartbeatTicks < leaseTicks && leaseTicks <= electionTicks, 'heartbeat < lease <= election', all)
}

function restoreMembership(initial: RaftInitialState, commit: Index): Membership {
  const membership = new Membership()
  if (initial.snapshot !== undefined) membership.reset(initial.snapshot)
  for (const entry of initial.entries) if (entry.index > membership.latestIndex) membership.append(entry)
  membership.commitTo(commit)
  return membership
}

function restoreGroupId({ hardState, entries }: RaftInitialState): GroupId {
  const name = new GroupId(hardState.group)
  for (const entry of entries) name.append(entry)
  return name
}

function describe(configuration: Configuration): string {
  return configuration.servers.map((server) => `${server.id}:${server.suffrage}`).join(' ')
}

/** Replaces the log and configuration with a snapshot, which may cover the entry that carries the group ID. */
export function resetToSnapshot(state: RaftState, meta: SnapshotMeta, group: string | undefined): void {
  state.log.reset(meta)
  state.membership.reset(meta)
  state.learnGroupId(group)
  state.outbox.saveSnapshot(meta)
  state.snapshotIndex = meta.index
}
