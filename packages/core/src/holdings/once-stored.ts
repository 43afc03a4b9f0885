import { type CidText, type Clock, type Logger, millisOf, type Pin } from '@cluster/interface'
import { type JsonFiles, SavedState } from '@cluster/runtime'
import * as z from 'zod'
import { predates } from './last-confirmed.ts'
import { minimumOf } from './observed.ts'

/** The most exceptions of each kind. Beyond that, pins that have been stored are forgotten, and never the reverse. */
export const LISTED_MAX = 50_000

/** The pins from before `at` have been stored, except for `lacking`, and so have the `later` ones. Times are Unix milliseconds. */
const storedPins = z.object({
  at: z.number(),
  lacking: z.array(z.string()),
  later: z.array(z.tuple([z.string(), z.number()])),
})

export interface OnceStoredDeps {
  readonly files: JsonFiles | undefined
  readonly clock: Pick<Clock, 'now'>
  readonly logger: Logger
}

type Written = Pick<Pin, 'cid' | 'timestamp'>

export interface Count extends Disposable {
  /** Call this with the pins that are not stored and that `has` denies, or with undefined if those are unknown. More than `LISTED_MAX` need not be complete. */
  end(neverStored: ReadonlySet<CidText> | undefined): void
}

/** Remembers which pins have had their minimum of replicas (docs/internals/replication.md#pins-that-were-stored). */
export class OnceStored {
  readonly #deps: OnceStoredDeps
  readonly #state: SavedState<z.output<typeof storedPins>>
  #at = 0
  #lacking = new Set<CidText>()
  /** With their timestamps. */
  #later = new Map<CidText, number>()
  /** For each running count, the pins that have been written since it began, and that it may miss. */
  readonly #counts = new Set<Set<CidText>>()
  /** The latest timestamp of a written pin. Once `#at` has passed it, an idle peer has nothing to save. */
  #newest: number
  #isStopped = false

  constructor(deps: OnceStoredDeps) {
    this.#deps = deps
    this.#state = new SavedState(deps.files, 'stored-pins.json', storedPins)
    this.#newest = deps.clock.now()
  }

  async load(): Promise<void> {
    try {
      const { at, lacking, later } = await this.#state.read({ at: 0, lacking: [], later: [] })
      this.#at = at
      this.#lacking = new Set(lacking)
      this.#later = new Map(later)
    } catch (err) {
      this.#deps.logger.warn('cannot read which pins have had their replicas', { err })
    }
  }

  stop(): Promise<void> {
    this.#save()
    this.#isStopped = true
    return this.#state.settled()
  }

  has(pin: Written): boolean {
    return this.#later.get(pin.cid) === timeOf(pin) || (predates(pin, this.#at) && !this.#lacking.has(pin.cid))
  }

  /** Call this with a pin that is stored. */
  add(pin: Written): void {
    if (!this.has(pin) && this.#later.size < LISTED_MAX) this.#later.set(pin.cid, timeOf(pin))
  }

  /** Call this when a pin is written, with the pin that it overwrites. */
  written(pin: Pin, before: Pin | undefined): void {
    this.#newest = Math.max(this.#newest, timeOf(pin))
    if (before !== undefined && this.has(before) && !asksForMore(pin, before)) this.add(pin)
    else this.#forget(pin)
  }

  #forget(pin: Pin): void {
    const { cid } = pin
    this.#later.delete(cid)
    for (const written of this.#counts) if (written.size <= LISTED_MAX) written.add(cid)
    // A restored pin, or one from a peer whose clock is behind, looks older than it is.
    if (!this.has(pin)) return
    if (this.#lacking.size < LISTED_MAX) this.#lacking.add(cid)
    else this.#at = timeOf(pin)
  }

  /** Call this before the survey for a count of all replicas. */
  beginCount(): Count {
    const at = Math.floor(this.#deps.clock.now())
    const written = new Set<CidText>()
    this.#counts.add(written)
    return {
      end: (neverStored) => {
        if (neverStored !== undefined) this.#advance(at, neverStored.union(written))
        this.#save()
      },
      [Symbol.dispose]: () => void this.#counts.delete(written),
    }
  }

  #advance(at: number, lacking: Set<CidText>): void {
    if (lacking.size > LISTED_MAX) return
    this.#at = Math.max(this.#at, Math.min(at, this.#newest + SECOND_MS))
    this.#lacking = lacking
    for (const [cid, time] of this.#later)
      if (time + SECOND_MS <= this.#at && !lacking.has(cid)) this.#later.delete(cid)
  }

  #save(): void {
    if (this.#isStopped) return
    // A failing disk is reported by the stores that matter more.
    this.#state
      .write({ at: this.#at, lacking: [...this.#lacking], later: [...this.#later] })
      .catch((err: unknown) => this.#deps.logger.debug('cannot save which pins have had their replicas', { err }))
  }
}

const SECOND_MS = 1_000

/** Peers store whole seconds. */
const timeOf = ({ timestamp = 0n }: Written): number => Math.floor(millisOf(timestamp) / SECOND_MS) * SECOND_MS

/** Factor -1 needs two replicas at most. */
const asksForMore = (pin: Pin, before: Pin): boolean => {
  const needs = (each: Pin) => (minimumOf(each) > 0 ? minimumOf(each) : 2)
  return pin.maxDepth !== before.maxDepth || needs(pin) > needs(before)
}
