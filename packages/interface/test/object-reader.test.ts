import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ObjectReader } from '../src/object-reader.ts'
import { ObjectScan } from '../src/object-scan.ts'

interface Read {
  readonly value: unknown
  readonly line: number
  readonly offset: number
}

function read(text: string, chunkSize = text.length || 1): Read[] {
  const bytes = Buffer.from(text)
  const reader = new ObjectReader()
  const found: Read[] = []
  const take = () => {
    for (let value = reader.next(); value !== undefined; value = reader.next()) {
      found.push({ value, line: reader.line, offset: reader.offset })
    }
  }
  for (let at = 0; at < bytes.length; at += chunkSize) {
    reader.push(bytes.subarray(at, at + chunkSize))
    take()
  }
  reader.end()
  take()
  return found
}

test.each([
  ['one per line', '{"a":1}\n{"a":2}\n', [1, 0], [2, 8]],
  ['without separators', '{"a":1}{"a":2}', [1, 0], [1, 7]],
  ['an array over several lines', '[\n  {\n    "a": 1\n  },\n  {"a": 2}\n]\n', [2, 4], [5, 24]],
  ['an array in one line', '[{"a":1},{"a":2}]', [1, 1], [1, 9]],
  ['multi-line, then single-line', '{\n"a":1}\n\n{"a":2}\n', [1, 0], [4, 10]],
])('reads objects with their position: %s', (_name, text, ...places) => {
  for (let size = 1; size <= text.length; size++) {
    const expected = places.map(([line, offset], i) => ({ value: { a: i + 1 }, line, offset }))
    expect(read(text, size), `in chunks of ${size}`).toEqual(expected)
  }
})

test.each([
  ['words', '{}\nnothing\n{}'],
  ['a truncated object', '{}\n{"a":'],
  ['an object truncated inside a string', '{}\n{"a":"b\n{}'],
  ['trailing garbage', '{}\n{"a":1}}\n'],
])('rejects %s with the line number', (_name, text) => {
  const reader = new ObjectReader()
  reader.push(Buffer.from(text))
  reader.end()
  expect(() => {
    while (reader.next() !== undefined);
  }).toThrow(SyntaxError)
  expect(reader.line).toBe(2)
})

test('also reads values that are not objects', () => {
  expect(read('null\n1\n"a"\n').map(({ value }) => value)).toEqual([null, 1, 'a'])
})

test('limits the buffering of an unterminated object', () => {
  const reader = new ObjectReader()
  const chunk = Buffer.alloc(1024 * 1024, '{"a":1,')
  const fill = () => {
    for (let i = 0; i < 20; i++) {
      reader.push(chunk)
      reader.next()
    }
  }
  expect(fill).toThrow(/larger than 16777216 bytes/)
})

test.each([
  ['in one line', `{"a":[${'{},'.repeat(300_000)}{}]}\n`],
  ['over many lines', `{"a":[${'{},\n'.repeat(300_000)}{}]}\n`],
  ['nested', `{"a":${'['.repeat(300_000)}${']'.repeat(300_000)}}\n`],
])('rejects an object with too many values %s before parsing it', (_name, text) => {
  const parse = vi.spyOn(JSON, 'parse')
  onTestFinished(() => parse.mockRestore())
  expect(() => read(text)).toThrow('object has more than 262144 keys and values')
  expect(parse.mock.calls.filter(([parsed]) => parsed.length > 100)).toEqual([])
})

test('a large object with few values is read, whatever its strings contain', () => {
  const metadata = Object.fromEntries(Array.from({ length: 10_000 }, (_, n) => [`key ${n}`, '[,:'.repeat(30)]))
  expect(read(`${JSON.stringify({ metadata })}\n{}\n`).map(({ value }) => value)).toEqual([{ metadata }, {}])
})

test('objects round-trip with any formatting and chunking', () => {
  const objects = fc.array(fc.dictionary(fc.string(), fc.jsonValue()), { maxLength: 5 })
  const indent = fc.constantFrom(undefined, 2, '\t')
  fc.assert(
    fc.property(objects, indent, fc.nat(20), fc.boolean(), (values, space, size, asArray) => {
      const texts = values.map((value) => JSON.stringify(value, undefined, space))
      const text = asArray ? `[${texts.join(',')}]` : texts.join(space === 2 ? '\n' : '')
      expect(read(text, size + 1).map(({ value }) => value)).toEqual(JSON.parse(JSON.stringify(values)))
    }),
  )
})

/** The result for each line when the caller continues after errors. */
function outcomes(bytes: Uint8Array): string[] {
  const reader = new ObjectReader()
  reader.push(bytes)
  reader.end()
  const found: string[] = []
  for (;;) {
    try {
      const value = reader.next()
      if (value === undefined) return found
      found.push(`${reader.line}: ${JSON.stringify(value)}`)
    } catch (err) {
      found.push(`${reader.line}: ${err instanceof Error ? err.name : err}`)
    }
  }
}

