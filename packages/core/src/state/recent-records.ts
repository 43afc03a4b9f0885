import type { CidText } from '@cluster/interface'

/** Maximum cached records, which take about a megabyte. */
const CAPACITY = 4_096

/**
 * A cache of recently read or written records, with undefined for a CID that has none. A new pin is looked up four
 * times within milliseconds: for validation, for counting, by the tracker, and for its status. A LevelDB lookup costs
 * ten times as much CPU time as decoding the record.
 */
export class RecentRecords {
  /**
   * Two generations: when the newer is full, the older is dropped. With a single Map, finding the oldest entry would
   * make V8 walk over all entries deleted before it.
   */
  #newer = new Map<CidText, Uint8Array | undefined>()
  #older = new Map<CidText, Uint8Array | undefined>()

  /** Also true for a CID that is known to have no record. */
  has(cid: CidText): boolean {
    return this.#newer.has(cid) || this.#older.has(cid)
  }

  get(cid: CidText): Uint8Array | undefined {
    return (this.#newer.has(cid) ? this.#newer : this.#older).get(cid)
  }

  set(cid: CidText, record: Uint8Array | undefined): void {
    if (this.#newer.set(cid, record).size < CAPACITY / 2) return
    this.#older = this.#newer
    this.#newer = new Map()
  }

  clear(): void {
    this.#newer.clear()
    this.#older.clear()
  }
}
