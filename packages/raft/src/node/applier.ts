import type { Entry, Index, RaftInitialState, SnapshotMeta } from '../core/types.ts'
import { EntryType } from '../core/types.ts'
import type { ApplyResult, SnapshotSource, StateMachine } from '../ports.ts'

export interface ApplierDeps {
  readonly stateMachine: StateMachine
  /** The newest durable snapshot. */
  newestSnapshot(): Promise<SnapshotSource | undefined>
  /** Called after applying `entries`. `results` has one item per entry, undefined for entries other than commands. */
  onApplied(entries: readonly Entry[], results: readonly ApplyResult[]): void
  onRestored(meta: SnapshotMeta): void
  onFailed(err: unknown): void
}

/** Batch limits for one `apply` call, so that reads and snapshots are not delayed for long. */
const BATCH_ENTRIES_MAX = 512
const BATCH_BYTES_MAX = 1 << 20

type Job =
  | { readonly type: 'apply'; readonly entries: readonly Entry[] }
  | { readonly type: 'restore'; readonly index: Index }
  | { readonly type: 'call'; readonly run: () => Promise<void> }

/**
 * Makes all calls to the state machine, one at a time and in log order. Later entries can be written to disk while a
 * call is running.
 */
export class Applier {
  readonly #deps: ApplierDeps
  readonly #jobs: Job[] = []
  #isRunning = false
  #isStopped = false
  #onIdle: (() => void)[] = []
  #at: SnapshotMeta

  constructor(deps: ApplierDeps, at: SnapshotMeta) {
    this.#deps = deps
    this.#at = at
  }

  /**
   * The state machine's current position in the log (index, term and configuration), in the form of snapshot metadata.
   */
  get at(): SnapshotMeta {
    return this.#at
  }

  apply(entries: readonly Entry[]): void {
    // Small batches pile up behind a slow call. Merge them, since each call has a fixed overhead.
    const last = this.#jobs.at(-1)
    if (last?.type === 'apply') {
      this.#jobs.pop()
      this.#addBatches([...last.entries, ...entries])
    } else this.#addBatches(entries)
  }

  /** Restores the state machine from the newest snapshot, after a snapshot at `index` was installed. */
  restore(index: Index): void {
    // Drop the queued jobs that apply entries or restore a snapshot, because the new snapshot supersedes them.
    this.#jobs.splice(0, this.#jobs.length, ...this.#jobs.filter((job) => job.type === 'call'))
    this.#add({ type: 'restore', index })
  }

  /** Runs `run` between two batches, while nothing is being applied. */
  call(run: () => Promise<void>): void {
    this.#add({ type: 'call', run })
  }

  /** Resolves once no call to the state machine is in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#jobs.length = 0
    if (this.#isRunning) await new Promise<void>((resolve) => this.#onIdle.push(resolve))
  }

  #addBatches(entries: readonly Entry[]): void {
    for (let i = 0; i < entries.length;) {
      const end = batchEnd(entries, i)
      this.#add({ type: 'apply', entries: i === 0 && end === entries.length ? entries : entries.slice(i, end) })
      i = end
    }
  }

  #add(job: Job): void {
    if (this.#isStopped) return
    this.#jobs.push(job)
    if (!this.#isRunning) void this.#run()
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    try {
      for (let job = this.#jobs.shift(); job; job = this.#jobs.shift()) await this.#do(job)
    } catch (err) {
      this.#isStopped = true
      this.#jobs.length = 0
      this.#deps.onFailed(err)
    } finally {
      this.#isRunning = false
      for (const resolve of this.#onIdle.splice(0)) resolve()
    }
  }

  async #do(job: Job): Promise<void> {
    switch (job.type) {
      case 'apply':
        return this.#apply(job.entries)
      case 'restore':
        return this.#restore(job.index)
      case 'call':
        return job.run()
    }
  }

  async #restore(index: Index): Promise<void> {
    // The state machine may already have been restored from a newer snapshot.
    if (this.#at.index >= index) return
    const source = await this.#deps.newestSnapshot()
    if (!source || source.meta.index < index) throw new Error(`snapshot ${index} is missing`)
    try {
      await this.#deps.stateMachine.restore(source.meta, source.read())
    } finally {
      await source.close()
    }
    this.#at = source.meta
    this.#deps.onRestored(source.meta)
  }

  async #apply(entries: readonly Entry[]): Promise<void> {
    const results: ApplyResult[] = []
    for (let i = 0; i < entries.length;) {
      const end = runEnd(entries, i)
      const run = i === 0 && end === entries.length ? entries : entries.slice(i, end)
      for (const result of await this.#applyRun(run)) results.push(result)
      i = end
    }
    this.#deps.onApplied(entries, results)
  }

  /** Applies a run of entries that are either all commands or all non-commands. */
  async #applyRun(run: readonly Entry[]): Promise<readonly ApplyResult[]> {
    const { stateMachine } = this.#deps
    const last = run.at(-1)
    if (!last) return []
    let results: readonly ApplyResult[]
    if (last.type === EntryType.command) {
      results = await stateMachine.apply(run)
      if (results.length !== run.length) throw new Error(`${run.length} commands produced ${results.length} results`)
    } else {
      stateMachine.skipTo(last.index)
      results = run.map(() => undefined)
    }
    this.#at = advance(this.#at, run)
    return results
  }
}

/** The log position that a state machine reaches by applying `entries`, starting from position `at`. */
function advance(at: SnapshotMeta, entries: readonly Entry[]): SnapshotMeta {
  let { index, term, configuration, configurationIndex } = at
  for (const entry of entries) {
    index = entry.index
    term = entry.term
    if (!entry.configuration) continue
    configuration = entry.configuration
    configurationIndex = entry.index
  }
  return { index, term, configuration, configurationIndex }
}

const NO_SERVERS = { servers: [] }

/** The log position (index, term and configuration) up to which the state machine has applied entries at startup. */
export function positionOf({ snapshot, entries, applied }: RaftInitialState): SnapshotMeta {
  const start = snapshot ?? { index: 0, term: 0, configuration: NO_SERVERS, configurationIndex: 0 }
  return advance(
    start,
    entries.filter(({ index }) => index > start.index && index <= applied),
  )
}

function batchEnd(entries: readonly Entry[], from: number): number {
  let bytes = 0
  let end = from
  while (end < entries.length && end - from < BATCH_ENTRIES_MAX) {
    bytes += entries[end]?.data.length ?? 0
    if (bytes > BATCH_BYTES_MAX && end > from) break
    end++
  }
  return end
}

function runEnd(entries: readonly Entry[], from: number): number {
  const isCommand = entries[from]?.type === EntryType.command
  let end = from + 1
  while (end < entries.length && (entries[end]?.type === EntryType.command) === isCommand) end++
  return end
}
