import { type AbortOptions, ClusterError, type Pin, type StateChange } from '@cluster/interface'
import type { PinStore } from './pin-store.ts'

export interface ChangeFeedDeps {
  readonly state: Pick<PinStore, 'onChange' | 'appliedIndex'>
  /** Resolves when the local pinset has applied everything that was committed before the call. */
  readonly catchUp?: (options: AbortOptions) => Promise<void>
  /** Whether the pinset is being filled for the first time. Few changes are retained then, since it cannot be listed yet. */
  readonly isFilling?: () => boolean
  /** Limits on the retained changes: their number, and their total size in characters. */
  readonly changesMax?: number
  readonly sizeMax?: number
}

const CHANGES_MAX = 32_768
const FILLING_CHANGES_MAX = 1_024
const SIZE_MAX = 16 << 20
/**
 * A fixed overhead per change. For the size limit, each retained change counts as this value plus the length of its
 * strings.
 */
const SIZE_BASE = 256
/** Maximum changes per batch for a reader. */
const BATCH = 256

/**
 * Buffers the latest pinset changes, so that a reader can follow them starting at any log index. All readers share one
 * buffer. A reader that falls behind the start of the buffer is told to read the whole pinset again.
 */
export class ChangeFeed {
  readonly #state: ChangeFeedDeps['state']
  readonly #catchUp: ChangeFeedDeps['catchUp']
  readonly #changesMax: () => number
  readonly #sizeMax: number
  readonly #unsubscribe: () => void
  #changes: StateChange[] = []
  #size = 0
  /**
   * The number of changes dropped from the buffer so far. It is also the absolute position of the first retained
   * change.
   */
  #dropped = 0
  /** Changes up to this log index are no longer retained. */
  #forgotten: number
  readonly #waiting = new Set<() => void>()
  #isStopped = false

  constructor({ state, catchUp, isFilling, changesMax = CHANGES_MAX, sizeMax = SIZE_MAX }: ChangeFeedDeps) {
    this.#state = state
    this.#catchUp = catchUp
    this.#changesMax = () => (isFilling?.() ? Math.min(changesMax, FILLING_CHANGES_MAX) : changesMax)
    this.#sizeMax = sizeMax
    this.#forgotten = state.appliedIndex()
    this.#unsubscribe = state.onChange((changes) => this.#add(changes))
  }

  /**
   * Yields the changes after `since` (or from now on) in log order, indefinitely. `replaced` means that changes were
   * missed and the whole pinset has to be read again. Throws STOPPED.
   */
  async *read({
    since,
    signal,
  }: { since?: number | undefined } & AbortOptions = {}): AsyncGenerator<readonly StateChange[]> {
    const isKnown = since === undefined || (await this.#reaches(since, signal))
    let at = since === undefined ? this.#end : isKnown ? this.#positionAfter(since) : -1
    for (;;) {
      signal?.throwIfAborted()
      if (this.#isStopped) throw new ClusterError('STOPPED', {})
      if (at < this.#dropped) {
        at = this.#end
        yield [{ type: 'replaced', index: this.#state.appliedIndex() }]
      } else if (at === this.#end) {
        await this.#until(signal)
      } else {
        const start = at - this.#dropped
        const batch = this.#changes.slice(start, start + BATCH)
        at += batch.length
        // Skip the changes up to log index `since`. The reader may have received them from another peer, which is
        // further ahead in the log than this one.
        const unseen = since === undefined || !isKnown ? batch : batch.filter(({ index }) => index > since)
        if (unseen.length > 0) yield unseen
      }
    }
  }

  stop(): void {
    this.#unsubscribe()
    this.#isStopped = true
    this.#wake()
  }

  get #end(): number {
    return this.#dropped + this.#changes.length
  }

  /**
   * Whether a reader's `index` belongs to this peer's log. If this peer has not applied that index yet, it first
   * catches up, because the reader may come from a peer that is ahead. If the index is still not applied, returns
   * false: either there is no leader, or the index is from another log (for example from before an import). The reader
   * then has to read the whole pinset, which is always safe.
   */
  async #reaches(index: number, signal: AbortSignal | undefined): Promise<boolean> {
    if (index > this.#state.appliedIndex()) await this.#catchUp?.(signal ? { signal } : {}).catch(() => undefined)
    return index <= this.#state.appliedIndex()
  }

  /**
   * The position of the first change after log index `index`, or -1 if changes after that index have already been
   * dropped.
   */
  #positionAfter(index: number): number {
    if (index < this.#forgotten) return -1
    let [low, high] = [0, this.#changes.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#changes[middle]?.index ?? 0) > index) high = middle
      else low = middle + 1
    }
    return this.#dropped + low
  }

  #add(changes: readonly StateChange[]): void {
    for (const change of changes) {
      this.#changes.push(change)
      this.#size += sizeOf(change)
    }
    const changesMax = this.#changesMax()
    if (this.#changes.length > changesMax || this.#size > this.#sizeMax) this.#forget(changesMax)
    this.#wake()
  }

  /** Drops old changes in bulk, since each removal shifts the whole array. */
  #forget(changesMax: number): void {
    let count = Math.max(0, this.#changes.length - changesMax) + (changesMax >> 3)
    let size = this.#changes.slice(0, count).reduce((sum, change) => sum + sizeOf(change), 0)
    for (; this.#size - size > this.#sizeMax && count < this.#changes.length; count++) {
      const change = this.#changes[count]
      if (change !== undefined) size += sizeOf(change)
    }
    const gone = this.#changes.splice(0, count)
    this.#forgotten = gone.at(-1)?.index ?? this.#forgotten
    this.#dropped += gone.length
    this.#size -= size
  }

  #until(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        this.#waiting.delete(wake)
        signal?.removeEventListener('abort', wake)
        resolve()
      }
      this.#waiting.add(wake)
      signal?.addEventListener('abort', wake, { once: true })
    })
  }

  #wake(): void {
    for (const wake of [...this.#waiting]) wake()
  }
}

const sizeOf = (change: StateChange): number => SIZE_BASE + (change.type === 'pin' ? stringSizeOf(change.pin) : 0)

const stringSizeOf = ({ name, metadata, origins, allocations }: Pin): number => {
  let size = name.length + 64 * allocations.length
  for (const [key, value] of Object.entries(metadata)) size += key.length + value.length
  for (const origin of origins) size += origin.length
  return size
}
