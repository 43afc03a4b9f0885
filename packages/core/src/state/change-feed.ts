import { type AbortOptions, ClusterError, type Pin, type StateChange } from '@cluster/interface'
import type { Index } from '@cluster/raft'
import type { PinState } from './pin-state.ts'

export interface ChangeFeedDeps {
  readonly state: Pick<PinState, 'onChange' | 'appliedIndex'>
  /** Resolves when the state has everything that was committed before the call. */
  readonly catchUp?: (options: AbortOptions) => Promise<void>
  /** How many changes are remembered, and how many characters they may have in all. */
  readonly changesMax?: number
  readonly sizeMax?: number
}

const CHANGES_MAX = 32_768
const SIZE_MAX = 16 << 20
/** What a change counts besides its texts. */
const SIZE_BASE = 256
/** A reader gets so many changes at once. */
const BATCH = 256

/**
 * The latest changes of the pinset, for readers that follow them from any index on. All readers share one list. A
 * reader that falls behind its beginning is told to read the whole pinset again.
 */
export class ChangeFeed {
  readonly #state: ChangeFeedDeps['state']
  readonly #catchUp: ChangeFeedDeps['catchUp']
  readonly #changesMax: number
  readonly #sizeMax: number
  readonly #unsubscribe: () => void
  #changes: StateChange[] = []
  #size = 0
  /** How many were forgotten: the place of the first that is left. */
  #dropped = 0
  /** Changes up to here are not remembered. */
  #forgotten: Index
  readonly #waiting = new Set<() => void>()
  #isStopped = false

  constructor({ state, catchUp, changesMax = CHANGES_MAX, sizeMax = SIZE_MAX }: ChangeFeedDeps) {
    this.#state = state
    this.#catchUp = catchUp
    this.#changesMax = changesMax
    this.#sizeMax = sizeMax
    this.#forgotten = state.appliedIndex()
    this.#unsubscribe = state.onChange((changes) => this.#add(changes))
  }

  /**
   * Gives the changes after `since`, or from now on, in the order of the log, and does not end. `replaced` means that
   * changes are missing, and the whole pinset has to be read. Throws STOPPED.
   */
  async *read({ since, signal }: { since?: Index } & AbortOptions = {}): AsyncGenerator<readonly StateChange[]> {
    const isKnown = since === undefined || (await this.#reaches(since, signal))
    let at = since === undefined ? this.#end : isKnown ? this.#placeBehind(since) : -1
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
        // A reader that comes from a peer that is ahead has some of them already.
        const news = since === undefined || !isKnown ? batch : batch.filter(({ index }) => index > since)
        if (news.length > 0) yield news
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
   * Whether `index` is from this log. If it is not applied here, the reader may come from a peer that is ahead, so this
   * peer first catches up. If it still does not reach the index, that is from another log, as before an import. Without
   * a leader it cannot catch up. In both cases the reader has to read the whole pinset, which is always right.
   */
  async #reaches(index: Index, signal: AbortSignal | undefined): Promise<boolean> {
    if (index > this.#state.appliedIndex()) await this.#catchUp?.(signal ? { signal } : {}).catch(() => undefined)
    return index <= this.#state.appliedIndex()
  }

  /** The place of the first change after `index`; -1 if changes in between are forgotten. */
  #placeBehind(index: Index): number {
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
    if (this.#changes.length > this.#changesMax || this.#size > this.#sizeMax) this.#forget()
    this.#wake()
  }

  /** Removes many old changes at once, since each removal moves all others. */
  #forget(): void {
    let count = Math.max(0, this.#changes.length - this.#changesMax) + (this.#changesMax >> 3)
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

const sizeOf = (change: StateChange): number => SIZE_BASE + (change.type === 'pin' ? textOf(change.pin) : 0)

const textOf = ({ name, metadata, origins, allocations }: Pin): number => {
  let size = name.length + 64 * allocations.length
  for (const [key, value] of Object.entries(metadata)) size += key.length + value.length
  for (const origin of origins) size += origin.length
  return size
}
