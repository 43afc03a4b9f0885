import type { CidText } from '@cluster/interface'

/** So many records are kept at most, which takes about a megabyte. */
const REMEMBERED = 4_096

/**
 * The records that were read or written last; undefined for a CID that has none. A new pin is looked up four times
 * within milliseconds: to check it, to count it, by the tracker, and for its status. A lookup in LevelDB takes ten
 * times the processor time of decoding the record.
 */
export class RecentRecords {
  /**
   * When the newer half is full, the older one is dropped. To find the oldest entry of one Map, V8 would walk over all
   * entries that were deleted before it.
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
    if (this.#newer.set(cid, record).size < REMEMBERED / 2) return
    this.#older = this.#newer
    this.#newer = new Map()
  }

  clear(): void {
    this.#newer.clear()
    this.#older.clear()
  }
}
