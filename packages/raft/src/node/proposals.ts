import { type AbortOptions, ClusterError } from '@cluster/interface'
import type { ConfChange, Entry, Index, NodeId, Proposed, RaftInput, Refusal, Term } from '../core/types.ts'
import type { ApplyResult } from '../ports.ts'
import { Caller } from './callers.ts'

type ProposalInput = Extract<RaftInput, { type: 'propose' | 'conf-change' }>
type ProposalContent =
  Pick<Extract<RaftInput, { type: 'propose' }>, 'type' | 'data'> | { type: 'conf-change'; change: ConfChange }

interface Proposal {
  readonly input: ProposalInput
  readonly bytes: number
  readonly caller: Caller<readonly ApplyResult[]>
  /** The proposal's position in the log, once appended. */
  at: { readonly term: Term; readonly first: Index; readonly last: Index } | undefined
  readonly results: ApplyResult[]
}

export interface ProposalLimits {
  readonly proposalsMax: number
  /** Maximum total size of queued proposals. */
  readonly bytesMax: number
  /** Maximum size of one item. */
  readonly entryBytesMax: number
  readonly refusalError: (refusal: Refusal, target?: NodeId) => ClusterError
}

/**
 * Tracks pending proposals. Each ends in one of three ways: applied with a result, definitely not applied, or with an
 * unknown outcome.
 */
export class Proposals {
  readonly #limits: ProposalLimits
  /** Proposals that have not been passed to the Raft core yet. */
  readonly #queued: Proposal[] = []
  /** Proposals passed to the Raft core, which appends or rejects them in the same loop iteration. */
  #stepping = new Map<number, Proposal>()
  /** Proposals appended to the log, in log order. An aborted proposal stays here until its entries are applied. */
  #logged: Proposal[] = []
  #queuedBytes = 0
  #nextContext = 1

  constructor(limits: ProposalLimits) {
    this.#limits = limits
  }

  get hasQueued(): boolean {
    return this.#queued.length > 0
  }

  /** Queues a proposal. Resolves with the state machine's result for each of its items. */
  add(content: ProposalContent, options: AbortOptions): Promise<readonly ApplyResult[]> {
    const { proposalsMax, bytesMax, entryBytesMax } = this.#limits
    const bytes = content.type === 'propose' ? content.data.reduce((sum, item) => sum + item.length, 0) : 0
    if (options.signal?.aborted) return Promise.reject(dropped(options.signal.reason))
    if (content.type === 'propose' && content.data.some((item) => item.length > entryBytesMax)) {
      // Reject an oversized entry before it is appended to the log. Afterwards, the entry could be neither removed nor
      // replicated.
      return Promise.reject(
        new ClusterError('BAD_REQUEST', { why: `the entry exceeds the limit of ${entryBytesMax} bytes` }),
      )
    }
    if (this.#queued.length + this.#logged.length >= proposalsMax) return this.#busy('proposal', proposalsMax)
    if (this.#queuedBytes > 0 && this.#queuedBytes + bytes > bytesMax) return this.#busy('proposal byte', bytesMax)
    const proposal: Proposal = {
      input: { ...content, context: this.#nextContext++ },
      bytes,
      caller: new Caller(options, (reason) => this.#abort(proposal, reason)),
      at: undefined,
      results: [],
    }
    this.#queued.push(proposal)
    this.#queuedBytes += bytes
    return proposal.caller.promise
  }

  /** Dequeues the next proposals for the core, within both limits. Returns at least one if any is queued. */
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
    // Replace the Map with a copy to free memory. V8 links each outgrown hash table of a Map to its successor, so a
    // long-lived Map retains all past proposals until the next major garbage collection.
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

  /** Fails the proposal that the core refused. Returns false if the refused request was not a proposal. */
  onRefused(refusal: Refusal): boolean {
    const proposal = this.#stepping.get(refusal.context)
    if (!proposal) return false
    this.#stepping.delete(refusal.context)
    const { input } = proposal
    const target = input.type === 'conf-change' ? input.change.id : undefined
    proposal.caller.reject(this.#limits.refusalError(refusal, target))
    return true
  }

  /** Called after entries were applied, in log order. `results` has one item per entry. */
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
   * Called on losing leadership. Entries up to `committed` will still be applied; the outcome of later ones is unknown.
   */
  onDeposed(committed: Index, leader: NodeId | undefined): void {
    const open = this.#logged.findIndex(({ at }) => at !== undefined && at.last > committed)
    for (const { caller } of open < 0 ? [] : this.#logged.splice(open)) caller.reject(unknownOutcome())
    const refusal = { code: 'NOT_LEADER', leader, context: 0 } as const
    for (const { caller } of this.#queued.splice(0)) caller.reject(this.#limits.refusalError(refusal))
    this.#queuedBytes = 0
  }

  /**
   * Called when a snapshot has replaced the entries up to `index`. This node never learns the results of proposals in
   * that range.
   */
  onReplaced(index: Index): void {
    const later = this.#logged.findIndex(({ at }) => at !== undefined && at.last > index)
    for (const { caller } of this.#logged.splice(0, later < 0 ? this.#logged.length : later))
      caller.reject(unknownOutcome())
  }

  /** Rejects all pending proposals, because the node has stopped. */
  end(notDone: ClusterError): void {
    for (const { caller } of this.#queued.splice(0)) caller.reject(notDone)
    const submitted = [...this.#stepping.values(), ...this.#logged.splice(0)]
    this.#stepping.clear()
    for (const { caller } of submitted) caller.reject(unknownOutcome(notDone))
    this.#queuedBytes = 0
  }

  #abort(proposal: Proposal, reason: unknown): void {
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
