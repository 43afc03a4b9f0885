import type { Entry, Index, NodeId, RaftOutput, SnapshotMeta, Term } from '../../src/core/types.ts'

/** A safety or liveness property was violated in a simulation. */
export class Violation extends Error {
  constructor(promise: string, facts: Record<string, unknown>) {
    super(`${promise}: ${JSON.stringify(facts)}`)
    this.name = 'Violation'
  }
}

interface Known {
  readonly digest: number
  readonly prevTerm: Term
}

interface Committed {
  readonly term: Term
  readonly digest: number
  /** The state hash after applying the entry. */
  readonly hash: number
  /** An upper bound on the term in which the entry was committed. */
  readonly seenInTerm: Term
}

/** A node's log as reconstructed from all its outputs, durable or not. */
interface Log {
  readonly baseIndex: Index
  termAt(index: Index): Term | undefined
}

const keyBase = 1_000_000
const keyOf = ({ index, term }: Entry): number => index * keyBase + term
const facts = ({ index, term }: Entry) => ({ index, term })

export function digestOf(entry: Entry): number {
  let digest = Math.imul(entry.type + 1, 40_503)
  for (const byte of entry.data) digest = (Math.imul(digest, 31) + byte) | 0
  for (const { id, suffrage } of entry.configuration?.servers ?? []) {
    for (let i = 0; i < id.length; i++) digest = (Math.imul(digest, 31) + id.charCodeAt(i)) | 0
    digest = (Math.imul(digest, 31) + suffrage.length) | 0
  }
  return digest
}

export function nextHash(hash: number, entry: Entry): number {
  return (Math.imul(hash ^ digestOf(entry), 0x01_00_01_93) + entry.index * 7 + entry.term) | 0
}

/**
 * Checks one group against the safety properties in figure 3 of the Raft paper, and checks that the operations of its
 * clients are linearizable. When a server loses its disk, its earlier actions still count in these checks. Only its
 * earlier votes are ignored, since the server cannot remember them.
 */
export class Checkers {
  readonly #leaders = new Map<Term, NodeId>()
  readonly #entries = new Map<number, Known>()
  readonly #votes = new Map<string, NodeId>()
  #committed: Committed[] = [{ term: 0, digest: 0, hash: 0, seenInTerm: 0 }]
  readonly #written = new Set<number>()
  readonly #read = new Set<number>()
  /** The highest index that any completed operation has shown to a client. */
  #finished: Index = 0

  /** `firstEntry` is the bootstrap entry, which is in every initial peer's log from the start. */
  constructor(firstEntry: Entry) {
    this.#entries.set(keyOf(firstEntry), { digest: digestOf(firstEntry), prevTerm: 0 })
  }

  get committedIndex(): Index {
    return this.#committed.length - 1
  }
  get writes(): number {
    return this.#written.size
  }
  get reads(): number {
    return this.#read.size
  }

  /** Checks election safety: a term has at most one leader. */
  leads(id: NodeId, term: Term): boolean {
    const other = this.#leaders.get(term)
    if (other !== undefined && other !== id)
      throw new Violation('at most one leader per term', { term, leaders: [other, id] })
    this.#leaders.set(term, id)
    return other === undefined
  }

  /** Leader completeness: a new leader's log contains all entries committed in earlier terms. */
  elected(id: NodeId, term: Term, log: Log): void {
    for (let index = log.baseIndex + 1; index <= this.committedIndex; index++) {
      const known = this.#committed[index]
      if (known === undefined || known.seenInTerm >= term) continue
      const has = log.termAt(index)
      if (has === known.term) continue
      throw new Violation('a leader has all committed entries', { id, term, index, has, committed: known.term })
    }
  }

