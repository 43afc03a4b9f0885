import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  type Logger,
  type PeerId,
  type QuorumStatus,
} from '@cluster/interface'
import { failureTolerance, type MemberHealth, type RaftNode, type VoterProfile, type VotersInput } from '@cluster/raft'
import { within } from '@cluster/runtime'
import * as z from 'zod'
import { voterReplyOf } from '../fallbacks.ts'
import { type VoterLimit, type VoterRecord, voterLimit } from '../storage/voter-record.ts'

/** How a peer stores the cluster's limit, and reaches the `VoterPolicy` of other peers. */
export interface VoterPolicyPorts {
  readonly record: VoterRecord
  readonly save: (record: VoterRecord) => Promise<void>
  /** Calls `answer` on another peer. */
  readonly ask: (peer: PeerId, message: string, options: AbortOptions) => Promise<string>
}

export interface VoterPolicyDeps extends VoterPolicyPorts {
  readonly raft: Pick<RaftNode, 'id' | 'leader' | 'status'>
  readonly maxVoters?: number | undefined
  readonly neverVote?: boolean | undefined
  readonly tags: () => VoterProfile['tags']
  readonly clock: Clock
  readonly logger: Logger
}

/** How often the leader asks each member again, whose tags or settings may have changed. */
const REFRESH_MS = 30_000
const RETRY_MS = 50
const RPC_TIMEOUT_MS = 5_000

const ids = z.array(z.string().max(128)).readonly()
const request = z.object({ voters: z.object({ limit: voterLimit.optional(), replaceable: ids, down: ids }) })
const reply = z.object({ limit: voterLimit.optional(), neverVote: z.boolean(), tags: z.record(z.string(), z.string()) })

/** Whether a handshake message is for `VoterPolicy.answer`. */
export const isVoterRequest = (message: string): boolean => message.startsWith('{"voters":')

/** The leader's exchanges with one member in one term. */
interface Contact {
  profile: VoterProfile | undefined
  /** The last request that the member has answered. Undefined if it may have restarted since. */
  answered: string | undefined
  askAt: number
  isAsking: boolean
  failures: number
}

/**
 * Keeps the cluster's `max_voters` the same on all peers, and tells the leader which members can and want to vote
 * (docs/internals/raft.md#the-limit). The leader asks every member, and both sides keep the later of their limits.
 */
export class VoterPolicy {
  readonly #deps: VoterPolicyDeps
  readonly #stop = new AbortController()
  readonly #listeners = new Set<() => void>()
  readonly #contacts = new Map<PeerId, Contact>()
  #term = 0
  #record: VoterRecord
  #saving = Promise.resolve()
  /** The voters that did not respond to `leader`. */
  #down: { readonly leader: PeerId; readonly peers: readonly PeerId[] } | undefined

  constructor(deps: VoterPolicyDeps) {
    this.#deps = deps
    this.#record = deps.record
  }

  async stop(): Promise<void> {
    this.#stop.abort(new ClusterError('STOPPED', {}))
    await this.#saving
  }

  /** Calls `listener` when a member has replied, or the limit has changed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** The cluster's limit; `Infinity` if it has none. */
  get maxVoters(): number {
    return this.#record.limit?.maxVoters || Number.POSITIVE_INFINITY
  }

  /** Whether the leader will give this peer a vote once it has caught up, given the current number of voters. */
  expectsVote(voters: number): boolean {
    return !this.#deps.neverVote && voters < this.maxVoters
  }

  /** Uses the leader's view of the voters. Go leaders share none, so `isConnected` decides then. */
  quorum(voters: readonly PeerId[], isConnected: (peer: PeerId) => boolean): QuorumStatus {
    const { raft } = this.#deps
    const known = this.#down?.leader === raft.leader ? this.#down?.peers : undefined
    const down = voters.filter((id) => id !== raft.id && (known?.includes(id) ?? !isConnected(id)))
    return {
      voters,
      down,
      // Without a leader, connected voters prove nothing: they may be quarantined, or have lost their logs.
      failureTolerance:
        raft.leader === undefined ? 0 : Math.max(0, failureTolerance(voters.length, voters.length - down.length)),
      ...(Number.isFinite(this.maxVoters) && { maxVoters: this.maxVoters }),
    }
  }

