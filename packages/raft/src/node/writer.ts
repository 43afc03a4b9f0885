import type { Entry, HardState, Index, Message, RaftOutput, SnapshotMeta } from '../core/types.ts'
import type { StorageWrite } from '../ports.ts'

export interface WriterDeps {
  /** Writes to disk atomically. */
  write(write: StorageWrite): Promise<void>
  /** Replaces the log with a received snapshot. `hardState` has already been persisted when this is called. */
  install(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void>
  /** All outputs up to `seq` are on disk, so these messages may be sent. */
  onDurable(seq: number, messages: readonly Message[]): void
  onFailed(err: unknown): void
}

/** Maximum entry bytes per write, to avoid blocking the event loop. */
const WRITE_BYTES_MAX = 2 << 20

/** Persists outputs in order, one write at a time. Queued outputs are merged into the next write (group commit). */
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

  /** Resolves when the current write has finished. Queued outputs are discarded. */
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
        // Update `#isWriting` before calling `onDurable`, which may read it.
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
      // Write the hard state first. Otherwise a crash could leave the new snapshot with an older term or no group ID.
      if (hardState) await this.#deps.write({ truncateFrom: undefined, entries: [], hardState })
      await this.#deps.install(snapshot, hardState)
    }
    const write = merge(outputs)
    if (snapshotOutput ? write.entries.length > 0 : !isEmpty(write)) await this.#deps.write(write)
  }

  /** Dequeues the outputs for the next write. An output with a snapshot is written on its own. */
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

/** Merges consecutive outputs into one equivalent write. */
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