  /** A server votes at most once per term, even across crashes. */
  voted(id: NodeId, diskEpoch: number, output: RaftOutput): void {
    for (const message of output.messagesAfterPersist) {
      const isGrant = message.type === 'vote-response' && message.granted
      if (!isGrant && message.type !== 'vote') continue
      const vote = message.type === 'vote' ? id : message.to
      const key = `${id} ${diskEpoch} ${message.term}`
      const before = this.#votes.get(key)
      if (before !== undefined && before !== vote) {
        throw new Violation('at most one vote per term', { id, term: message.term, votes: [before, vote] })
      }
      this.#votes.set(key, vote)
    }
  }

  /**
   * Checks the log matching property by induction: two entries with the same index and term must be equal, and must
   * have the same predecessor. Also checks that each entry was created by the leader of its term. Any other entry must
   * have come from another group.
   */
  appended(id: NodeId, entry: Entry, prevTerm: Term): void {
    const key = keyOf(entry)
    const digest = digestOf(entry)
    const known = this.#entries.get(key)
    if (known === undefined) {
      const leader = this.#leaders.get(entry.term)
      if (leader !== id) throw new Violation('a leader of the group wrote each entry', { id, ...facts(entry), leader })
      this.#entries.set(key, { digest, prevTerm })
    } else if (known.digest !== digest || known.prevTerm !== prevTerm) {
      throw new Violation('logs match', { id, index: entry.index, term: entry.term, prevTerm, known: known.prevTerm })
    }
  }

  /** Checks state machine safety: all servers commit the same entry at each index. */
  committed(id: NodeId, entry: Entry, term: Term): void {
    const digest = digestOf(entry)
    const known = this.#committed[entry.index]
    if (known === undefined) {
      const before = this.#committed.at(-1)
      if (before === undefined || entry.index !== this.#committed.length) {
        throw new Violation('entries are committed in order', { id, index: entry.index, last: this.committedIndex })
      }
      this.#committed.push({ term: entry.term, digest, hash: nextHash(before.hash, entry), seenInTerm: term })
    } else if (known.term !== entry.term || known.digest !== digest) {
      throw new Violation('one entry at an index is ever applied', {
        id,
        index: entry.index,
        term: entry.term,
        before: known.term,
      })
    } else if (term < known.seenInTerm) {
      this.#committed[entry.index] = { ...known, seenInTerm: term }
    }
  }

  hashAt(index: Index): number {
    return this.#committed[index]?.hash ?? 0
  }

  /** Checks that a state machine's hash equals the hash of the committed log up to `index`. */
  state(id: NodeId, index: Index, hash: number): void {
    const expected = this.#committed[index]
    if (expected === undefined || expected.hash !== hash) {
      throw new Violation('equal logs give equal states', { id, index, committed: this.committedIndex })
    }
  }

  snapshot(id: NodeId, meta: SnapshotMeta): void {
    const known = this.#committed[meta.index]
    if (known === undefined || known.term !== meta.term) {
      throw new Violation('a snapshot covers only committed entries', { id, index: meta.index, term: meta.term })
    }
  }

  /**
   * Starts a client operation. Returns the highest index that clients have seen so far; the operation must not observe
   * an older state.
   */
  invoke(): Index {
    return this.#finished
  }

  /**
   * Checks that a completed write is linearizable: its log index must be after that of every operation that completed
   * before the write started.
   */
  acknowledge(operation: number, index: Index, invokedAt: Index): void {
    if (index <= invokedAt) throw new Violation('writes are linearizable', { operation, index, invokedAt })
    if (this.#written.has(operation)) throw new Violation('a write is done once', { operation, index })
    this.#written.add(operation)
    this.#finished = Math.max(this.#finished, index)
  }

  read(context: number, index: Index, invokedAt: Index): void {
    if (index < invokedAt) throw new Violation('reads are linearizable', { index, invokedAt })
    this.#read.add(context)
    this.#finished = Math.max(this.#finished, index)
  }

  hasWritten(operation: number): boolean {
    return this.#written.has(operation)
  }

  hasRead(context: number): boolean {
    return this.#read.has(context)
  }
}
