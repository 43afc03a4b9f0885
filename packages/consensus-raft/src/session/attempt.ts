import { type AbortOptions, type Clock, ClusterError, type CommittedWrite } from '@cluster/interface'
import type { ApplyResult, Entry, RaftNode } from '@cluster/raft'
import type { ApplyOutcome } from '../log/pin-state.ts'
import { outcomeOf, peerOf, type Write } from '../log/write.ts'

/** How long a leader that is still in office gets to commit a write whose call has failed. */
const COMMIT_WAIT_MS = 10_000

export interface AttemptDeps {
  readonly raft: Pick<RaftNode, 'term' | 'leader' | 'appliedIndex' | 'onApplied' | 'nextTick'>
  readonly clock: Clock
}

interface Applied {
  readonly entry: Entry
  readonly result: ApplyResult
}

/**
 * One attempt to commit a write in the current term. If its reply is lost, the entries that this peer applies meanwhile
 * show what became of it (docs/internals/raft.md#writes-take-effect-at-most-once).
 */
export class Attempt implements Disposable {
  readonly term: number
  /** Set if the write went to a leader that does not check the term. */
  mayCommitLater = false
  readonly #deps: AttemptDeps
  readonly #write: Write
  readonly #unread: (readonly [readonly Entry[], readonly ApplyResult[]])[] = []
  #readIndex: number
  readonly #unsubscribe: () => void

  constructor(deps: AttemptDeps, write: Write) {
    this.#deps = deps
    this.#write = write
    this.term = deps.raft.term
    this.#readIndex = deps.raft.appliedIndex
    this.#unsubscribe = deps.raft.onApplied((entries, results) => void this.#unread.push([entries, results]))
  }

  [Symbol.dispose](): void {
    this.#unsubscribe()
  }

  /**
   * Resolves to one outcome for each item that was applied, once it is certain that the later items never will be. Throws
   * UNKNOWN_OUTCOME if that stays uncertain.
   */
  async lookUp(options: AbortOptions): Promise<CommittedWrite> {
    const { type } = this.#write
    const isMembership = type === 'add-peer' || type === 'remove-peer'
    const found = await (isMembership ? this.#findMembershipChange(options) : this.#findEntries(options))
    if (this.mayCommitLater && found.outcomes.length < this.#write.items.length) throw unknown()
    return found
  }

  async #findEntries(options: AbortOptions): Promise<CommittedWrite> {
    const { items } = this.#write
    const positions = new Map(items.map((item, position) => [keyOf(item), position]))
    const outcomes: string[] = []
    let index = 0
    if (items.length === 0) return { index, outcomes }
    for await (const { entry, result } of this.#restOfTerm(options)) {
      const position = positions.get(keyOf(entry.data))
      if (position === undefined) continue
      // The leader has refused an earlier command, and only its reply had the reason.
      if (position !== outcomes.length) throw unknown()
      // The cast is safe: raft passes on the results of its state machine, which is `PinState`.
      outcomes.push(outcomeOf(result as ApplyOutcome))
      index = entry.index
      if (outcomes.length === items.length) break
    }
    return { index, outcomes }
  }

  /** A peerset does not name the write that caused it, and may be older than this one. So only the term's last counts. */
  async #findMembershipChange(options: AbortOptions): Promise<CommittedWrite> {
    const peer = peerOf(this.#write)
    const isAddition = this.#write.type === 'add-peer'
    const areAsWanted: boolean[] = []
    for await (const { entry } of this.#restOfTerm(options))
      if (entry.configuration)
        areAsWanted.push(entry.configuration.servers.some(({ id }) => id === peer) === isAddition)
    if (areAsWanted.includes(true) && !areAsWanted.at(-1)) throw unknown()
    return { index: 0, outcomes: areAsWanted.at(-1) ? [''] : [] }
  }

  /** Yields the entries of this term as they are applied, and ends with the first entry of a later term. */
  async *#restOfTerm(options: AbortOptions): AsyncGenerator<Applied> {
    const { raft, clock } = this.#deps
    for (let since = clock.monotonic(); ; await raft.nextTick(options)) {
      for (let batch = this.#unread.shift(); batch !== undefined; batch = this.#unread.shift()) {
        const [entries, results] = batch
        for (const [i, entry] of entries.entries()) {
          // A snapshot has replaced some entries, which may include the write.
          if (entry.index !== ++this.#readIndex) throw unknown()
          if (entry.term > this.term) return
          if (entry.term === this.term) yield { entry, result: results[i] }
        }
      }
      if (raft.appliedIndex > this.#readIndex) throw unknown()
      if (raft.leader === undefined || raft.term > this.term) since = clock.monotonic()
      if (clock.monotonic() - since >= COMMIT_WAIT_MS) throw unknown()
    }
  }
}

const keyOf = (data: Uint8Array): string => Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1')

const unknown = (): ClusterError => new ClusterError('UNKNOWN_OUTCOME', {})
