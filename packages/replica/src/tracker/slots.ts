import type { Admits } from './fair-queue.ts'
import type { Operation } from './operation.ts'
import type { Run } from './run.ts'

/**
 * The number of stalled pins that may keep running in addition to the active ones, as a multiple of `concurrentPins`.
 */
const STALLED_FACTOR = 4

export type SlotsView = Omit<Slots, 'runs'> & { readonly runs: ReadonlyMap<Run, Operation> }

/**
 * One concurrency pool for IPFS pin requests. A stalled request keeps running, but no longer counts against the limit.
 */
export class Slots {
  readonly runs = new Map<Run, Operation>()
  readonly #count: number

  constructor(concurrentPins: number) {
    this.#count = concurrentPins
  }

  hasRoomFor(account: string): boolean {
    return !this.isCrowded && this.admission()(account)
  }

  /** Which accounts may start a pin now, unless the pool `isCrowded`. */
  admission(): Admits {
    return this.#admission(this.#count, ({ stalled }) => !stalled)
  }

  /**
   * Which accounts may start a deferred pin, such as a retry. Deferred pins may use at most half of the pool, so that a
   * new pin does not have to wait until one of them stalls.
   */
  deferredAdmission(): Admits {
    return this.#admission(Math.ceil(this.#count / 2), ({ stalled, isDeferred }) => !stalled && isDeferred)
  }

  /**
   * The attempt to abort to make room in a crowded pool, unless one is ending already: a stalled one of the account
   * that has the most. The attempts that have stalled longest are spared, so that they can reach `pin_timeout` and
   * fail. Otherwise, with a long queue, a pin would take hours to time out.
   */
  victim(): Run | undefined {
    if (this.runs.keys().some(({ request }) => request.isAborted)) return undefined
    const running = this.#runsByAccount(() => true)
    const [victim] = [...this.runs]
      .filter(([{ stalled }]) => stalled)
      .sort(([a], [b]) => a.lastProgress - b.lastProgress)
      .slice(this.#count)
      .sort(([, a], [, b]) => (running.get(b.target.account) ?? 0) - (running.get(a.target.account) ?? 0))
    return victim?.[0]
  }

  /** Whether so many attempts are running, including stalled ones, that no more may start. */
  get isCrowded(): boolean {
    return this.runs.size >= this.#count * (1 + STALLED_FACTOR)
  }

  /**
   * Admits an account while fewer than `limit` attempts count against it. The attempts of another account count only up
   * to an equal share of the limit. So slow pins cannot lock the other accounts out, and need not be aborted either.
   */
  #admission(limit: number, counts: (run: Run) => boolean): Admits {
    if (this.runs.size < limit) return () => true
    const running = this.#runsByAccount(counts)
    const admits = (account: string | undefined): boolean => {
      const own = (account === undefined ? undefined : running.get(account)) ?? 0
      const accounts = running.size + (own === 0 ? 1 : 0)
      // Even if there is only one slot, a single account does not keep out all others.
      if (own === 0 && accounts === 2) return true
      // Count in fractions of a slot, so that a share is a whole number.
      let used = own * accounts
      for (const [other, runs] of running)
        if (other !== account) used += Math.min(runs * accounts, Math.max(limit, accounts))
      return used <= (limit - 1) * accounts
    }
    const admitsNewcomer = admits(undefined)
    return (account) => (running.has(account) ? admits(account) : admitsNewcomer)
  }

  #runsByAccount(counts: (run: Run) => boolean): ReadonlyMap<string, number> {
    const running = new Map<string, number>()
    for (const [run, { target }] of this.runs)
      if (counts(run)) running.set(target.account, (running.get(target.account) ?? 0) + 1)
    return running
  }
}
