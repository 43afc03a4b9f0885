import { BytesReader } from './bytes-reader.ts'

const WINDOW = 16
/**
 * The irreducible polynomial of Kubo's chunker, of degree 53. The code below stores polynomials as two 32-bit words.
 */
const POLYNOMIAL = 17437180132763653n
const DEGREE = 53n

export interface RabinSizes {
  min: number
  avg: number
  max: number
}

interface Table {
  low: Int32Array
  high: Int32Array
}

/** Content-defined chunking with a Rabin fingerprint over the last 16 bytes, identical to Kubo's `rabin`. */
export async function* rabin(source: AsyncIterable<Uint8Array>, sizes: RabinSizes): AsyncIterable<Uint8Array> {
  const reader = new BytesReader(source)
  let rest = Buffer.alloc(0)
  try {
    for (;;) {
      const buffer = Buffer.concat([rest, await reader.read(sizes.max - rest.length)])
      if (buffer.length === 0) return
      const end = boundary(buffer, sizes)
      yield buffer.subarray(0, end)
      rest = buffer.subarray(end)
    }
  } finally {
    await reader.close()
  }
}

/**
 * Returns the length of the first chunk in `buffer`. The rolling fingerprint has up to 53 bits, and `high` stores bits
 * 32 and up. For each chunk, fingerprinting starts anew, `WINDOW` bytes before the earliest possible boundary. At that
 * point the window contains only the byte 1.
 */
function boundary(buffer: Uint8Array, { min, avg, max }: RabinSizes): number {
  const mask = 2 ** Math.floor(Math.log2(avg)) - 1
  const window = new Uint8Array(WINDOW)
  window[0] = 1
  let slot = 1
  let low = 1
  let high = 0
  for (let at = min - WINDOW; at < buffer.length; at++) {
    const byte = buffer[at] ?? 0
    const dropped = window[slot] ?? 0
    window[slot] = byte
    slot = (slot + 1) % WINDOW
    low ^= OUT.low[dropped] ?? 0
    high ^= OUT.high[dropped] ?? 0
    // Appending the next byte pushes bits 45 to 52 out of the fingerprint. Those bits are the index into `MOD`, the
    // table of their remainders.
    const index = (high >>> 13) & 0xff
    high = (high << 8) | (low >>> 24)
    low = (low << 8) | byte
    low ^= MOD.low[index] ?? 0
    high ^= MOD.high[index] ?? 0
    const length = at + 1
    if (length >= min && ((low & mask) === 0 || length >= max)) return length
  }
  return buffer.length
}

const reduce = (value: bigint): bigint => {
  let rest = value
  for (let bit = 63n; bit >= DEGREE; bit--) if ((rest >> bit) & 1n) rest ^= POLYNOMIAL << (bit - DEGREE)
  return rest
}

const table = (of: (byte: bigint) => bigint): Table => {
  const made = { low: new Int32Array(256), high: new Int32Array(256) }
  for (let byte = 0; byte < 256; byte++) {
    const value = of(BigInt(byte))
    made.low[byte] = Number(BigInt.asIntN(32, value))
    made.high[byte] = Number(BigInt.asIntN(32, value >> 32n))
  }
  return made
}

/** For each byte value, the term that removes that byte from the rolling fingerprint when it leaves the window. */
const OUT = table((byte) => {
  let hash = reduce(byte)
  for (let i = 1; i < WINDOW; i++) hash = reduce(hash << 8n)
  return hash
})
/**
 * For each value of the eight bits that overflow the fingerprint, a term to XOR in. The term clears those bits and adds
 * their remainder modulo the polynomial.
 */
const MOD = table((byte) => reduce(byte << DEGREE) | (byte << DEGREE))
