import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { timeArgument } from '../src/arguments.ts'
import { ClientError } from '../src/client-error.ts'
import { exactTime, localTime } from '../src/format/time.ts'
import { atArgument } from '../src/versions/at.ts'
import { matcherOf } from '../src/versions/pattern.ts'

describe('a pattern of find', () => {
  it.each([
    ['lease', 'flat/Old LEASE.pdf', true],
    ['flat', 'flat/', true],
    ['flat', 'flat/lease.pdf', false],
    ['flat/', 'flat/2025/lease.pdf', true],
    ['docs', 'lease.pdf', false],
    ['docs', '', true],
    ['*.PDF', 'flat/.lease.pdf', true],
    ['*.pdf', 'lease.pdf.bak', false],
    ['*.d', 'conf.d/a', false],
    ['l??se.*', 'flat/lease.pdf', true],
    ['202[45]', 'taxes/2025/', true],
    ['taxes/*.pdf', 'old/taxes/a.pdf', true],
    ['taxes/*.pdf', 'taxes/2025/a.pdf', false],
    ['taxes/**/*.pdf', 'taxes/2025/a.pdf', true],
    ['./taxes/a.pdf', 'taxes/a.pdf', true],
    ['Docs/taxes/a.pdf', 'taxes/a.pdf', true],
    ['/home/ann/Docs/taxes/*.pdf', 'taxes/a.pdf', true],
    ['report [final]', 'report [final].doc', true],
    ['#*#', '#draft#', true],
    ['!*', 'draft', false],
    ['r\u00e9sum\u00e9', 're\u0301sume\u0301.pdf', true],
    ['resume', 'R\u00c9SUM\u00c9.pdf', true],
    ['\u304c', '\u304b\u3099.txt', true],
    ['οδος', 'ΟΔΟΣΗΜΑ', true],
  ])('%j on %j is %s', (pattern, path, isMatch) => {
    expect(matcherOf(pattern, 'Docs')(path)).toBe(isMatch)
  })

  it('finds a file by its own name, and never throws', async () => {
    const text = fc.string({ unit: fc.constantFrom(...'aZ.é*?[]-^!#\\ ()+{|$\n/'), minLength: 1 })
    await fc.assert(
      fc.property(text, text, (pattern, path) => {
        const matches = matcherOf(pattern, 'Docs')
        matches(path)
        expect(pattern.includes('/') || matches(`a/${pattern}`)).toBe(true)
      }),
      { numRuns: 1_000 },
    )
  })
})

describe('--at', () => {
  const NOW = Date.UTC(2027, 0, 15)
  afterEach(() => void vi.unstubAllEnvs())

  it.each([
    ['2026-12-24', '2026-12-24T22:59:59.999Z'],
    ['2026-10-25', '2026-10-25T22:59:59.999Z'],
    ['2026-03-29', '2026-03-29T21:59:59.999Z'],
    ['2026-12-24 18:00', '2026-12-24T17:00:59.999Z'],
    ['2026-12-24 18:00:05', '2026-12-24T17:00:05.999Z'],
    ['2026-12-24T18:00:05+02:00', '2026-12-24T16:00:05.999Z'],
    ['2026-12-24T18:00:05.25Z', '2026-12-24T18:00:05.250Z'],
    ['2026-12-24T18:00:05,25Z', '2026-12-24T18:00:05.250Z'],
    ['12h', '2027-01-14T12:00:00.000Z'],
    ['3d', '2027-01-12T00:00:00.000Z'],
    ['2w', '2027-01-01T00:00:00.000Z'],
  ])('reads %s in Berlin as %s', (text, time) => {
    vi.stubEnv('TZ', 'Europe/Berlin')
    expect(new Date(atArgument(text, NOW)).toISOString()).toBe(time)
  })

  it.each(['', '3m', '-3d', '3', '2026-02-30', '24.12.2026'])('refuses %j', (text) => {
    expect(() => atArgument(text, NOW)).toThrow(ClientError)
  })

  it('reads a printed time as that time, whichever zones print and read it', async () => {
    const zone = fc.constantFrom('UTC', 'America/St_Johns', 'Asia/Kathmandu', 'Pacific/Kiritimati', 'Africa/Monrovia')
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 4e12 }), zone, zone, (ms, printedIn, readIn) => {
        vi.stubEnv('TZ', printedIn)
        const [exact, second] = [exactTime(ms), localTime(ms)]
        vi.stubEnv('TZ', readIn)
        expect([atArgument(exact, NOW), atArgument(second, NOW)]).toEqual([ms, ms - (ms % 1_000) + 999])
        expect(timeArgument('after', exact)).toBe(BigInt(ms) * 1_000_000n)
      }),
    )
  })

  it('tells apart the two hours of the night in which daylight saving time ends', () => {
    vi.stubEnv('TZ', 'America/Chicago')
    const times = [6, 7].map((hour) => Date.UTC(2026, 10, 1, hour, 30))
    expect(times.map(exactTime)).toEqual(['2026-11-01 01:30:00.000-05:00', '2026-11-01 01:30:00.000-06:00'])
    expect(times.map((ms) => atArgument(exactTime(ms), NOW))).toEqual(times)
  })
})
