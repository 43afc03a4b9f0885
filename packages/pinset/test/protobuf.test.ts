import { pinOf } from '@cluster/interface'
import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { decodePinRecord, encodePinRecord } from '../src/pin-record.ts'
import { cidOf } from './samples.ts'

const varintOf = (value: bigint): number[] =>
  value < 0x80n ? [Number(value)] : [Number(value & 0x7fn) | 0x80, ...varintOf(value >> 7n)]

const decode = (...bytes: number[]) => decodePinRecord(Uint8Array.from(bytes), cidOf(1))

describe('the protobuf wire format of a pin record', () => {
  test('64-bit integers are exact around every power of two', () => {
    for (let bits = 1n; bits <= 64n; bits++) {
      for (const shardSize of [2n ** bits - 1n, 2n ** (bits - 1n), 2n ** (bits - 1n) + 1n]) {
        const record = encodePinRecord({ ...pinOf(cidOf(1)), shardSize, timestamp: undefined })
        const field = [0x20, ...varintOf(shardSize)]
        expect([...record.subarray(-field.length)]).toEqual(field)
        expect(decodePinRecord(record).shardSize).toBe(shardSize)
      }
    }
  })

  test.each([0, 1, -1, 63, -64, 2_147_483_647, -2_147_483_648])('%i round-trips as a signed integer', (maxDepth) => {
    expect(decodePinRecord(encodePinRecord({ ...pinOf(cidOf(1)), maxDepth })).maxDepth).toBe(maxDepth)
  })

  test('nested messages of any length round-trip', () => {
    for (const length of [0, 1, 126, 127, 128, 129, 16_383, 16_384, 100_000]) {
      const metadata = { key: '\ufeffé😀'.padEnd(length, 'x') }
      expect(decodePinRecord(encodePinRecord(pinOf(cidOf(1), { metadata }))).metadata).toEqual(metadata)
    }
  })

  test('a lone surrogate is written, and invalid UTF-8 is read, as a replacement character', () => {
    const named = (name: string) => encodePinRecord({ ...pinOf(cidOf(1), { name }), timestamp: undefined })
    expect(named('a\ud800')).toEqual(named('a\ufffd'))
    expect(decode(0x32, 4, 0x1a, 2, 0xff, 0x61).name).toBe('\ufffda')
  })

  test('skips unknown fields and rejects groups', () => {
    const unknown = [0x60, 0x96, 0x01, 0x61, 1, 2, 3, 4, 5, 6, 7, 8, 0x62, 2, 9, 9, 0x65, 1, 2, 3, 4]
    expect(decode(...unknown, 0x20, 2).maxDepth).toBe(1)
    expect(() => decode(0x63, 0x64)).toThrow('unknown wire type 3')
  })

  test.each([
    ['an unterminated 32-bit varint', [0x20, 0x80]],
    ['an unterminated 64-bit varint', [0x38, 0x80, 0x80, 0x80]],
    ['a field longer than the record', [0x1a, 0xff, 0xff, 0xff, 0xff, 0x0f]],
    ['a message longer than the record', [0x32, 5, 0x08, 2]],
    ['a field longer than its message', [0x32, 2, 0x1a, 1, 0x61]],
  ])('rejects %s', (_, bytes) => {
    expect(() => decode(...bytes)).toThrow(RangeError)
  })

  test('arbitrary bytes either decode to a pin or throw', () => {
    const random = new SeededRandom(7)
    for (let i = 0; i < 5_000; i++) {
      const bytes = Uint8Array.from({ length: random.int(0, 60) }, () =>
        random.chance(0.3) ? random.pick([0x0a, 0x10, 0x1a, 0x20, 0x32, 0x38, 0x52]) : random.int(0, 255),
      )
      try {
        expect(decodePinRecord(bytes, cidOf(1)).cid).toBe(cidOf(1))
      } catch (err) {
        expect(err).toBeInstanceOf(Error)
      }
    }
  })
})
