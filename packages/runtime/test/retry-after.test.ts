import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { retryAfterOf } from '../src/http/retry-after.ts'

const HOUR_MS = 3_600_000
const now = Date.UTC(2026, 10, 6, 8, 0, 0)

test.each([
  ['120', 120_000],
  ['Fri, 06 Nov 2026 08:02:00 GMT', 120_000],
  ['Friday, 06-Nov-26 08:02:00 GMT', 120_000],
  ['Fri Nov  6 08:02:00 2026', 120_000],
  ['Fri, 06 Nov 2026 07:00:00 GMT', 0],
  ['86400', HOUR_MS],
  ['-5', 0],
  ['maybe 2030', 0],
])('Retry-After: %s means %i ms', (value, ms) => {
  expect(retryAfterOf({ 'retry-after': value }, now)).toBe(ms)
})

test("a date counts from the server's clock", () => {
  const headers = { date: 'Fri, 06 Nov 2026 07:00:00 GMT', 'retry-after': 'Fri, 06 Nov 2026 07:00:05 GMT' }
  expect(retryAfterOf(headers, now)).toBe(5_000)
})

test('any headers give a bounded wait', async () => {
  const text = fc.oneof(
    fc.string(),
    fc.bigInt().map(String),
    fc.date().map((date) => date.toUTCString()),
  )
  await fc.assert(
    fc.property(text, text, (value, date) => {
      const ms = retryAfterOf({ 'retry-after': value, date }, now)
      return ms >= 0 && ms <= HOUR_MS
    }),
  )
})
