import type { SeededRandom } from '@cluster/testkit-base'

/** msgpack prefixes that declare huge lengths or deep nesting. */
const CLAIMS: readonly (readonly number[])[] = [
  [0xdb, 0xff, 0xff, 0xff, 0xff],
  [0xdb, 0x00, 0x7f, 0xff, 0xff],
  [0xda, 0xff, 0xff],
  [0xc6, 0x7f, 0xff, 0xff, 0xff],
  [0xdd, 0xff, 0xff, 0xff, 0xff],
  [0xdd, 0x00, 0x00, 0xff, 0xff],
  [0xdf, 0xff, 0xff, 0xff, 0xff],
  [0xc9, 0x7f, 0xff, 0xff, 0xff, 0x01],
  [0xcf, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
  Array.from({ length: 40 }, () => 0x91),
  [0xc0],
  [0xa0],
  [0xc1],
]

/**
 * Corrupts the tail of a valid message, starting at a random offset. The tail is truncated, overwritten, extended,
 * replaced with the tail of another message, or changed to declare a huge value.
 */
export function withDamagedTail(random: SeededRandom, valid: Uint8Array, others: readonly Uint8Array[]): Uint8Array {
  const at = random.int(0, Math.max(0, valid.length - 1))
  const prefix = valid.subarray(0, at)
  const rest = valid.subarray(at)
  const tail = (): Uint8Array => {
    switch (random.int(0, 5)) {
      case 0:
        return new Uint8Array(0)
      case 1:
        return random.bytes(random.int(1, 64))
      case 2:
        return Buffer.concat([Uint8Array.from(random.pick(CLAIMS)), rest.subarray(random.int(0, rest.length))])
      case 3: {
        const other = random.pick(others)
        return other.subarray(random.int(0, other.length))
      }
      case 4:
        return Buffer.concat([rest, Uint8Array.from(random.pick(CLAIMS))])
      default: {
        const changed = Uint8Array.from(rest)
        for (let n = random.int(1, 3); n > 0; n--) changed[random.int(0, changed.length - 1)] = random.int(0, 255)
        return changed
      }
    }
  }
  return Buffer.concat([prefix, tail()])
}

/** Approximates the size of a decoded value, for comparison with the encoded size. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length
  if (value instanceof Map) return sizeOf([...value])
  if (Array.isArray(value)) return value.reduce((sum: number, item) => sum + 1 + sizeOf(item), 0)
  if (typeof value !== 'object' || value === null) return 1
  return Object.entries(value).reduce((sum, [key, item]) => sum + key.length + sizeOf(item), 0)
}
