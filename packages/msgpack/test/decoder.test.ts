import { releaseBuffer } from '@cluster/runtime/buffers'
import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import {
  array,
  bytes,
  bytesView,
  Decoder,
  field,
  int,
  MsgpackError,
  optional,
  record,
  struct,
  text,
} from '../src/index.ts'

const person = struct('ugorji', {
  name: field('n', text()),
  age: optional('a', int()),
  tags: optional('t', array(text())),
  extra: optional('e', record(text())),
  photo: optional('p', bytes()),
})
const alice = { name: 'alice', age: 300, tags: ['x', 'y'], extra: { k: 'v' }, photo: new Uint8Array(40).fill(1) }

describe('incremental decoding', () => {
  test('decodes a value split at any offset once its last byte arrives', () => {
    const frame = person.encode(alice)
    for (let cut = 1; cut < frame.length; cut++) {
      const decoder = new Decoder()
      decoder.push(frame.subarray(0, cut))
      expect(decoder.hasValue(), `cut at ${cut}`).toBe(false)
      decoder.push(frame.subarray(cut))
      expect(decoder.read(person)).toEqual(alice)
      expect(decoder.buffered).toBe(0)
    }
  })

  test('views of large values stay intact while later chunks and lists of chunks arrive', () => {
    const random = new SeededRandom(1)
    const values = Array.from({ length: 20 }, () => Buffer.from(random.bytes(random.int(0, 100_000))))
    const all = Buffer.concat(values.map((value) => bytes().encode(value)))
    const decoder = new Decoder()
    const seen: Uint8Array[] = []
    for (let at = 0, size = 0; at < all.length; at += size) {
      size = random.int(1, 30_000)
      const chunk = all.subarray(at, at + size)
      const parts = [chunk.subarray(0, 100), chunk.subarray(100)]
      const list = Object.assign(parts, { byteLength: chunk.length, subarray: () => chunk })
      decoder.push(random.chance(0.5) ? chunk : list)
      while (decoder.hasValue()) seen.push(decoder.read(bytesView()))
    }
    expect(values.map((value, i) => value.equals(seen[i] ?? new Uint8Array()))).toEqual(values.map(() => true))
  })

  test('releasing a value that was read harms no other, however the input is cut and even if its memory is reused', () => {
    const fields = { name: field('n', text()), parts: field('p', array(bytesView())), last: field('z', bytes()) }
    const [sent, known] = [struct('ugorji', { ...fields, skipped: field('s', bytes()) }), struct('ugorji', fields)]
    let freed = 0
    for (let seed = 1; seed <= 30; seed++) {
      const random = new SeededRandom(seed)
      const pool = random.bytes(4_096)
      const size = () => (random.chance(0.5) ? random.int(0, 50) : random.int(32_000, 70_000))
      const some = () => Buffer.alloc(size(), pool.subarray(random.int(0, 4_000)))
      const values = Array.from({ length: 6 }, () => ({
        name: 'é'.repeat(size()),
        parts: Array.from({ length: random.int(0, 3) }, some),
        skipped: some(),
        last: some(),
      }))
      const all = Buffer.concat(values.map((value) => sent.encode(value)))
      const decoder = new Decoder()
      for (let at = 0; at < all.length;) {
        const chunk = Buffer.from(all.subarray(at, at + random.int(1, random.chance(0.3) ? 5 : 60_000)))
        at += chunk.length
        if (random.chance(0.5)) decoder.push(chunk)
        else {
          decoder.append(chunk)
          chunk.fill(0)
        }
        while (decoder.hasValue()) {
          const [found, wanted] = [decoder.read(known), values.shift()]
          expect(found.name === wanted?.name, `seed ${seed}`).toBe(true)
          const expected = [...(wanted?.parts ?? []), wanted?.last]
          for (const [i, part] of [...found.parts, found.last].entries()) {
            expect(expected[i]?.equals(part), `seed ${seed}`).toBe(true)
            const { length } = part
            releaseBuffer(part)
            if (part.length < length) freed++
          }
        }
      }
      expect([values.length, decoder.buffered]).toEqual([0, 0])
    }
    expect(freed).toBeGreaterThan(100)
  })

  test('counts the large byte arrays of a value towards its limit', () => {
    const frame = array(bytes()).encode(Array.from({ length: 3 }, () => new Uint8Array(40_000)))
    const decoder = new Decoder({ maxValueBytes: 100_000 })
    for (let at = 0; at < 80_000; at += 10_000) {
      decoder.push(frame.subarray(at, at + 10_000))
      expect([decoder.hasValue(), decoder.buffered]).toEqual([false, at + 10_000])
    }
    decoder.push(frame.subarray(80_000, 80_100))
    expect(() => decoder.hasValue()).toThrow(expect.objectContaining({ code: 'too-large' }))
  })

  test('does not allocate the size that a sender merely declares', () => {
    const decoder = new Decoder()
    decoder.push(Uint8Array.of(0xdb, 0, 0x30, 0, 0))
    expect(decoder.hasValue()).toBe(false)
    decoder.push(Uint8Array.of(1))
    expect(decoder.take(6).buffer.byteLength).toBeLessThan(100)
  })

  test('decodes several values and the raw bytes between them, one byte at a time', () => {
    const all = [...person.encode(alice), 1, 2, 3, ...text().encode('after')]
    const decoder = new Decoder()
    const seen: unknown[] = []
    for (const byte of all) {
      decoder.push(new Uint8Array([byte]))
      if (seen.length === 0 && decoder.hasValue()) seen.push(decoder.read(person))
      else if (seen.length === 1 && decoder.buffered === 3) seen.push([...decoder.take(3)])
      else if (seen.length === 2 && decoder.hasValue()) seen.push(decoder.read(text()))
    }
    expect(seen).toEqual([alice, [1, 2, 3], 'after'])
  })

  test('does not modify returned bytes when more input arrives', () => {
    const decoder = new Decoder()
    decoder.push(new Uint8Array([1]))
    decoder.push(new Uint8Array([2, 3]))
    const first = decoder.take(2)
    for (let i = 0; i < 50; i++) decoder.push(new Uint8Array([9, 9, 9]))
    expect([...first]).toEqual([1, 2])
  })

  test.each([
    ['a string of 4 GB', [0xdb, 0xff, 0xff, 0xff, 0xff]],
    ['an array of 4 billion', [0xdd, 0xff, 0xff, 0xff, 0xff]],
    ['a map of 4 billion', [0xdf, 0xff, 0xff, 0xff, 0xff]],
    ['arrays in arrays', Array.from({ length: 300 }, () => [0xdc, 0x03, 0xff]).flat()],
  ])('rejects a header announcing %s before the data arrives', (_, claim) => {
    const decoder = new Decoder({ maxValueBytes: 100_000 })
    decoder.push(new Uint8Array(claim))
    expect(() => decoder.hasValue()).toThrow(expect.objectContaining({ code: 'too-large' }))
  })

  test('deep nesting is skipped without recursion', () => {
    const depth = 1_000_000
    const nested = new Uint8Array(depth + 5).fill(0x91)
    nested.set([0x82, 0xa1, 0x78])
    nested[depth + 1] = 0xc0
    nested.set([0xa1, 0x6e, 0xa1], depth + 2)
    const frame = new Uint8Array([...nested.subarray(0, depth + 2), 0xa1, 0x6e, 0xa1, 0x62])
    expect(person.decode(frame)).toEqual({ ...person.zero(), name: 'b' })
  })
})

