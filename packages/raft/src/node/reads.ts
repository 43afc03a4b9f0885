import { type AbortOptions, ClusterError } from '@cluster/interface'
import type { Index, NodeId, ReadState, Refusal } from '../core/types.ts'
import { Caller } from './callers.ts'
import { notLeader } from './refusals.ts'

interface Wait {
  readonly index: Index
  readonly caller: Caller<void>
}

/** Maximum number of waiting callers. Further ones are rejected with BUSY. */
const WAITING_MAX = 65_536

/** Tracks callers waiting for an index to be applied, and linearizable reads waiting for their read index. */
export class Reads {
  #waits: Wait[] = []
  /**
   * The read requests that have arrived since the last loop iteration. They share one ReadIndex request to the core.
   */
  #queued: Caller<void>[] = []
  readonly #asked = new Map<number, readonly Caller<void>[]>()
  #nextContext = -1
  #applied: Index

  constructor(applied: Index) {
    this.#applied = applied
  }

  get hasQueued(): boolean {
    return this.#queued.length > 0
  }

  /** Resolves once everything committed at the time of the call is applied locally. */
  read(options: AbortOptions): Promise<void> {
    if (options.signal?.aborted) return Promise.reject(options.signal.reason)
    if (this.#queued.length + this.#waits.length >= WAITING_MAX) return busy()
    const caller = new Caller<void>(options, (reason) => caller.reject(reason))
    this.#queued.push(caller)
    return caller.promise
  }

  until(index: Index, options: AbortOptions): Promise<void> {
    if (index <= this.#applied) return Promise.resolve()
    if (options.signal?.aborted) return Promise.reject(options.signal.reason)
    if (this.#waits.length >= WAITING_MAX) return busy()
    const caller = new Caller<void>(options, (reason) => caller.reject(reason))
    this.#waits.push({ index, caller })
    return caller.promise
  }

  /**
   * Groups the queued reads into one request to the core, and returns that request's context (its correlation ID). Read
   * contexts are negative, so they never collide with those of proposals.
   */
  takeContext(): number {
    const context = this.#nextContext--
    this.#asked.set(context, this.#queued)
    this.#queued = []
    return context
  }

  onReadState({ context, index }: ReadState): void {
    for (const caller of this.#takeAsked(context)) {
      if (index <= this.#applied) caller.resolve()
      else this.#waits.push({ index, caller })
    }
  }

  onRefused({ context, leader }: Refusal, error: ClusterError): void {
    for (const caller of this.#takeAsked(context)) caller.reject(leader === undefined ? error : notLeader(leader))
  }

  onApplied(index: Index): void {
    this.#applied = Math.max(this.#applied, index)
    if (this.#waits.length === 0) return
    const later: Wait[] = []
    for (const wait of this.#waits) {
      if (wait.index <= this.#applied) wait.caller.resolve()
      else if (!wait.caller.isSettled) later.push(wait)
    }
    this.#waits = later
  }

  /** Called on losing leadership. Reads have no side effects, so callers can retry on the new leader. */
  onDeposed(leader: NodeId | undefined): void {
    for (const caller of this.#queued.splice(0)) caller.reject(notLeader(leader))
  }

  end(error: ClusterError): void {
    const asked = [...this.#asked.values()].flat()
    this.#asked.clear()
    for (const caller of [...this.#queued.splice(0), ...asked]) caller.reject(error)
    for (const { caller } of this.#waits.splice(0)) caller.reject(error)
  }

  #takeAsked(context: number): readonly Caller<void>[] {
    const callers = this.#asked.get(context) ?? []
    this.#asked.delete(context)
    return callers
  }
}

const busy = (): Promise<never> => Promise.reject(new ClusterError('BUSY', { queue: 'read', limit: WAITING_MAX }))
