import type { RaftLog } from './log.ts'
import type {
  Entry,
  HardState,
  Index,
  Message,
  NodeId,
  Proposed,
  RaftOutput,
  ReadState,
  Refusal,
  Role,
  SnapshotMeta,
  SnapshotToSend,
  Term,
  TraceEvent,
} from './types.ts'

/** A write that is under way, and what will be on disk after it. Entries that the log has deleted since do not count. */
interface PendingWrite {
  readonly seq: number
  lastIndex: Index
  readonly term: Term
  /** The tick at which it was handed out. */
  readonly at: number
}

export interface Standing {
  readonly role: Role
  readonly leader: NodeId | undefined
  readonly term: Term
}

interface Collected {
  messages: Message[]
  messagesAfterPersist: Message[]
  snapshotsToSend: SnapshotToSend[]
  reads: ReadState[]
  proposed: Proposed[]
  refused: Refusal[]
  trace: TraceEvent[]
}

const nothing = (): Collected => ({
  messages: [],
  messagesAfterPersist: [],
  snapshotsToSend: [],
  reads: [],
  proposed: [],
  refused: [],
  trace: [],
})

/** Collects the next output, and remembers which writes are under way. */
export class Outbox {
  #collected = nothing()
  #entries: Entry[] = []
  #truncateFrom: Index | undefined
  #snapshot: SnapshotMeta | undefined
  #hardState: HardState | undefined
  /** Where the log on disk ends after the writes that were handed out. */
  #writtenTo: Index
  #pending: PendingWrite[] = []
  #seq = 0
  #standing: Standing

  constructor(writtenTo: Index, standing: Standing) {
    this.#writtenTo = writtenTo
    this.#standing = standing
  }

  send(message: Message): void {
    this.#collected.messages.push(message)
  }
  sendAfterPersist(message: Message): void {
    this.#collected.messagesAfterPersist.push(message)
  }
  sendSnapshot(wanted: SnapshotToSend): void {
    this.#collected.snapshotsToSend.push(wanted)
  }
  read(state: ReadState): void {
    this.#collected.reads.push(state)
  }
  propose(proposed: Proposed): void {
    this.#collected.proposed.push(proposed)
  }
  refuse(refusal: Refusal): void {
    this.#collected.refused.push(refusal)
  }
  trace(text: string, data: TraceEvent['data']): void {
    this.#collected.trace.push({ text, data })
  }

  saveHardState(hardState: HardState): void {
    this.#hardState = hardState
  }

  saveEntry(entry: Entry): void {
    this.#entries.push(entry)
  }

  truncateFrom(index: Index): void {
    this.#entries = this.#entries.filter((entry) => entry.index < index)
    if (index <= this.#writtenTo) this.#truncateFrom = Math.min(this.#truncateFrom ?? index, index)
    for (const write of this.#pending) write.lastIndex = Math.min(write.lastIndex, index - 1)
  }

  saveSnapshot(meta: SnapshotMeta): void {
    this.#snapshot = meta
    this.#entries = []
    this.#truncateFrom = undefined
    // What is still being written belongs to the log that the snapshot replaces.
    for (const write of this.#pending) write.lastIndex = 0
  }

  take(log: RaftLog, standing: Standing, now: number): RaftOutput | undefined {
    const committed = log.takeCommitted()
    const writes =
      this.#entries.length > 0 ||
      this.#truncateFrom !== undefined ||
      this.#snapshot !== undefined ||
      this.#hardState !== undefined
    const { messages, messagesAfterPersist, snapshotsToSend, reads, proposed, refused, trace } = this.#collected
    const idle =
      !writes &&
      committed.length === 0 &&
      isSame(standing, this.#standing) &&
      messages.length + messagesAfterPersist.length + snapshotsToSend.length === 0 &&
      reads.length + proposed.length + refused.length + trace.length === 0
    if (idle) return undefined
    const seq = ++this.#seq
    const output: RaftOutput = {
      seq,
      snapshot: this.#snapshot,
      truncateFrom: this.#truncateFrom,
      entries: this.#entries,
      hardState: this.#hardState,
      messages,
      messagesAfterPersist,
      snapshotsToSend,
      reads,
      proposed,
      refused,
      trace,
      committed,
      role: standing.role,
      leader: standing.leader,
      term: standing.term,
    }
    if (writes) {
      this.#pending.push({ seq, lastIndex: log.lastIndex, term: standing.term, at: now })
      this.#writtenTo = log.lastIndex
    }
    this.#collected = nothing()
    this.#entries = []
    this.#truncateFrom = undefined
    this.#snapshot = undefined
    this.#hardState = undefined
    this.#standing = standing
    return output
  }

  /**
   * The writes up to `seq` are done. Gives what is on disk now: the end of the log, and the term. Undefined if there
   * were none.
   */
  persisted(seq: number): { lastIndex: Index; term: Term } | undefined {
    let newest: PendingWrite | undefined
    for (let first = this.#pending[0]; first !== undefined && first.seq <= seq; first = this.#pending[0]) {
      newest = this.#pending.shift()
    }
    return newest
  }

  /** The tick at which the oldest write was handed out that is not done. */
  get writingSince(): number | undefined {
    return this.#pending[0]?.at
  }

  /** The highest number given to an output. */
  get seq(): number {
    return this.#seq
  }
}

function isSame(a: Standing, b: Standing): boolean {
  return a.role === b.role && a.leader === b.leader && a.term === b.term
}
