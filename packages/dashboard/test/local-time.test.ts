import * as fc from 'fast-check'
import { afterEach, expect, test, vi } from 'vitest'
import { formatLocalTime, parseLocalTime } from '../src/page/local-time.ts'

afterEach(() => vi.unstubAllEnvs())

test('a date alone is the start of that day in the local time zone', () => {
  vi.stubEnv('TZ', 'Asia/Tokyo')
  expect(parseLocalTime('2099-01-02')).toBe(new Date(2099, 0, 2).getTime())
})

test.each(['', 'T03:04'])('%j has no date, and so is no time', (text) => expect(parseLocalTime(text)).toBeUndefined())

test('a formatted time is read back to the minute', async () => {
  vi.stubEnv('TZ', 'Asia/Tokyo')
  await fc.assert(
    fc.property(fc.nat(100_000_000), (minutes) => {
      expect(parseLocalTime(formatLocalTime(minutes * 60_000))).toBe(minutes * 60_000)
    }),
  )
})

test('a time that does not exist is refused', () => {
  expect(() => parseLocalTime('2099-02-30T03:04')).toThrow('2099-02-30 03:04 is not a valid time')
})
