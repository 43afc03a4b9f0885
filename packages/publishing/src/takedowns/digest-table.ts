/** The first 16 bytes of a digest, and its value. */
const WORDS = 5
/** A table grows one shard at a time, which keeps each pause short. */
const SHARDS = 64

interface Shard {
  slots: Int32Array
  count: number
}

/**
 * Maps digests of at least 16 bytes to numbers other than 0, by open addressing. A `Map` would take three times the
 * memory, all of it on the heap.
 */
export class DigestTable {
  readonly #shards: Shard[] = []
  readonly #key = new Int32Array(WORDS)
  readonly #keyBytes = new Uint8Array(this.#key.buffer)

  set(digest: Uint8Array, value: number): void {
    const key = this.#keyOf(digest)
    const index = shardOf(key)
    const shard = this.#shards[index] ?? { slots: new Int32Array(8 * WORDS), count: 0 }
    this.#shards[index] = shard
    const at = find(shard.slots, key)
    if (shard.slots[at + 4] === 0) shard.count++
    key[4] = value
    shard.slots.set(key, at)
    if (shard.count * WORDS > 0.75 * shard.slots.length) shard.slots = doubled(shard.slots)
  }

  /** Returns 0 for an unknown digest. */
  get(digest: Uint8Array): number {
    const key = this.#keyOf(digest)
    const slots = this.#shards[shardOf(key)]?.slots
    return slots?.[find(slots, key) + 4] ?? 0
  }

  #keyOf(digest: Uint8Array): Int32Array {
    for (let i = 0; i < 16; i++) this.#keyBytes[i] = digest[i] ?? 0
    return this.#key
  }
}

/** Mixes all words, since a list may have digests that are not random. */
function hashOf(key: Int32Array): number {
  let hash = 0
  for (let i = 0; i < 4; i++) {
    hash = Math.imul(hash ^ (key[i] ?? 0), 0x9e3779b1)
    hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b)
    hash ^= hash >>> 13
  }
  return hash >>> 0
}

const shardOf = (key: Int32Array): number => hashOf(key) % SHARDS

/** The position of the slot that has the key, or of the free one where it belongs. */
function find(slots: Int32Array, key: Int32Array): number {
  let at = (Math.floor(hashOf(key) / SHARDS) * WORDS) % slots.length
  const hasKey = () =>
    slots[at] === key[0] && slots[at + 1] === key[1] && slots[at + 2] === key[2] && slots[at + 3] === key[3]
  while (slots[at + 4] !== 0 && !hasKey()) at = (at + WORDS) % slots.length
  return at
}

function doubled(slots: Int32Array): Int32Array {
  const larger = new Int32Array(2 * slots.length)
  for (let at = 0; at < slots.length; at += WORDS) {
    if (slots[at + 4] === 0) continue
    const slot = slots.subarray(at, at + WORDS)
    larger.set(slot, find(larger, slot))
  }
  return larger
}
