import type { AbortOptions, CidText, Pin, StateChange, StateReader } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { needsReplicas } from './suspects.ts'

/** The pinset is scanned again only when so many pins of one kind have gone, and no new one has taken their place. */
export const SAMPLE_MAX = 1_000

/** Some of the pins that have a certain number of allocations. */
interface Sample {
  readonly cids: Set<CidText>
  /** Whether further pins did not fit. */
  hasMore: boolean
}

type Samples = Map<number, Sample>

/**
 * Which numbers of allocations occur in the pinset, with 0 for the pins on all peers. A healthy pin has that many replicas,
 * so this tells the fewest without reading healthy pins. A change does not say what it overwrites, so there are no exact
 * counts: a sample of pins proves that a number occurs.
 */
export class AllocationCounts {
  readonly #state: StateReader
  #index: { samples: Samples; writtenDuringScan: CidSet | undefined } | undefined
  #last: Promise<unknown> = Promise.resolve()

  constructor(state: StateReader) {
    this.#state = state
  }

  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      if (change.type === 'replaced') this.#index = undefined
      else if (this.#index !== undefined) {
        const { samples, writtenDuringScan } = this.#index
        const cid = change.type === 'pin' ? change.pin.cid : change.cid
        writtenDuringScan?.add(cid)
        for (const { cids } of samples.values()) cids.delete(cid)
        if (change.type === 'pin') add(samples, change.pin)
      }
    }
  }

  list(options: AbortOptions): Promise<readonly number[]> {
    const listing = this.#last.then(() => this.#list(options))
    // The error goes to this caller only. The next call just waits for this one to settle.
    this.#last = listing.catch(() => undefined)
    return listing
  }

  async #list(options: AbortOptions): Promise<readonly number[]> {
    if (this.#index?.samples.values().some(({ cids, hasMore }) => hasMore && cids.size === 0)) this.#index = undefined
    while (this.#index === undefined) await this.#scan(options)
    // A sample that has run empty during the scan still counts, which can only understate the replicas.
    return [...this.#index.samples].flatMap(([count, { cids, hasMore }]) => (hasMore || cids.size > 0 ? count : []))
  }

  async #scan(options: AbortOptions): Promise<void> {
    const written = new CidSet()
    const index = { samples: new Map(), writtenDuringScan: written as CidSet | undefined }
    this.#index = index
    try {
      if (this.#state.count === 0) return
      for await (const pins of this.#state.list(options))
        for (const pin of pins) if (!written.has(pin.cid)) add(index.samples, pin)
    } catch (err) {
      this.#index = undefined
      throw err
    } finally {
      index.writtenDuringScan = undefined
      written.clear()
    }
  }
}

function add(samples: Samples, pin: Pin): void {
  if (!needsReplicas(pin)) return
  const sample = samples.get(pin.allocations.length) ?? { cids: new Set(), hasMore: false }
  samples.set(pin.allocations.length, sample)
  if (sample.cids.size < SAMPLE_MAX) sample.cids.add(pin.cid)
  else sample.hasMore = true
}
