import * as fc from 'fast-check'
import { expect, it, test } from 'vitest'
import { formatTime, isUnsetTime, millisOf, nanosOf, parseTime } from '../src/time.ts'

test('formatting matches Date for days in any order, and round-trips', async () => {
  const seconds = fc.integer({ min: -62_135_596_799, max: 253_402_300_799 })
  const fraction = fc.constantFrom('', '.1', '.123456789', '.00000001', '.5')
  await fc.assert(
    fc.property(seconds, fraction, (second, rest) => {
      const text = `${new Date(second * 1_000).toISOString().slice(0, 19)}${rest}Z`
      const nanos = BigInt(second) * 1_000_000_000n + BigInt(rest.slice(1).padEnd(9, '0'))
      expect(parseTime(text)).toBe(nanos)
      expect(formatTime(nanos)).toBe(text)
    }),
    { numRuns: 2_000 },
  )
})

const at = (text: string, nanos = 0) => BigInt(Date.parse(text)) * 1_000_000n + BigInt(nanos)

test.each([
  [undefined, '0001-01-01T00:00:00Z'],
  [at('2026-11-24T06:30:55Z'), '2026-11-24T06:30:55Z'],
  [at('2026-11-24T06:30:55Z', 123_456_789), '2026-11-24T06:30:55.123456789Z'],
  [at('2026-11-24T06:30:55Z', 100_000_000), '2026-11-24T06:30:55.1Z'],
  [at('2026-11-24T06:30:55Z', 1), '2026-11-24T06:30:55.000000001Z'],
  [at('9999-12-31T23:59:59Z', 999_999_999), '9999-12-31T23:59:59.999999999Z'],
  [at('2262-04-11T23:47:17Z'), '2262-04-11T23:47:17Z'],
  [at('0002-01-01T00:00:00Z', 1), '0002-01-01T00:00:00.000000001Z'],
  [0n, '1970-01-01T00:00:00Z'],
  [-1n, '1969-12-31T23:59:59.999999999Z'],
  [-1_000_000_000n, '1969-12-31T23:59:59Z'],
])('%s is %s', (time, text) => {
  expect(formatTime(time)).toBe(text)
  expect(parseTime(text)).toBe(time ?? 'zero')
})

test("undefined is Go's zero time", () => {
  expect(formatTime(undefined)).toBe('0001-01-01T00:00:00Z')
  expect(parseTime('0001-01-01T00:00:00Z')).toBe('zero')
})

test('rejects a nonexistent date, even right after parsing the date it would roll over to', () => {
  for (const text of ['2026-03-02T00:00:00Z', '2024-02-29T00:00:00Z']) expect(parseTime(text)).toBeTypeOf('bigint')
  for (const text of ['2026-02-30T00:00:00Z', '2026-02-29T00:00:00Z', '2026-04-31T00:00:00Z', '2026-01-01T24:00:00Z'])
    expect(parseTime(text), text).toBeUndefined()
})

test('parses UTC offsets', () => {
  expect(parseTime('2026-01-01T01:30:00+01:30')).toBe(parseTime('2026-01-01T00:00:00Z'))
  expect(parseTime('2026-11-24T06:30:55-00:30')).toBe(parseTime('2026-11-24T07:00:55Z'))
})

test('parses timestamps from databases, spreadsheets and query strings', () => {
  const time = parseTime('2026-01-01T00:00:00Z')
  for (const text of ['2026-01-01 00:00:00Z', '2026-01-01T01:30:00+0130', '2026-01-01 01:30:00 +0130'])
    expect(parseTime(text), text).toBe(time)
  // An unescaped `+` in a URL decodes to a space.
  expect(parseTime('2026-01-01T01:30:00 01:30')).toBe(time)
})

test('rejects invalid timestamps', () => {
  for (const text of ['', 'now', '2026-01-01', '2026-13-01T00:00:00Z', '2026-01-01T00:00:00', '2026-01-01 00:00'])
    expect(parseTime(text), text).toBeUndefined()
  for (const text of ['2026-01-01T25:00:00Z', '2026-01-01T00:60:00Z', '2026-02-32T00:00:00Z', '2026-01-01T0a:00:00Z'])
    expect(parseTime(text), text).toBeUndefined()
})

test('rejects a time that its UTC offset pushes out of range', () => {
  expect(parseTime('9999-12-31T23:59:59-01:00')).toBeUndefined()
  expect(parseTime('0000-01-01T00:00:00+01:00')).toBeUndefined()
})

test('clamps years that RFC 3339 cannot represent', () => {
  expect(formatTime(2n ** 80n)).toBe('9999-12-31T23:59:59.999999999Z')
  expect(formatTime(-(2n ** 80n))).toBe('0000-01-01T00:00:00Z')
})

it('converts between milliseconds and nanoseconds, without fractions of a millisecond', () => {
  expect(nanosOf(1_800_000_000_123.9)).toBe(1_800_000_000_123_000_000n)
  expect(millisOf(1_800_000_000_123_999_999n)).toBe(1_800_000_000_123)
})

it('counts a missing time and the time 0 as not set', () => {
  expect([undefined, 0n, 1n, -1n].map(isUnsetTime)).toEqual([true, true, false, false])
})