  /** Answers the leader. Throws STARTING if this peer does not follow the sender, and BAD_REQUEST. */
  answer(from: PeerId, message: string): string {
    const { raft, neverVote = false, tags } = this.#deps
    if (from !== raft.leader || this.#stop.signal.aborted) throw new ClusterError('STARTING', {})
    const { limit, replaceable, down } = parse(request, message).voters
    this.#down = { leader: from, peers: down }
    this.#update({ limit: later(this.#record.limit, limit), replaceable })
    this.#applySetting()
    return JSON.stringify({ limit: this.#record.limit, neverVote, tags: tags() } satisfies z.input<typeof reply>)
  }

  /**
   * For the leader: asks the members that are due, and adds their profiles to `health`. Returns undefined until every
   * responsive voter has been asked in this term, because one of them may know a later limit.
   */
  assess(health: readonly MemberHealth[]): VotersInput | undefined {
    const { raft } = this.#deps
    const { term } = raft.status()
    const present = new Set(term === this.#term ? health.map(({ id }) => id) : [])
    for (const id of this.#contacts.keys()) if (!present.has(id)) this.#contacts.delete(id)
    this.#term = term
    const members = health.map((member) => ({ ...member, ...this.#profileOf(member) }))
    const voters = members.filter(({ isVoter }) => isVoter)
    const isInformed = voters.every(({ id, isResponsive }) => {
      const contact = this.#contacts.get(id)
      return id === raft.id || !isResponsive || contact?.profile !== undefined || (contact?.failures ?? 0) > 0
    })
    if (isInformed) this.#applySetting()
    this.#update({ replaceable: voters.flatMap(({ id, votes }) => (votes === 'always' ? [] : id)) })
    this.#down = { leader: raft.id, peers: voters.flatMap(({ id, isResponsive }) => (isResponsive ? [] : id)) }
    const { limit, replaceable } = this.#record
    const message = JSON.stringify({ voters: { limit, replaceable, down: this.#down.peers } })
    for (const member of members) if (member.id !== raft.id) this.#contact(member, message)
    return isInformed ? { leader: raft.id, maxVoters: this.maxVoters, members } : undefined
  }

  #profileOf({ id, isVoter }: MemberHealth): VoterProfile {
    const { raft, neverVote, tags } = this.#deps
    if (id === raft.id) return { votes: neverVote ? 'never' : 'any', tags: tags() }
    const { profile, answered } = this.#contacts.get(id) ?? {}
    if (isVoter) return profile ?? { votes: this.#record.replaceable.includes(id) ? 'any' : 'always', tags: {} }
    // A non-voter is not promoted before its current process has said whether it accepts a vote.
    return profile && answered !== undefined ? profile : { votes: 'never', tags: profile?.tags ?? {} }
  }

  #contact({ id, isResponsive }: MemberHealth, message: string): void {
    const contact = this.#contacts.getOrInsert(id, {
      profile: undefined,
      answered: undefined,
      askAt: 0,
      isAsking: false,
      failures: 0,
    })
    if (!isResponsive) Object.assign(contact, { answered: undefined, askAt: 0, failures: 0 })
    const hasNews = contact.answered !== message && contact.failures === 0 && contact.profile?.votes !== 'always'
    if (isResponsive && !contact.isAsking && (hasNews || this.#deps.clock.monotonic() >= contact.askAt))
      void this.#ask(id, contact, message)
  }

  async #ask(peer: PeerId, contact: Contact, message: string): Promise<void> {
    const { clock, logger } = this.#deps
    const before = JSON.stringify([contact.profile, contact.answered === undefined])
    contact.isAsking = true
    try {
      contact.profile = await this.#profileFrom(peer, message)
      Object.assign(contact, { answered: message, failures: 0, askAt: clock.monotonic() + REFRESH_MS })
    } catch (err) {
      contact.askAt = clock.monotonic() + Math.min(REFRESH_MS, RETRY_MS * 2 ** contact.failures++)
      logger.debug('cannot ask a peer whether it accepts a vote', { peer, err })
    }
    contact.isAsking = false
    if (before !== JSON.stringify([contact.profile, contact.answered === undefined])) this.#notify()
  }

  async #profileFrom(peer: PeerId, message: string): Promise<VoterProfile> {
    const { clock, ask } = this.#deps
    const asking = within(clock, RPC_TIMEOUT_MS, this.#stop, (call) => ask(peer, message, call))
    const text = await voterReplyOf(asking)
    if (text === undefined) return { votes: 'always', tags: {} }
    const { limit, neverVote, tags } = parse(reply, text)
    this.#update({ limit: later(this.#record.limit, limit) })
    return { votes: neverVote ? 'never' : 'any', tags }
  }

  /** Makes this peer's `max_voters` the cluster's limit, once for each change of the setting. */
  #applySetting(): void {
    const { raft, maxVoters } = this.#deps
    const { limit, setting } = this.#record
    if (maxVoters === setting) return
    // The log index outranks a change that this peer has missed, since each election and replacement appends entries.
    const revision = Math.max((limit?.revision ?? 0) + 1, raft.status().lastIndex)
    this.#update({ setting: maxVoters, ...(maxVoters !== undefined && { limit: { maxVoters, revision } }) })
  }

  #update(change: Partial<VoterRecord>): void {
    const { save, logger, maxVoters: ownSetting } = this.#deps
    const before = this.#record
    const record = { ...before, ...change }
    if (JSON.stringify(record) === JSON.stringify(before) || this.#stop.signal.aborted) return
    this.#record = record
    this.#saving = this.#saving.then(() => save(record)).catch((err: unknown) => logger.error(errorText(err)))
    if (record.limit?.maxVoters === before.limit?.maxVoters) return
    logger.info("the cluster's max_voters is now in effect", { maxVoters: record.limit?.maxVoters, ownSetting })
    this.#notify()
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}

/** Of two concurrent changes the higher number wins, so that all peers choose the same one. */
function later(a: VoterLimit | undefined, b: VoterLimit | undefined): VoterLimit | undefined {
  if (a === undefined || b === undefined) return a ?? b
  return (a.revision - b.revision || a.maxVoters - b.maxVoters) >= 0 ? a : b
}

function parse<T>(schema: z.ZodType<T>, json: string): T {
  try {
    return schema.parse(JSON.parse(json))
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: errorText(err) }, { cause: err })
  }
}
