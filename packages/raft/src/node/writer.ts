import type { Entry, HardState, Index, Message, RaftOutput, SnapshotMeta } from '../core/types.ts'
import type { StorageWrite } from '../ports.ts'

export interface WriterDeps {
  /** Writes to disk: after a crash all of it is there, or nothing. */
  write(write: StorageWrite): Promise<void>
  /** Replaces the log by a snapshot that was received. The hard state that belongs to it is on disk before. */
  install(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void>
  /** All outputs up to `seq` are on disk, so these messages may be sent. */
  onDurable(seq: number, messages: readonly Message[]): void
  onFailed(err: unknown): void
}

/** One write has no more bytes of entries than this, so that it does not hold up the event loop. */
const WRITE_BYTES_MAX = 2 << 20

/** Writes outputs to disk in their order, one write at a time. All outputs that wait go into the next write together. */
export class Writer {
  readonly #deps: WriterDeps
  #waiting: RaftOutput[] = []
  #isWriting = false
  #isStopped = false
  #onIdle: (() => void)[] = []

  constructor(deps: WriterDeps) {
    this.#deps = deps
  }

  get isWriting(): boolean {
    return this.#isWriting
  }

  add(output: RaftOutput): void {
    if (this.#isStopped) return
    if (!this.#isWriting && !needsWrite(output)) {
      this.#deps.onDurable(output.seq, output.messagesAfterPersist)
      return
    }
    this.#waiting.push(output)
    if (!this.#isWriting) void this.#run()
  }

  /** Resolves when the write that is under way has ended. Outputs that wait are not written any more. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#waiting = []
    if (this.#isWriting) await new Promise<void>((resolve) => this.#onIdle.push(resolve))
  }

  async #run(): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#isWriting) {
        const outputs = this.#take()
        await this.#write(outputs)
        // Before the callback, which may check whether a write is under way.
        this.#isWriting = this.#waiting.length > 0
        if (this.#isStopped) break
        const messages = outputs.flatMap((output) => output.messagesAfterPersist)
        this.#deps.onDurable(outputs.at(-1)?.seq ?? 0, messages)
      }
    } catch (err) {
      this.#isStopped = true
      this.#isWriting = false
      this.#waiting = []
      this.#deps.onFailed(err)
    }
    for (const resolve of this.#onIdle.splice(0)) resolve()
  }

  async #write(outputs: readonly RaftOutput[]): Promise<void> {
    const snapshotOutput = outputs.find(({ snapshot }) => snapshot)
    if (snapshotOutput?.snapshot) {
      const { snapshot, hardState } = snapshotOutput
      // The hard state comes first. Otherwise a crash in between could leave a new snapshot with an older term, or
      // without the name of the group.
      if (hardState) await this.#deps.write({ truncateFrom: undefined, entries: [], hardState })
      await this.#deps.install(snapshot, hardState)
    }
    const write = merge(outputs)
    if (snapshotOutput ? write.entries.length > 0 : !isEmpty(write)) await this.#deps.write(write)
  }

  /** The outputs of the next write. An output with a snapshot is written by itself. */
  #take(): readonly RaftOutput[] {
    let count = 0
    let bytes = 0
    for (const output of this.#waiting) {
      for (const entry of output.entries) bytes += entry.data.length
      if (count > 0 && (output.snapshot || bytes > WRITE_BYTES_MAX)) break
      count++
      if (output.snapshot) break
    }
    return this.#waiting.splice(0, count)
  }
}

const needsWrite = ({ snapshot, truncateFrom, entries, hardState }: RaftOutput): boolean =>
  snapshot !== undefined || truncateFrom !== undefined || entries.length > 0 || hardState !== undefined

const isEmpty = ({ truncateFrom, entries, hardState }: StorageWrite): boolean =>
  truncateFrom === undefined && entries.length === 0 && hardState === undefined

/** One write with the same effect as these outputs one after the other. */
export function merge(outputs: readonly Pick<RaftOutput, 'truncateFrom' | 'entries' | 'hardState'>[]): StorageWrite {
  const [only] = outputs
  if (only && outputs.length === 1) return only
  let truncateFrom: Index | undefined
  let entries: Entry[] = []
  let hardState: HardState | undefined
  for (const output of outputs) {
    const from = output.truncateFrom
    if (from !== undefined) {
      truncateFrom = Math.min(truncateFrom ?? from, from)
      entries = entries.filter(({ index }) => index < from)
    }
    for (const entry of output.entries) entries.push(entry)
    hardState = output.hardState ?? hardState
  }
  return { truncateFrom, entries, hardState }
}
