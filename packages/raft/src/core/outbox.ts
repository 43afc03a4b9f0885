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

/**
 * A disk write in progress, and the state that will be durable when it completes. `lastIndex` excludes any entries that
 * were truncated after the write started.
 */
interface PendingWrite {
  readonly seq: number
  lastIndex: Index
  readonly term: Term
  /** The tick at which the write was issued. */
  readonly at: number
}

export interface SoftState {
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

const emptyCollected = (): Collected => ({
  messages: [],
  messagesAfterPersist: [],
  snapshotsToSend: [],
  reads: [],
  proposed: [],
  refused: [],
  trace: [],
})

/** Collects the messages and disk writes for the core's next output, and tracks the writes that are in flight. */
export class Outbox {
  #collected = emptyCollected()
  #entries: Entry[] = []
  #truncateFrom: Index | undefined
  #snapshot: SnapshotMeta | undefined
  #hardState: HardState | undefined
  /** The last index on disk once all issued writes complete. */
  #writtenTo: Index
  #pending: PendingWrite[] = []
  #seq = 0
  #softState: SoftState

  constructor(writtenTo: Index, softState: SoftState) {
    this.#writtenTo = writtenTo
    this.#softState = softState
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
    // A snapshot replaces the log, so the disk writes still in progress belong to the old log. They must not mark any
    // entry as durable when they complete.
    for (const write of this.#pending) write.lastIndex = 0
  }

  take(log: RaftLog, softState: SoftState, now: number): RaftOutput | undefined {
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
      isSame(softState, this.#softState) &&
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
      role: softState.role,
      leader: softState.leader,
      term: softState.term,
    }
    if (writes) {
      this.#pending.push({ seq, lastIndex: log.lastIndex, term: softState.term, at: now })
      this.#writtenTo = log.lastIndex
    }
    this.#collected = emptyCollected()
    this.#entries = []
    this.#truncateFrom = undefined
    this.#snapshot = undefined
    this.#hardState = undefined
    this.#softState = softState
    return output
  }

  /**
   * Marks the writes up to `seq` as complete. Returns the durable last index and term, or undefined if no such write
   * was pending.
   */
  persisted(seq: number): { lastIndex: Index; term: Term } | undefined {
    let newest: PendingWrite | undefined
    for (let first = this.#pending[0]; first !== undefined && first.seq <= seq; first = this.#pending[0]) {
      newest = this.#pending.shift()
    }
    return newest
  }

  /** The tick at which the oldest in-flight write was issued. */
  get writingSince(): number | undefined {
    return this.#pending[0]?.at
  }

  /** The sequence number of the latest output. */
  get seq(): number {
    return this.#seq
  }
}

function isSame(a: SoftState, b: SoftState): boolean {
  return a.role === b.role && a.leader === b.leader && a.term === b.term
}
