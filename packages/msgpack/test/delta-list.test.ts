import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { array, compactTime, deltaList, field, int, record, text } from '../src/index.ts'
import { toHex } from './golden.ts'

const fields = {
  id: field('id', text()),
  peers: field('p', array(text())),
  metadata: field('m', record(text())),
  at: field('t', compactTime()),
  count: field('c', int()),
}
const codec = deltaList(fields)

describe('delta-encoded struct lists', () => {
  test('encode only the fields that differ from the previous item', () => {
    const numbers = deltaList({ a: field('a', int()), b: field('b', int()) })
    const items = [
      { a: 1, b: 0 },
      { a: 1, b: 0 },
      { a: 1, b: 7 },
      { a: 0, b: 7 },
    ]
    expect(toHex(numbers.encode(items))).toBe('949201019100920207920100')
    expect(numbers.decode(numbers.encode(items))).toEqual(items)
  })

  test('round-trip', async () => {
    const few = fc.constantFrom('', 'a', 'b')
    const item = fc.record({
      id: fc.string({ unit: 'grapheme' }),
      peers: fc.array(few, { maxLength: 2 }),
      metadata: fc.dictionary(few, few, { maxKeys: 2, noNullPrototype: true }),
      at: fc.option(fc.constantFrom(1n, 10n ** 18n), { nil: undefined }),
      count: fc.integer({ min: -2, max: 2 }),
    })
    await fc.assert(
      fc.property(fc.array(item, { maxLength: 20 }), (items) => {
        expect(codec.decode(codec.encode(items))).toEqual(items)
      }),
    )
  })

  test('tolerate extra fields from a later version', () => {
    const later = deltaList({ ...fields, more: field('x', text()), other: field('y', text()) })
    const item = { id: 'a', peers: ['b'], metadata: {}, at: undefined, count: 3 }
    const items = [
      { ...item, more: 'm', other: 'o' },
      { ...item, id: 'b', more: 'n', other: 'o' },
    ]
    expect(codec.decode(later.encode(items))).toEqual([item, { ...item, id: 'b' }])
    expect(later.decode(codec.encode([item]))).toEqual([{ ...item, more: '', other: '' }])
  })

  test('reject oversized, truncated and malformed input', () => {
    const short = deltaList(fields, { maxLength: 1 })
    const item = { id: 'a', peers: [], metadata: {}, at: undefined, count: 0 }
    const two = codec.encode([item, item])
    expect(() => short.decode(two)).toThrow(expect.objectContaining({ code: 'too-large' }))
    expect(() => codec.decode(two.subarray(0, -1))).toThrow(expect.objectContaining({ name: 'MsgpackError' }))
    expect(() => codec.decode(text().encode('a'))).toThrow(expect.objectContaining({ name: 'MsgpackError' }))
    expect(() => codec.decode(Uint8Array.of(0x91, 0x90))).toThrow(expect.objectContaining({ name: 'MsgpackError' }))
    // Two items; the first has a bit set for a field that is missing.
    const missing = Uint8Array.of(0x92, 0x91, 0x01, 0x91, 0x00)
    expect(() => codec.decode(missing)).toThrow(expect.objectContaining({ code: 'invalid' }))
  })

  test('support at most 31 fields', () => {
    const many = Object.fromEntries(Array.from({ length: 32 }, (_, i) => [`f${i}`, field(`f${i}`, int())]))
    expect(() => deltaList(many)).toThrow(RangeError)
  })
})
