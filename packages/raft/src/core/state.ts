import { GroupName } from './group-name.ts'
import { invariant } from './invariants.ts'
import { RaftLog } from './log.ts'
import { Membership } from './membership.ts'
import { Outbox, type Standing } from './outbox.ts'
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
  /** The term that is asked for: the next one while it is only a pre-vote. */
  readonly term: Term
  readonly votes: Map<NodeId, boolean>
  /** The id of the request that each peer was sent. */
  readonly asked: Map<NodeId, number>
  readonly isTransfer: boolean
}

export interface Transfer {
  readonly context: number
  readonly to: NodeId
  ageTicks: number
  /** The id of the TimeoutNow, once it is sent. */
  sentId: number | undefined
}

export interface Leadership {
  readonly peers: Map<NodeId, Progress>
  readonly reads: ReadIndex
  /**
   * The first entry of this term, which is empty. Until it is committed the leader may not know which entries are
   * committed (paper 8).
   */
  readonly firstIndex: Index
  ticks: number
  /** The commit index that followers are sent, also if there are no entries to send with it. */
  announced: Index
  transfer: Transfer | undefined
}

/** Each role with the state that only this role has. */
export type RoleState =
  | { readonly name: 'follower' }
  | { readonly name: 'pre-candidate' | 'candidate'; readonly campaign: Campaign }
  | { readonly name: 'leader'; readonly leadership: Leadership }

/** The random numbers that stand for processes of a server are below this, so that two are hardly ever the same. */
const LIFE_MAX = 2 ** 48
/** How far the term of a server that is no member may be ahead. It takes a thousand cold starts at least to get there. */
const TERMS_MAX = 2 ** 20
/** When the leader is most likely gone, elections begin so many times sooner, */
const HASTE = 6
/** until so many election timeouts have passed without a leader. */
const HASTY_ELECTIONS = 3

