import type { BlockKey } from '@cluster/connector-kit'

const EXACT_KEYS = 65_536
/** With 32 bits for each key and 8 probes, a full filter has 6 false positives in a million. */
const FILTER_KEYS = 2 ** 22
const FILTER_BITS = 32 * FILTER_KEYS
const PROBES = 8

/**
 * A set of block keys that takes 4 bytes per key. All but its first keys go into Bloom filters, so a large set may
 * claim a key that was never added. It never denies one that was.
 */
export class KeySet {
  readonly #exact = new Set<BlockKey>()
  readonly #filters: Uint8Array[] = []
  #filtered = 0

  add(key: BlockKey): void {
    if (this.#exact.size < EXACT_KEYS) return void this.#exact.add(key)
    if (this.has(key)) return
    if (this.#filtered++ % FILTER_KEYS === 0) this.#filters.push(new Uint8Array(FILTER_BITS / 8))
    const filter = this.#filters.at(-1) ?? new Uint8Array()
    for (const bit of bitsOf(key)) filter[bit >>> 3] = (filter[bit >>> 3] ?? 0) | (1 << (bit & 7))
  }

  has(key: BlockKey): boolean {
    if (this.#exact.has(key)) return true
    if (this.#filters.length === 0) return false
    const bits = bitsOf(key)
    return this.#filters.some((filter) => bits.every((bit) => (filter[bit >>> 3] ?? 0) & (1 << (bit & 7))))
  }
}

/** A key ends with a hash already. */
function bitsOf(key: BlockKey): number[] {
  const hash = Buffer.from(key.slice(-12).padStart(12, 'A'), 'base64url')
  const [first, step] = [hash.readUInt32BE(0), hash.readUInt32BE(4) * 2 + 1]
  const bits: number[] = []
  for (let i = 0; i < PROBES; i++) bits.push((first + i * step) % FILTER_BITS)
  return bits
}