test.each([
  ['words', '{"a":1}\nnothing\n{"a":2}', ['1: {"a":1}', '2: SyntaxError', '3: {"a":2}']],
  ['a truncated line', '{"a":1\n{"a":2}\n{"a":3}', ['1: SyntaxError', '2: {"a":2}', '3: {"a":3}']],
  ['a line truncated inside a string', '{"a":"b\n{"a":2}\n', ['1: SyntaxError', '2: {"a":2}']],
  [
    'an invalid object among several on a line',
    '[{"a":1},{a:2},{"a":3}]',
    ['1: {"a":1}', '1: SyntaxError', '1: {"a":3}'],
  ],
])('after %s the rest is read', (_name, text, expected) => {
  expect(outcomes(Buffer.from(text))).toEqual(expected)
})

test('rejects other encodings instead of mangling them', () => {
  const latin = Buffer.from('{"a":"ok"}\n{"a":"caf\xe9"}\n{"a":"ok"}\n', 'latin1')
  expect(outcomes(latin)).toEqual(['1: {"a":"ok"}', '2: SyntaxError', '3: {"a":"ok"}'])
})

test('diagnoses binary and non-JSON input', () => {
  const errorOf = (bytes: Uint8Array) => {
    const reader = new ObjectReader()
    reader.push(bytes)
    return reader.next()
  }
  expect(() => errorOf(Buffer.from('fffe00007b000000', 'hex'))).toThrow('the text is UTF-32: save it as UTF-8')
  expect(() => errorOf(gzipSync('{"a":1}'))).toThrow('the input is compressed: unpack it first')
  expect(() => errorOf(Buffer.from('\0\0\0\0\n'))).toThrow('contains NUL bytes, probably from an interrupted write')
  expect(() => errorOf(Buffer.from('a,b\n1,2\n'))).toThrow('invalid JSON: the input does not start with {')
})

test('reads UTF-16 with and without a byte order mark', () => {
  expect(outcomes(Buffer.from('\ufeff{"a":"大"}\n{}\n', 'utf16le'))).toEqual(['1: {"a":"大"}', '2: {}'])
  expect(outcomes(Buffer.from('{"a":1}\n', 'utf16le'))).toEqual(['1: {"a":1}'])
})

test('accepts a byte order mark and a literal replacement character', () => {
  expect(outcomes(Buffer.from('\ufeff{"a":"\ufffd"}\n'))).toEqual(['1: {"a":"\ufffd"}'])
})

/** Counts the bytes that are copied into new buffers, searched for a line end, or scanned. */
function countWork(): { bytes: number } {
  const work = { bytes: 0 }
  const { allocUnsafe, concat } = Buffer
  const { indexOf } = Buffer.prototype
  const { resume } = ObjectScan.prototype
  const seen = new WeakMap<ObjectScan, number>()
  const counted = (buffer: Buffer<ArrayBuffer>) => {
    work.bytes += buffer.length
    return buffer
  }
  vi.spyOn(Buffer, 'allocUnsafe').mockImplementation((size) => counted(allocUnsafe(size)))
  vi.spyOn(Buffer, 'concat').mockImplementation((list) => counted(concat(list)))
  vi.spyOn(Buffer.prototype, 'indexOf').mockImplementation(function (this: Buffer, byte, from) {
    const found = indexOf.call(this, byte, from)
    work.bytes += (found < 0 ? this.length : found) - Number(from)
    return found
  })
  vi.spyOn(ObjectScan.prototype, 'resume').mockImplementation(function (this: ObjectScan, bytes, from) {
    const stop = resume.call(this, bytes, from)
    const length = (stop?.at ?? bytes.length) - from
    work.bytes += length - (seen.get(this) ?? 0)
    seen.set(this, length)
    return stop
  })
  onTestFinished(() => void vi.restoreAllMocks())
  return work
}

test.each([
  ['a long line', `{"a":"${'x'.repeat(100_000)}"}\n`],
  ['an object over many lines', `{"a":[\n${'1,\n'.repeat(30_000)}1]}\n`],
  ['objects without a line end', '{"a":1}'.repeat(10_000)],
])('the work is linear for %s in small chunks', (_name, text) => {
  const work = countWork()
  expect(read(text, 50).length).toBeGreaterThan(0)
  expect(work.bytes).toBeLessThan(10 * text.length)
})

test.each([
  ['lack the closing brace', '{"a":1\n', 10],
  ['each open another object', '{"a":\n', 100],
])('the work is linear for lines that %s, even if reading continues after errors', (_name, line, factor) => {
  const bytes = Buffer.from(line.repeat(1_000))
  const work = countWork()
  expect(outcomes(bytes)).toHaveLength(1_000)
  expect(work.bytes).toBeLessThan(factor * bytes.length)
})

test('a scan resumes where it has stopped', () => {
  const scan = new ObjectScan()
  expect(scan.resume(Buffer.from('{"a":"\\'), 0)).toBeUndefined()
  // The first 7 bytes are now newlines. If the scan wrongly restarted from the beginning, it would stop at index 0.
  expect(scan.resume(Buffer.from('\n\n\n\n\n\n\n""}'), 0)).toEqual({ at: 10, isEnd: true })
})

test.each(['{"a":1', '{"a":', '{"a":[', '{"a":1,'])('the cut line %s is refused within two more lines', (line) => {
  const reader = new ObjectReader()
  reader.push(Buffer.from(`${line}\n{"a":2}\n{"a":3}\n`))
  expect(() => reader.next()).toThrow(SyntaxError)
  expect([reader.line, reader.next(), reader.next()]).toEqual([1, { a: 2 }, { a: 3 }])
})