/** Everything that a core knows. Only the functions of the roles change it. */
export class RaftState {
  readonly config: RaftCoreConfig
  readonly log: RaftLog
  readonly membership: Membership
  readonly outbox: Outbox
  readonly group: GroupName
  /** A random number that stands for this process: it remembers what it has said, and the next one may not. */
  readonly life: number
  term: Term
  vote: NodeId | undefined
  /** As in the hard state. Until the log on disk reaches this entry, a crash takes away what the server once promised. */
  since: Index | undefined
  /** The term that is on disk. */
  durableTerm: Term
  role: RoleState = { name: 'follower' }
  leader: NodeId | undefined
  ticksSinceLeader: number
  /** The last term in which this process has led, or followed a leader. */
  lastLedTerm: Term | undefined
  /** Ticks since the election timer was set, and when it fires. */
  electionTicks = 0
  electionTimeout = 0
  /** The leader is most likely gone: this server has just started, or the connection to the leader closed. */
  isLeaderMissing = true
  snapshotIndex: Index
  /** The highest index that a leader has called committed. This log may not reach so far yet. */
  heardCommit: Index = 0
  ticks = 0
  /** The output that writes the name of the group to disk. Until then the entry that has the name must stay in the log. */
  #nameSavedIn: number | undefined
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
    this.group = restoreName(initial)
    this.life = 1 + Math.floor(config.random() * LIFE_MAX)
    this.durableTerm = this.term
    this.snapshotIndex = initial.snapshot?.index ?? 0
    this.ticksSinceLeader = config.electionTicks
    invariant(this.term >= this.log.lastTerm, 'the log is not ahead of the term', {
      term: this.term,
      lastTerm: this.log.lastTerm,
    })
    this.#keepEntries = config.tailEntriesMax
    this.compact(config.tailEntriesMax)
    this.outbox = new Outbox(this.log.lastIndex, this.standing)
    // A crash may have come before the name was in the hard state, and its entry will be deleted from the log.
    if (this.group.commitTo(this.log.commit)) this.#named()
    this.resetElectionTimer()
  }

  get id(): NodeId {
    return this.config.id
  }
  get isLeader(): boolean {
    return this.role.name === 'leader'
  }
  /**
   * Whether this server may stand for election. It has to be a voter, to have everything that it ever promised, and its
   * disk has to answer.
   */
  get mayCampaign(): boolean {
    return this.membership.mayLead(this.id) && this.memory === 'whole' && !this.isDiskStuck
  }
  get memory(): Memory {
    if (this.since !== undefined) return this.log.lastIndex >= this.since ? 'whole' : 'returning'
    return this.log.lastIndex === 0 ? 'blank' : 'whole'
  }
  /** A server that is getting its log again has old peersets in it. The leader that has let it in need not be in them. */
  get knowsMembers(): boolean {
    return !this.membership.isEmpty && !this.isReturning
  }
  /** This server was let in, and still lacks entries that it may have acknowledged. */
  get isReturning(): boolean {
    return this.memory === 'returning'
  }
  /** Whether this server would be `returning` after a crash. Answers that do not wait for the disk tell the leader this. */
  get wouldReturn(): boolean {
    return this.since !== undefined
  }
  /** A write takes longer than others wait for a leader. This does not matter if there is no other voter to take over. */
  get isDiskStuck(): boolean {
    const { writingSince } = this.outbox
    if (writingSince === undefined || this.membership.isSoleVoter(this.id)) return false
    return this.ticks - writingSince >= this.config.electionTicks
  }
  get standing(): Standing {
    return { role: this.role.name, leader: this.leader, term: this.term }
  }

  /**
   * Up to where the log is deleted when a snapshot covers `index`. The entries that stay for lagging followers take
   * half of the room at most. The other half is for new proposals.
   */
  compactionPoint(index: Index, keepEntries: number): Index {
    const { tailEntriesMax, tailBytesMax } = this.config
    const entries = Math.min(keepEntries, Math.floor(tailEntriesMax / 2))
    return this.log.compactionPoint(index, { entries, bytes: Math.floor(tailBytesMax / 2) })
  }

  /** Deletes what the snapshot covers from the log, but for the last entries, which followers may lack. */
  compact(keepEntries: number): void {
    this.#keepEntries = keepEntries
    if (this.#nameSavedIn !== undefined) return
    this.log.dropTo(this.compactionPoint(Math.min(this.snapshotIndex, this.log.applied), keepEntries))
  }

  /** All outputs up to `seq` are on disk, and so is the log up to `lastIndex`. */
  persisted(seq: number, lastIndex: Index): void {
    this.log.persistedTo(lastIndex)
    this.#settle()
    if (this.#nameSavedIn === undefined || seq < this.#nameSavedIn) return
    this.#nameSavedIn = undefined
    this.compact(this.#keepEntries)
  }

  #settle(): void {
    if (this.since !== undefined && this.log.persisted >= this.since) this.since = undefined
  }

  newId(): number {
    return this.#nextId++
  }

  /**
   * Whether to ask for votes soon, since the leader is most likely gone. If it is not, the others refuse the pre-vote,
   * and nothing has happened. After some timeouts it is a majority that is missing. Then there is no reason to hurry.
   */
  get isHastened(): boolean {
    return this.isLeaderMissing && this.ticksSinceLeader < this.config.electionTicks * HASTY_ELECTIONS
  }

  resetElectionTimer(isHasty = this.isHastened): void {
    const { electionTicks, random } = this.config
    const least = isHasty ? Math.ceil(electionTicks / HASTE) : electionTicks
    this.electionTicks = 0
    this.electionTimeout = least + Math.floor(random() * least)
  }

  /** The leader was heard within the shortest election timeout, so no election is needed (dissertation 4.2.3). */
  get hearsFromLeader(): boolean {
    return this.isLeader || (this.leader !== undefined && this.ticksSinceLeader < this.config.electionTicks)
  }

  /**
   * Whether a term is so high that no elections can have led to it. If the group took it over from a server that is no
   * member, it could run out of terms.
   */
  isBeyondReach(term: Term): boolean {
    return term > this.term + TERMS_MAX
  }

  saveTerm(term: Term, vote: NodeId | undefined): void {
    invariant(term >= this.term, 'terms never fall', { term, current: this.term })
    invariant(term > this.term || this.vote === undefined || this.vote === vote, 'one vote in a term', { term })
    this.term = term
    this.vote = vote
    this.#saveHardState()
  }

  /**
   * A leader lets in this server, which has lost its log. The server has no vote left in this term: before the loss it
   * may have voted for another candidate.
   */
  admit(leader: NodeId, term: Term, since: Index, group: string | undefined): void {
    this.since = since
    this.group.learn(group)
    this.saveTerm(term, (term === this.term ? this.vote : undefined) ?? leader)
    this.trace('let in', { by: leader, term, since })
  }

  #saveHardState(): void {
    const { term, vote, since } = this
    const group = this.group.inForce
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
    if (this.group.commitTo(index)) this.#named()
    return true
  }

  learnName(name: string | undefined): void {
    if (this.group.learn(name)) this.#named()
  }

  hearName(from: NodeId, told: string | undefined): void {
    const hasMajority = (holds: (id: NodeId) => boolean) =>
      this.membership.hasMajority((id) => id === this.id || holds(id))
    if (this.group.hear(from, told, hasMajority)) this.learnName(told)
  }

  #named(): void {
    this.#saveHardState()
    this.#nameSavedIn = this.outbox.seq + 1
    this.trace('the group has a name', { group: this.group.inForce ?? 'unknown' })
  }

  send(message: Message): void {
    this.outbox.send(this.#withGroup(message))
  }

  sendAfterPersist(message: Message): void {
    this.outbox.sendAfterPersist(this.#withGroup(message))
  }

  #withGroup(message: Message): Message {
    const { toldAnswering, toldAsking } = this.group
    return { ...message, group: isAnswer(message) ? toldAnswering : toldAsking }
  }

  /**
   * An answer that promises something waits until that is on disk. An answer that only tells the term need not wait, if
   * the term is there already.
   */
  answer(response: Response, after: 'persist' | 'term'): void {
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

export const isAnswer = ({ type }: Message): boolean => type.endsWith('response')

function checkConfig(config: RaftCoreConfig): void {
  const { electionTicks, heartbeatTicks, leaseTicks, appendEntriesMax, appendBytesMax, inflightMax } = config
  const { tailBytesMax, tailEntriesMax, termSpread = 1 } = config
  const numbers = { electionTicks, heartbeatTicks, leaseTicks, appendEntriesMax, appendBytesMax, inflightMax }
  const all = { ...numbers, tailBytesMax, tailEntriesMax, termSpread }
  for (const value of Object.values(all))
    invariant(Number.isSafeInteger(value) && value > 0, 'a bound is positive', all)
  invariant(heartbeatTicks < leaseTicks && leaseTicks <= electionTicks, 'heartbeat < lease <= election', all)
}

function restoreMembership(initial: RaftInitialState, commit: Index): Membership {
  const membership = new Membership()
  if (initial.snapshot !== undefined) membership.reset(initial.snapshot)
  for (const entry of initial.entries) if (entry.index > membership.latestIndex) membership.append(entry)
  membership.commitTo(commit)
  return membership
}

function restoreName({ hardState, entries }: RaftInitialState): GroupName {
  const name = new GroupName(hardState.group)
  for (const entry of entries) name.append(entry)
  return name
}

function describe(configuration: Configuration): string {
  return configuration.servers.map((server) => `${server.id}:${server.suffrage}`).join(' ')
}

/** The snapshot replaces log and configuration. The entry with the name of the group may be among what it replaces. */
export function resetToSnapshot(state: RaftState, meta: SnapshotMeta, group: string | undefined): void {
  state.log.reset(meta)
  state.membership.reset(meta)
  state.learnName(group)
  state.outbox.saveSnapshot(meta)
  state.snapshotIndex = meta.index
}