describe('hostile input', () => {
  test('either decodes corrupt input or throws a MsgpackError', () => {
    const frame = person.encode(alice)
    for (let seed = 1; seed <= 20_000; seed++) {
      const random = new SeededRandom(seed)
      const damaged = new Uint8Array(frame)
      for (let n = 1 + Math.floor(random.next() * 4); n > 0; n--) {
        damaged[Math.floor(random.next() * damaged.length)] = Math.floor(random.next() * 256)
      }
      const end = random.next() < 0.3 ? Math.floor(random.next() * damaged.length) : damaged.length
      const decoder = new Decoder({ maxValueBytes: 10_000 })
      try {
        for (let at = 0; at < end;) {
          const next = Math.min(end, at + 1 + Math.floor(random.next() * 20))
          decoder.push(damaged.subarray(at, next))
          at = next
          while (decoder.hasValue()) decoder.read(person)
        }
      } catch (err) {
        if (!(err instanceof MsgpackError)) throw new Error(`seed ${seed}`, { cause: err })
      }
    }
  })

  test('rejects a collection longer than its limit', () => {
    const codec = array(text(), { maxLength: 2 })
    expect(codec.decode(new Uint8Array([0x92, 0xa0, 0xa0]))).toEqual(['', ''])
    expect(() => codec.decode(new Uint8Array([0x93, 0xa0, 0xa0, 0xa0]))).toThrow(MsgpackError)
  })

  test('treats __proto__ as an ordinary key', () => {
    const value = record(text()).decode(new Uint8Array([0x81, 0xa9, ...Buffer.from('__proto__'), 0xa1, 0x78]))
    expect(Object.keys(value)).toEqual(['__proto__'])
    expect(Object.getPrototypeOf(value)).toBe(Object.prototype)
  })
})
