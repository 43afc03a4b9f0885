import type { CidText } from '@cluster/interface'

/** Maximum cached records. Without metadata, they take about a megabyte. */
const CAPACITY = 4_096
const BYTES_MAX = 4 << 20

/**
 * A cache of recently read or written pin records, with undefined for a CID that is not pinned. It pays off because a
 * new pin is looked up four times within milliseconds (for validation, for counting, by the tracker, and for its
 * status), and a LevelDB lookup costs ten times as much CPU time as decoding the record.
 */
export class RecentRecords {
  /**
   * The cache has two generations: when the newer Map is full, the older one is dropped. With a single Map, finding the
   * oldest entry would make V8 walk over all entries deleted before it.
   */
  #newer = new Map<CidText, Uint8Array | undefined>()
  #older = new Map<CidText, Uint8Array | undefined>()
  #newerBytes = 0

  /** Whether the CID is cached. This is also true if the cache only knows that the CID is not pinned. */
  has(cid: CidText): boolean {
    return this.#newer.has(cid) || this.#older.has(cid)
  }

  get(cid: CidText): Uint8Array | undefined {
    return (this.#newer.has(cid) ? this.#newer : this.#older).get(cid)
  }

  set(cid: CidText, record: Uint8Array | undefined): void {
    this.#newerBytes += record?.length ?? 0
    // A view would keep its whole 64 kB pool in memory. The `slice` of a Buffer would not copy.
    const isView = record !== undefined && record.length < record.buffer.byteLength
    const own = isView ? Uint8Array.prototype.slice.call(record) : record
    if (this.#newer.set(cid, own).size < CAPACITY / 2 && this.#newerBytes < BYTES_MAX / 2) return
    this.#newerBytes = 0
    this.#older = this.#newer
    this.#newer = new Map()
  }

  clear(): void {
    this.#newer.clear()
    this.#older.clear()
    this.#newerBytes = 0
  }
}
