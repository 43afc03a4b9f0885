import { compactTime } from '@cluster/msgpack'
import { SeededRandom } from '@cluster/testkit'
import { expect, test } from 'vitest'

const SECOND = 1_000_000_000n

/**
 * A naive reference encoder for the time format in docs/internals/go/rpc.md#times. It writes either the seconds alone, or the
 * nanoseconds in 30 bits and the seconds in 34 bits.
 */
const reference = (seconds: bigint, nanos: bigint): string => {
  const short = nanos === 0n && seconds < 1n << 32n
  const value = short ? seconds : (nanos << 34n) | seconds
  return value.toString(16).padStart(short ? 8 : 16, '0')
}

test('times of all common lengths match the reference encoding and round-trip', () => {
  const random = new SeededRandom(11)
  const codec = compactTime()
  for (let i = 0; i < 3_000; i++) {
    const seconds = BigInt(random.int(0, 2 ** 17 - 1)) * BigInt(2 ** random.int(0, 17)) + BigInt(random.int(0, 1))
    const nanos = random.chance(0.4) ? 0n : BigInt(random.int(0, 999_999_999))
    const time = seconds * SECOND + nanos
    const bytes = codec.encode(time)
    expect(Buffer.from(bytes).toString('hex')).toContain(reference(seconds, nanos))
    expect(codec.decode(bytes)).toBe(time)
  }
})

test('round-trips times before 1970 and in the distant future', () => {
  const codec = compactTime()
  for (const time of [-1n, -SECOND, -5_000_000_001n, (1n << 34n) * SECOND, (1n << 40n) * SECOND + 7n]) {
    expect(codec.decode(codec.encode(time))).toBe(time)
  }
})
