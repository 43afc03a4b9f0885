import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { pinReader } from '../src/pin-reader.ts'
import { nanosOf, parseTime, parseTypedTime } from '../src/time.ts'

afterEach(() => void vi.unstubAllEnvs())

it.each([
  ['Europe/Berlin', '2026-12-01', '2026-11-30T23:00:00Z'],
  ['Europe/Berlin', '2026-07-01 15:04', '2026-07-01T13:04:00Z'],
  ['Europe/Berlin', '2026-07-01T15:04:05', '2026-07-01T13:04:05Z'],
  ['Europe/Berlin', '2026-07-01T15:04:05Z', '2026-07-01T15:04:05Z'],
  ['Europe/Berlin', '2026-10-25 02:30', '2026-10-25T00:30:00Z'],
  ['Europe/Berlin', '2026-03-29 02:30', 'skipped by the clocks'],
  ['America/Santiago', '2024-09-08', '2024-09-08T04:00:00Z'],
])('in %s, %s is %s', (zone, text, expected) => {
  vi.stubEnv('TZ', zone)
  expect(parseTypedTime(text, 'local')).toBe(parseTime(expected))
})

it.each(['2026-02-29', '2026-13-01', '2026-12-00', '2026-12-01 24:00', '2026-12-01 15:60', '2026-12-1', '2026-12', ''])(
  'refuses %j',
  (text) => expect([parseTypedTime(text, 'utc'), parseTypedTime(text, 'local')]).toEqual([undefined, undefined]),
)

it('reads every date and minute in UTC, which the parser of stored times refuses', async () => {
  const dates = fc.date({ min: new Date('0002-01-01'), max: new Date('9999-12-31'), noInvalidDate: true })
  await fc.assert(
    fc.property(dates, fc.constantFrom(10, 16), (date, length) => {
      const iso = date.toISOString().slice(0, length)
      const text = iso.replace('T', ' ')
      expect(parseTypedTime(text, 'utc')).toBe(nanosOf(Date.parse(length === 10 ? iso : `${iso}Z`)))
      expect(parseTime(text)).toBeUndefined()
    }),
  )
})

it('reads a plain date in a list of pins as UTC', () => {
  vi.stubEnv('TZ', 'Europe/Berlin')
  const read = pinReader({ cid: String, peer: String, address: String })
  expect(read({ cid: 'bafkqaaa', expire_at: '2028-03-04' }).expireAt).toBe(nanosOf(Date.UTC(2028, 2, 4)))
})
