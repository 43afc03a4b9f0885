/** A reflected CRC that starts with all bits set and inverts its result, as all of S3's do. */
interface Crc {
  readonly bytes: number
  /** Reflected: the highest bit is the coefficient of x⁰. */
  readonly polynomial: bigint
}

export const CRCS = {
  CRC32: { bytes: 4, polynomial: 0xedb88320n },
  CRC32C: { bytes: 4, polynomial: 0x82f63b78n },
  CRC64NVME: { bytes: 8, polynomial: 0x9a6c9329ac4bc9b5n },
} as const satisfies Record<string, Crc>

/**
 * Returns the CRC of a concatenation from those of its parts. A CRC is linear, so that of A and B is the CRC of A,
 * multiplied by x to the power of B's bits, plus the CRC of B.
 */
export function combineCrcs({ bytes, polynomial }: Crc, parts: readonly { sum: Buffer; size: number }[]): Buffer {
  const one = 1n << BigInt(bytes * 8 - 1)
  const multiply = (a: bigint, b: bigint): bigint => {
    let product = 0n
    for (let bit = one, term = b; bit > 0n; bit >>= 1n) {
      if (a & bit) product ^= term
      term = term & 1n ? (term >> 1n) ^ polynomial : term >> 1n
    }
    return product
  }
  /** The factor that appends `size` bytes. Most parts have the same size. */
  const factors = new Map([
    [0, one],
    [1, one >> 8n],
  ])
  const factorOf = (size: number): bigint => {
    const known = factors.get(size)
    if (known !== undefined) return known
    const half = factorOf(Math.floor(size / 2))
    const square = multiply(half, half)
    const factor = size % 2 === 0 ? square : multiply(square, factorOf(1))
    factors.set(size, factor)
    return factor
  }
  let total = 0n
  for (const { sum, size } of parts) total = multiply(total, factorOf(size)) ^ BigInt(`0x${sum.toString('hex')}`)
  return Buffer.from(total.toString(16).padStart(bytes * 2, '0'), 'hex')
}
