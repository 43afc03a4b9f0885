import type { CidText } from '@cluster/interface'
import { lru } from './lru.ts'

/** The chunks of a large file are larger than this, so they cannot evict directories and small files. */
const SMALL_BYTES_MAX = 128 << 10
const SMALL_CACHE_BYTES = 24 << 20
const LARGE_CACHE_BYTES = 8 << 20
/** The approximate memory of an entry besides its data. */
const ENTRY_BYTES = 300

const weightOf = ({ buffer }: Uint8Array): number => buffer.byteLength + ENTRY_BYTES

/** Verified blocks in memory. Concurrent reads of one block share one load. */
export class BlockCache {
  readonly #small = lru(SMALL_CACHE_BYTES, weightOf)
  readonly #large = lru(LARGE_CACHE_BYTES, weightOf)
  readonly #loading = new Map<CidText, Promise<Uint8Array>>()

  get(cid: CidText): Uint8Array | undefined {
    return this.#small.get(cid) ?? this.#large.get(cid)
  }

  load(cid: CidText, read: () => Promise<Uint8Array>): Promise<Uint8Array> {
    return this.#loading.get(cid) ?? this.#start(cid, read)
  }

  #start(cid: CidText, read: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const loading = read()
      .then((data) => this.#put(cid, data))
      .finally(() => this.#loading.delete(cid))
    this.#loading.set(cid, loading)
    return loading
  }

  #put(cid: CidText, data: Uint8Array): Uint8Array {
    if (data.length > SMALL_BYTES_MAX) this.#large.set(cid, data)
    // A small block is often a view of a much larger network buffer, which it would keep in memory.
    else this.#small.set(cid, data.buffer.byteLength > data.length + ENTRY_BYTES ? new Uint8Array(data) : data)
    return data
  }
}
