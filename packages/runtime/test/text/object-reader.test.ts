import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ObjectReader, type ReadObject } from '../../src/text/object-reader.ts'

function read(text: string | Buffer, chunkSize = text.length || 1, reader = new ObjectReader()): ReadObject[] {
  const bytes = Buffer.from(text)
  const found: ReadObject[] = []
  for (let at = 0; at < bytes.length; at += chunkSize) found.push(...reader.push(bytes.subarray(at, at + chunkSize)))
  return [...found, ...reader.end()]
}

const valuesOf = (objects: ReadObject[]) => objects.map((object) => ('error' in object ? object.error : object.value))
const outcomes = (...args: Parameters<typeof read>) =>
  read(...args).map((each) => `${each.line}: ${'error' in each ? each.error : JSON.stringify(each.value)}`)

test.each([
  ['one per line', '{"a":1}\n{"a":2}\n', [1, 0], [2, 8]],
  ['without separators', '{"a":1}{"a":2}', [1, 0], [1, 7]],
  ['an array over several lines', '[\n  {\n    "a": 1\n  },\n  {"a": 2}\n]\n', [2, 4], [5, 24]],
  ['an array in one line', '[{"a":1},{"a":2}]', [1, 1], [1, 9]],
  ['multi-line, then single-line', '{\n"a":1}\n\n{"a":2}\n', [1, 0], [4, 10]],
])('reads objects with their position: %s', (_name, text, ...places) => {
  for (let size = 1; size <= text.length; size++) {
    const expected = places.map(([line, offset], i) => ({ value: { a: i + 1 }, line, offset }))
    expect(read(text, size), `in chunks of ${size}`).toMatchObject(expected)
  }
})

test('reports an object that exceeds the limit at once, and only once', () => {
  const reader = new ObjectReader({ limit: 20 })
  const push = (text: string) => valuesOf([...reader.push(Buffer.from(text))])
  expect(push(`{"a":"${'x'.repeat(20)}`)).toEqual(['the line exceeds 20 bytes'])
  expect(push(`${'x'.repeat(100)}"}{"a":1}`)).toEqual([{ a: 1 }])
  expect(push(`\n{"a":"${'x'.repeat(20)}"}\n`)).toEqual(['the line exceeds 20 bytes'])
  expect(push(' '.repeat(21))).toEqual(['the line exceeds 20 bytes'])
})

test.each([
  ['in one line', `{"a":[${'{},'.repeat(300_000)}{}]}\n`],
  ['over many lines', `{"a":[${'{},\n'.repeat(300_000)}{}]}\n`],
  ['nested', `{"a":${'['.repeat(300_000)}${']'.repeat(300_000)}}\n`],
])('rejects an object with too many values %s before parsing it', (_name, text) => {
  const parse = vi.spyOn(JSON, 'parse')
  onTestFinished(() => parse.mockRestore())
  expect(outcomes(text)).toEqual(['1: the object has more than 262144 keys and values'])
  expect(parse.mock.calls.filter(([parsed]) => parsed.length > 100)).toEqual([])
})

test('a large object with few values is read, whatever its strings contain', () => {
  const metadata = Object.fromEntries(Array.from({ length: 10_000 }, (_, n) => [`key ${n}`, '[,:'.repeat(30)]))
  expect(valuesOf(read(`${JSON.stringify({ metadata })}\n{}\n`))).toEqual([{ metadata }, {}])
})

test('objects round-trip with any formatting and chunking', async () => {
  const objects = fc.array(fc.dictionary(fc.string(), fc.jsonValue()), { maxLength: 5 })
  const indent = fc.constantFrom(undefined, 2, '\t')
  await fc.assert(
    fc.property(objects, indent, fc.nat(20), fc.boolean(), (values, space, size, asArray) => {
      const texts = values.map((value) => JSON.stringify(value, undefined, space))
      const text = asArray ? `[${texts.join(',')}]` : texts.join(space === 2 ? '\n' : '')
      expect(valuesOf(read(text, size + 1))).toEqual(JSON.parse(JSON.stringify(values)))
    }),
  )
})

test('the chunks make no difference, even to invalid input', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'{}[]",:\\\n\r 1ü', '{"a":1}', '{"a":1}\n'), maxLength: 30 })
  await fc.assert(
    fc.property(text, fc.nat(10), fc.constantFrom(10, 1_000), (text, size, limit) => {
      expect(read(text, size + 1, new ObjectReader({ limit }))).toEqual(read(text, 1_000, new ObjectReader({ limit })))
    }),
    { numRuns: 2_000 },
  )
})

test.each([
  ['nothing', 'the line is not a JSON object'],
  ['1', 'the line is not a JSON object'],
  ['{"a":1', 'the object is not closed: '],
  ['{"a":1,', 'the object is not closed: '],
  ['{"a":"b', 'the object is not closed: '],
  ['{"a":1,}', 'invalid JSON: Expected double-quoted property name in JSON at position 7$'],
  ['{"a":"caf\xe9"}', 'is not UTF-8'],
  ['\0\0\0\0', 'NUL bytes'],
])('the line %j is an error, and the rest is read', (line, why) => {
  expect(outcomes(Buffer.from(`{"a":1}\n${line}\n{"a":2}`, 'latin1'))).toEqual([
    '1: {"a":1}',
    expect.stringMatching(new RegExp(`^2: .*${why}`)),
    '3: {"a":2}',
  ])
})

test('an invalid object does not affect the others on its line', () => {
  expect(read('[{"a":1},{a:2},{"a":3}]')).toMatchObject([
    { position: 1, value: { a: 1 } },
    { position: 2, error: expect.stringContaining('invalid JSON') },
    { position: 3, value: { a: 3 } },
  ])
})

test.each(['{"a":', '{"a":['])('the error of the cut line %s names the line that it took for a value', (line) => {
  expect(outcomes(`${line}\n{"a":2}\n{"a":3}\n`)).toEqual([
    '1: the object is not closed by line 2: a quotation mark or a brace is missing',
    '3: {"a":3}',
  ])
})

test.each(['utf8', 'utf16le'] as const)('reads %s with a byte order mark', (encoding) => {
  expect(outcomes(Buffer.from('\ufeff{"a":"大\ufffd"}\n{}\n', encoding))).toEqual(['1: {"a":"大\ufffd"}', '2: {}'])
})

test.each([
  ['objects on one line', `${'{"a":1}'.repeat(10_000)}\n`],
  ['lines that each open another object', '{"a":\n'.repeat(10_000)],
])('no byte of %s is parsed more than twice', (_name, text) => {
  const parse = vi.fn(JSON.parse)
  expect(read(text, text.length, new ObjectReader({ parse })).length).toBeGreaterThan(0)
  expect(parse.mock.calls.reduce((sum, [parsed]) => sum + parsed.length, 0)).toBeLessThanOrEqual(2 * text.length)
})
