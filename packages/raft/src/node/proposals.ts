import { type AbortOptions, ClusterError } from '@cluster/interface'
import type { ConfChange, Entry, Index, NodeId, Proposed, RaftInput, Refusal, Term } from '../core/types.ts'
import type { ApplyResult } from '../ports.ts'
import { Caller } from './callers.ts'

type ProposalInput = Extract<RaftInput, { type: 'propose' | 'conf-change' }>
type What = Pick<Extract<RaftInput, { type: 'propose' }>, 'type' | 'data'> | { type: 'conf-change'; change: ConfChange }

interface Proposal {
  readonly input: ProposalInput
  readonly bytes: number
  readonly caller: Caller<readonly ApplyResult[]>
  /** Its place in the log, once it has one. */
  at: { readonly term: Term; readonly first: Index; readonly last: Index } | undefined
  readonly results: ApplyResult[]
}

export interface ProposalLimits {
  readonly proposalsMax: number
  /** Of all that wait. */
  readonly bytesMax: number
  /** Of one item. */
  readonly entryBytesMax: number
  readonly refusalError: (refusal: Refusal, target?: NodeId) => ClusterError
}

/**
 * Proposals whose callers wait for the outcome. Each caller gets the result, or learns that the proposal was not
 * applied, or that its outcome is unknown.
 */
export class Proposals {
  readonly #limits: ProposalLimits
  /** Not given to the core yet. */
  readonly #queued: Proposal[] = []
  /** Given to the core, which says within the same turn what became of them. */
  #stepping = new Map<number, Proposal>()
  /** In the log, in the same order. If a caller gives up, its proposal stays here until its entries are applied. */
  #logged: Proposal[] = []
  #queuedBytes = 0
  #nextContext = 1

  constructor(limits: ProposalLimits) {
    this.#limits = limits
  }

  get hasQueued(): boolean {
    return this.#queued.length > 0
  }

  /** Resolves with one result per item. */
  add(what: What, options: AbortOptions): Promise<readonly ApplyResult[]> {
    const { proposalsMax, bytesMax, entryBytesMax } = this.#limits
    const bytes = what.type === 'propose' ? what.data.reduce((sum, item) => sum + item.length, 0) : 0
    if (options.signal?.aborted) return Promise.reject(dropped(options.signal.reason))
    if (what.type === 'propose' && what.data.some((item) => item.length > entryBytesMax)) {
      // Once in the log it could not be removed any more, and no message could carry it to the followers.
      return Promise.reject(new ClusterError('BAD_REQUEST', { why: `an entry has at most ${entryBytesMax} bytes` }))
    }
    if (this.#queued.length + this.#logged.length >= proposalsMax) return this.#busy('proposal', proposalsMax)
    if (this.#queuedBytes > 0 && this.#queuedBytes + bytes > bytesMax) return this.#busy('proposal byte', bytesMax)
    const proposal: Proposal = {
      input: { ...what, context: this.#nextContext++ },
      bytes,
      caller: new Caller(options, (reason) => this.#giveUp(proposal, reason)),
      at: undefined,
      results: [],
    }
    this.#queued.push(proposal)
    this.#queuedBytes += bytes
    return proposal.caller.promise
  }

  /** The next proposals for the core, in order: one at least, if there is one, and no more than both limits allow. */
  take(entriesMax: number, bytesMax: number): readonly ProposalInput[] {
    let count = 0
    let entries = 0
    let bytes = 0
    for (const { input, bytes: size } of this.#queued) {
      entries += input.type === 'propose' ? input.data.length : 1
      bytes += size
      if (count > 0 && (entries > entriesMax || bytes > bytesMax)) break
      count++
    }
    const taken = this.#queued.splice(0, count)
    // A Map links each table that it has outgrown to the next one. In a Map that lives long, that chain would keep all
    // proposals alive until V8 searches its whole memory.
    this.#stepping = new Map(this.#stepping)
    for (const proposal of taken) {
      this.#queuedBytes -= proposal.bytes
      this.#stepping.set(proposal.input.context, proposal)
    }
    return taken.map(({ input }) => input)
  }

  onProposed({ context, term, first, last }: Proposed): void {
    const proposal = this.#stepping.get(context)
    if (!proposal) return
    this.#stepping.delete(context)
    proposal.at = { term, first, last }
    this.#logged.push(proposal)
  }

  /** False if it is not the refusal of a proposal. */
  onRefused(refusal: Refusal): boolean {
    const proposal = this.#stepping.get(refusal.context)
    if (!proposal) return false
    this.#stepping.delete(refusal.context)
    const { input } = proposal
    const target = input.type === 'conf-change' ? input.change.id : undefined
    proposal.caller.reject(this.#limits.refusalError(refusal, target))
    return true
  }

  /** Entries were applied, in order. `results` has one item for each. */
  onApplied(entries: readonly Entry[], results: readonly ApplyResult[]): void {
    let done = 0
    for (const [i, entry] of entries.entries()) {
      const proposal = this.#logged[done]
      if (!proposal?.at) break
      if (entry.index < proposal.at.first) continue
      if (entry.term === proposal.at.term) proposal.results.push(results[i])
      else proposal.caller.reject(dropped())
      if (entry.index < proposal.at.last) continue
      proposal.caller.resolve(proposal.results)
      done++
    }
    this.#logged.splice(0, done)
  }

  /**
   * This node does not lead any more. Entries up to `committed` are still applied here; what becomes of the others is
   * unknown.
   */
  onDeposed(committed: Index, leader: NodeId | undefined): void {
    const open = this.#logged.findIndex(({ at }) => at !== undefined && at.last > committed)
    for (const { caller } of open < 0 ? [] : this.#logged.splice(open)) caller.reject(unknownOutcome())
    const refusal = { code: 'NOT_LEADER', leader, context: 0 } as const
    for (const { caller } of this.#queued.splice(0)) caller.reject(this.#limits.refusalError(refusal))
    this.#queuedBytes = 0
  }

  /** A snapshot has replaced the entries up to `index`, so their results are not known here. */
  onReplaced(index: Index): void {
    const later = this.#logged.findIndex(({ at }) => at !== undefined && at.last > index)
    for (const { caller } of this.#logged.splice(0, later < 0 ? this.#logged.length : later))
      caller.reject(unknownOutcome())
  }

  /** Nothing is applied here any more. */
  end(notDone: ClusterError): void {
    for (const { caller } of this.#queued.splice(0)) caller.reject(notDone)
    const begun = [...this.#stepping.values(), ...this.#logged.splice(0)]
    this.#stepping.clear()
    for (const { caller } of begun) caller.reject(unknownOutcome(notDone))
    this.#queuedBytes = 0
  }

  #giveUp(proposal: Proposal, reason: unknown): void {
    const at = this.#queued.indexOf(proposal)
    if (at < 0) {
      proposal.caller.reject(unknownOutcome(reason))
      return
    }
    this.#queued.splice(at, 1)
    this.#queuedBytes -= proposal.bytes
    proposal.caller.reject(dropped(reason))
  }

  #busy(queue: string, limit: number): Promise<never> {
    return Promise.reject(new ClusterError('BUSY', { queue, limit }))
  }
}

const dropped = (cause?: unknown): ClusterError => new ClusterError('PROPOSAL_DROPPED', {}, { cause })
const unknownOutcome = (cause?: unknown): ClusterError => new ClusterError('UNKNOWN_OUTCOME', {}, { cause })
