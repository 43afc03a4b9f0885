import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { decodePinRecord } from '../src/pin-record.ts'
import { ProtoReader, ProtoWriter } from '../src/protobuf.ts'
import { cidOf } from './samples.ts'

const written = (write: (out: ProtoWriter) => void): Uint8Array => {
  const out = new ProtoWriter()
  write(out)
  return out.take()
}

describe('the protobuf wire format', () => {
  test.each([0, 1, 127, 128, 300, 2 ** 31, 2 ** 32, 2 ** 49, Number.MAX_SAFE_INTEGER])('%i round-trips', (value) => {
    const bytes = written((out) => out.uint(value))
    expect(new ProtoReader(bytes).uint64()).toBe(BigInt(value))
  })

  test.each([0, 1, -1, 63, -64, 2_147_483_647, -2_147_483_648])('%i round-trips as a signed integer', (value) => {
    expect(new ProtoReader(written((out) => out.sint32(value))).sint32()).toBe(value)
  })

  test('messages of any length are length-prefixed, and can be nested', () => {
    for (const length of [0, 1, 126, 127, 128, 129, 16_383, 16_384, 100_000]) {
      const bytes = written((out) => {
        out.uint(10)
        out.message(() => {
          out.uint(18)
          out.message(() => out.text('x'.repeat(length)))
        })
        out.uint(7)
      })
      const input = new ProtoReader(bytes)
      let text = ''
      expect(input.uint32()).toBe(10)
      input.message((outer) => {
        expect(outer).toBe(18)
        input.message((size) => {
          expect(size).toBe(length)
          for (let i = 0; i < length; i++) text += String.fromCharCode(input.uint32())
        })
      })
      expect(text).toBe('x'.repeat(length))
      expect(input.uint32()).toBe(7)
      expect(input.more).toBe(false)
    }
  })

  test('a small record does not retain the buffer of a preceding large one', () => {
    const out = new ProtoWriter()
    out.text('x'.repeat(1_000_000))
    expect(out.take()).toHaveLength(1_000_003)
    out.reset()
    out.text('x')
    expect(out.take().buffer.byteLength).toBeLessThan(100_000)
  })

  test('skips unknown fields and rejects groups', () => {
    const unknown = Uint8Array.of(0x60, 0x96, 0x01, 0x61, 1, 2, 3, 4, 5, 6, 7, 8, 0x62, 2, 9, 9, 0x65, 1, 2, 3, 4)
    const input = new ProtoReader(unknown)
    while (input.more) input.skip(input.uint32())
    const group = new ProtoReader(Uint8Array.of(0x63, 0x64))
    expect(() => group.skip(group.uint32())).toThrow('unknown wire type 3')
  })

  test('rejects unterminated varints and out-of-bounds lengths', () => {
    const endless = new Uint8Array(11).fill(0x80)
    expect(() => new ProtoReader(endless).uint32()).toThrow(RangeError)
    expect(() => new ProtoReader(endless).uint64()).toThrow(RangeError)
    expect(() => new ProtoReader(Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0x0f)).bytes()).toThrow(RangeError)
    expect(() => new ProtoReader(Uint8Array.of(5, 1, 2)).text()).toThrow(RangeError)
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
