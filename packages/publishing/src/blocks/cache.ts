import type { CidText } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { keepable } from '@cluster/runtime/buffers'
import { lru } from '@cluster/runtime/lru'
import { type Demand, Priority } from '@cluster/runtime/read-budget'

/** The chunks of a large file are larger than this, so they cannot evict directories and small files. */
const SMALL_BYTES_MAX = 128 << 10
const CACHE_BYTES = 24 << 20
/** The approximate memory of an entry besides its data. */
const ENTRY_BYTES = 300

const weightOf = ({ buffer }: Uint8Array): number => buffer.byteLength + ENTRY_BYTES

type Read = (demand: Demand) => Promise<Uint8Array>

interface Load {
  readonly demands: Demand[]
  readonly control: AbortController
  readonly data: Promise<Uint8Array>
}

const ABANDONED = new Error('nobody waits for the block')

/** Small, verified blocks in memory. Concurrent reads of one block share one load. */
export class BlockCache {
  readonly #blocks = lru(CACHE_BYTES, { weightOf })
  readonly #loading = new Map<CidText, Load>()

  get(cid: CidText): Uint8Array | undefined {
    return this.#blocks.get(cid)
  }

  /** A load has the priority of its most urgent reader, and is cancelled when the last one leaves. */
  async load(cid: CidText, read: Read, demand: Demand = {}): Promise<Uint8Array> {
    const { demands, control, data } = this.#loading.get(cid) ?? this.#start(cid, read)
    demands.push(demand)
    try {
      return await unlessAborted(data, demand.signal)
    } finally {
      demands.splice(demands.indexOf(demand), 1)
      if (demands.length === 0) {
        this.#loading.delete(cid)
        if (demand.signal?.aborted) control.abort(ABANDONED)
      }
    }
  }

  #start(cid: CidText, read: Read): Load {
    const demands: Demand[] = []
    const control = new AbortController()
    const shared = {
      signal: control.signal,
      get priority() {
        return demands.reduce<number>((min, { priority = Priority.needed }) => Math.min(min, priority), Priority.ahead)
      },
    }
    const load = { demands, control, data: read(shared).then((data) => this.#put(cid, data)) }
    this.#loading.set(cid, load)
    return load
  }

  #put(cid: CidText, data: Uint8Array): Uint8Array {
    if (data.length > SMALL_BYTES_MAX) return data
    // An entry must neither keep a larger buffer in memory, nor be freed with a run in which it is returned.
    this.#blocks.set(cid, data.buffer.byteLength > data.length + ENTRY_BYTES ? new Uint8Array(data) : keepable(data))
    return data
  }
}
