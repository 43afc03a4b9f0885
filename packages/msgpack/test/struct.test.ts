import { describe, expect, test } from 'vitest'
import {
  bytes,
  bytesView,
  field,
  int,
  map,
  mapped,
  nullable,
  optional,
  own,
  record,
  struct,
  text,
  uint,
  uint64,
} from '../src/index.ts'
import { toHex } from './golden.ts'

describe('structs', () => {
  test('ugorji keeps the declaration order and omits zero values', () => {
    const codec = struct('ugorji', { z: field('z', int()), n: optional('n', text()), a: optional('a', int()) })
    expect(toHex(codec.encode({ z: 0, n: '', a: 200 }))).toBe('82a17a00a161d100c8')
  })

  test('hashicorp sorts the keys and writes all of them', () => {
    const codec = struct('hashicorp', { z: field('Z', uint()), a: optional('A', nullable(bytes())) })
    expect(toHex(codec.encode({ z: 200, a: undefined }))).toBe('82a141c0a15accc8')
  })

  test('omits zero extension fields in both dialects', () => {
    const codec = struct('hashicorp', { z: field('Z', uint()), a: own('A', nullable(text())) })
    expect(toHex(codec.encode({ z: 200, a: undefined }))).toBe('81a15accc8')
    expect(toHex(codec.encode({ z: 200, a: '' }))).toBe('82a141a0a15accc8')
  })

  test('explicit writes nil for zero values, and a map twice so that Go does not merge it', () => {
    const fields = { n: optional('n', text()), m: optional('m', record(text())), a: field('a', int()) }
    const codec = struct('ugorji', fields, { explicit: true })
    expect(toHex(codec.encode({ n: '', m: {}, a: 0 }))).toBe('83a16ec0a16dc0a16100')
    expect(toHex(codec.encode({ n: 'b', m: { k: 'v' }, a: 1 }))).toBe('84a16ea162a16dc0a16d81a16ba176a16101')
  })

  test('accepts keys in any order, skips unknown ones, uses the last duplicate and zeroes absent ones', () => {
    const codec = struct('ugorji', { a: field('a', int()), b: field('b', text()), c: field('c', int()) })
    const input = Buffer.from('84a162a178a17893c0c303a16102a16105', 'hex')
    expect(codec.decode(input)).toEqual({ a: 5, b: 'x', c: 0 })
  })

  test('rejects unknown keys in strict mode', () => {
    const codec = struct('ugorji', { a: field('a', int()) }, { unknownKeys: 'refuse' })
    expect(() => codec.decode(Buffer.from('82a16101a16202', 'hex'))).toThrow(
      expect.objectContaining({ code: 'unknown-key' }),
    )
  })

  test('a mapped codec converts values and reports failures as decoding errors', () => {
    const upper = mapped(
      text(),
      (value) => {
        if (value === 'bad') throw new Error('bad value')
        return value.toUpperCase()
      },
      (value) => value.toLowerCase(),
    )
    expect(upper.decode(upper.encode('ABC'))).toBe('ABC')
    expect(() => upper.decode(text().encode('bad'))).toThrow(expect.objectContaining({ code: 'invalid' }))
  })

  test('maps keep their order, and encoding is reentrant', () => {
    const inner = mapped(
      bytes(),
      (b) => text().decode(b),
      (t) => text().encode(t),
    )
    const codec = map(text(), inner)
    const value = new Map([
      ['b', '1'],
      ['a', '2'],
    ])
    expect([...codec.decode(codec.encode(value))]).toEqual([...value])
  })
})

describe('numbers', () => {
  test('rejects out-of-range values when encoding and decoding', () => {
    expect(() => int().encode(2 ** 53)).toThrow()
    expect(() => uint().encode(-1)).toThrow()
    expect(() => int().decode(uint64().encode(2n ** 53n))).toThrow(expect.objectContaining({ code: 'range' }))
    expect(() => uint64().encode(2n ** 64n)).toThrow()
    expect(uint64().decode(uint64().encode(2n ** 64n - 1n))).toBe(2n ** 64n - 1n)
  })

  test.each([-(2 ** 53) + 1, -(2 ** 40), -(2 ** 32) - 1, 2 ** 32 + 7, 2 ** 53 - 1])('round-trips %d', (value) => {
    expect(int().decode(int().encode(value))).toBe(value)
  })
})

test('bytesView returns a view of the input, and bytes a copy', () => {
  const codec = struct('hashicorp', { copy: field('Copy', bytes()), view: field('View', bytesView()) })
  const arrived = codec.encode({ copy: Uint8Array.of(1, 2), view: Uint8Array.of(3, 4) })
  const { copy, view } = codec.decode(arrived)
  expect([copy, view]).toEqual([Uint8Array.of(1, 2), Uint8Array.of(3, 4)])
  expect(view.buffer).toBe(arrived.buffer)
  expect(copy.buffer.byteLength).toBe(2)
})
