import { PinKey, type RequestStatus } from '@cluster/interface'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { dateOf, lastRunOf, versionAt } from '../src/versions/dates.ts'
import {
  assertReleasesNoMore,
  BACKUP_RETENTION,
  keptTerms,
  parseRetention,
  retentionOf,
  retentionText,
} from '../src/versions/retention.ts'

const DAY = 86_400_000
const START = Date.UTC(2026, 0, 1, 3)
const DEFAULT = retentionText(BACKUP_RETENTION)
const day = (unixMs: number) => new Date(unixMs).toISOString().slice(0, 10)

interface Night {
  readonly policy?: string
  readonly status?: RequestStatus
  readonly metadata?: Readonly<Record<string, string>>
}
const versionOf = (order: number, date: number, { policy = DEFAULT, status, metadata }: Night = {}) => ({
  createdAt: order,
  keep: 100,
  status: status ?? 'pinned',
  metadata: { [PinKey.retention]: policy, [PinKey.dates]: `${date}`, ...metadata },
})
type Version = ReturnType<typeof versionOf>

/** Adds a version for each date, and releases after each what the policy does not keep. */
function after(dates: readonly number[], before: readonly Version[] = [], night?: Night): readonly Version[] {
  let versions = before
  for (const date of dates) {
    const added = versionOf((versions[0]?.createdAt ?? 0) + 1, date, night)
    versions = keptTerms([added, ...versions]).map(({ version }) => version)
  }
  return versions
}
const nights = (from: number, count: number) => Array.from({ length: count }, (_, i) => START + (from + i) * DAY)
const YEAR = after(nights(0, 400))
const lost = (before: readonly Version[], now: readonly Version[]) => before.filter((each) => !now.includes(each))

describe('a policy', () => {
  it('reads back from its text', async () => {
    const count = fc.integer({ min: 1, max: 15 })
    const counts = { last: count, hourly: count, daily: count, weekly: count, monthly: count, yearly: count }
    await fc.assert(
      fc.property(fc.record(counts, { requiredKeys: ['last'] }), (policy) => {
        expect(parseRetention(retentionText(policy))).toEqual(policy)
      }),
    )
  })

  it.each([
    [' 7, 7D 5w,14m ', BACKUP_RETENTION],
    ['30d', { last: 7, daily: 30 }],
    ['1y', { last: 7, yearly: 1 }],
    ['1,1y', { last: 1, yearly: 1 }],
    ['0,1y', { last: 1, yearly: 1 }],
    ['88d', { last: 2, daily: 88 }],
    ['100', { last: 100 }],
    ['3,0d', { last: 3 }],
  ])('may be typed as %j', (text, policy) => expect(parseRetention(text)).toEqual(policy))

  it.each([
    ['', 'a list like'],
    ['7 days', 'a list like'],
    ['1.5', 'a list like'],
    ['7d,8d', 'two numbers for daily'],
    ['0', 'from 1 to 100'],
    ['101', 'from 1 to 100'],
    ['0d', 'from 1 to 100'],
    ['90d', 'add up to 90'],
    ['365d', 'add up to 90'],
  ])('is refused as %j', (text, why) => expect(() => parseRetention(text)).toThrow(why))

  it.each([
    ['the former default of save', [[7]], '7,7d,5w,14m'],
    ['an explicit 7', [[7, '7']], '7'],
    ['another count', [[3]], '3'],
    ['a version that 1.3.0 has added', [[100], [100, '1,30d']], '1,30d'],
    ['the highest count, set by 1.3.0', [[100], [7]], '100'],
    ['a count that 1.3.0 has set', [[2, '1,30d']], '2'],
  ] as const)('follows from %s', (_, stored, text) => {
    const versions = stored.map(([keep, policy]: readonly [number, string?]) => ({
      ...versionOf(0, 0),
      keep,
      metadata: { [PinKey.savedFrom]: 'host:/home', ...(policy && { [PinKey.retention]: policy }) },
    }))
    expect(retentionText(retentionOf(versions))).toBe(text)
  })
})

describe('the default policy', () => {
  it('keeps the last week, and the ends of 5 weeks and 14 months', () => {
    expect(keptTerms(YEAR).map(({ date, rules }) => `${day(date)} ${rules.join()}`)).toEqual([
      '2027-02-04 last,daily,weekly,monthly',
      ...['02-03', '02-02', '02-01'].map((date) => `2027-${date} last,daily`),
      '2027-01-31 last,daily,weekly,monthly',
      ...['01-30', '01-29'].map((date) => `2027-${date} last,daily`),
      ...['01-24', '01-17', '01-10'].map((date) => `2027-${date} weekly`),
      ...'12-31 11-30 10-31 09-30 08-31 07-31 06-30 05-31 04-30 03-31 02-28 01-31'
        .split(' ')
        .map((date) => `2026-${date} monthly`),
    ])
  })

  it('reaches back a full year in each of 800 nights, once the backup is that old', () => {
    let versions = YEAR
    for (const date of nights(400, 800)) {
      versions = after([date], versions)
      expect((date - Math.min(...versions.map(dateOf))) / DAY, day(date)).toBeGreaterThanOrEqual(366)
    }
  })

  it('loses only the same day to a burst of runs', () => {
    const burst = Array.from({ length: 200 }, (_, i) => START + 399 * DAY + i + 1)
    expect(lost(YEAR, after(burst, YEAR))).toEqual([YEAR[0]])
  })

  it.each<[string, Night]>([
    ['incomplete', { metadata: { [PinKey.incomplete]: 'true' } }],
    ['not replicated', { status: 'pinning' }],
    ['failed, with a lower policy', { status: 'failed', policy: '1' }],
  ])('loses nothing to a year of versions that are %s', (_, night) => {
    const now = after(nights(400, 400), YEAR, night)
    expect(lost(YEAR, now)).toEqual([])
    expect(now.length).toBeLessThanOrEqual(YEAR.length + 7 + 7 + 5 + 14)
  })

  it('keeps a year of a folder that always has an unreadable file, whatever it loses later', () => {
    const metadata = { [PinKey.incomplete]: 'true' }
    const year = after(nights(0, 400), [], { metadata })
    expect(year.map(dateOf)).toEqual(YEAR.map(dateOf))
    expect(lost(year, after(nights(400, 60), year, { metadata: { ...metadata, [PinKey.loss]: 'all' } }))).toEqual([])
  })

  it('loses nothing more to two nights with a wrong clock than to two right ones', async () => {
    const jumps = fc.oneof(fc.integer({ min: -20_000, max: -3 }), fc.integer({ min: 3, max: 20_000 }))
    const property = fc.property(fc.nat(40), jumps, fc.integer({ min: 1, max: 2 }), (start, days, count) => {
      let right = after(nights(400, start), YEAR)
      let wrong = right
      const old = new Set(right.map(dateOf))
      for (const [i, date] of nights(400 + start, 12).entries()) {
        right = after([date], right)
        wrong = after([i < count ? date + days * DAY : date], wrong)
        const kept = wrong.map(dateOf)
        expect(right.map(dateOf).filter((each) => old.has(each) && !kept.includes(each))).toEqual([])
      }
    })
    await fc.assert(property, { numRuns: 25 })
  })

  it.each([-9_000, 9_000])('forgets a version that was dated %i days off', (days) => {
    const later = nights(401, 400)
    expect(after([START + days * DAY, ...later], YEAR).map(dateOf)).toEqual(after(later, YEAR).map(dateOf))
  })

  it('starts a new calendar after a clock is set back for good, and keeps the months of the old one', () => {
    const now = after(nights(-3_650, 60), YEAR)
    const months = (versions: readonly Version[]) => versions.map((each) => day(dateOf(each)).slice(0, 7))
    expect(months(now)).toEqual(expect.arrayContaining(['2016-01', '2016-02', ...months(YEAR).slice(0, -3)]))
  })
})

describe('a change of policy', () => {
  const change = (stored: readonly Version[], to: string) => () => {
    const versions = stored.map((version) => ({ ...version, cid: `${version.createdAt}` }))
    const nowMs = Math.max(...versions.map(dateOf)) + DAY
    assertReleasesNoMore({ name: 'docs', versions, from: retentionOf(versions), to: parseRetention(to), nowMs })
  }

  it('counts the versions that it would release', () => {
    expect(change(YEAR, '3')).toThrow(`${YEAR.length - 2} of ${YEAR.length} versions`)
  })

  it('counts those that are about to be pinned', () => {
    expect(change(after(nights(1, 1), after(nights(0, 1)), { status: 'pinning' }), '2')).toThrow('1 of 2 versions')
  })

  it('needs no confirmation for the version that the night displaces anyway', () => {
    expect(change(after(nights(0, 40)), '7,7d,5w,3m')).not.toThrow()
  })

  it('needs none for a backup of 1.3.0 that goes on keeping seven', () => {
    const metadata = { [PinKey.savedFrom]: 'host:/home', [PinKey.retention]: '' }
    const week = nights(0, 7).map((date) => ({ ...versionOf(date, date, { metadata }), keep: 7 }))
    expect(change(week.toReversed(), '7')).not.toThrow()
    expect(change(week.toReversed(), '6')).toThrow('2 of 7 versions')
  })
})

it('leaves room for the next version under the largest policy', () => {
  const policy = '89d'
  const full = after(nights(0, 90), [], { policy })
  const now = after(nights(90, 20), full, { policy, metadata: { [PinKey.incomplete]: 'true' } })
  expect(lost(full, now)).toEqual([])
  expect(now).toHaveLength(95)
})

describe('content that has returned', () => {
  const returned = versionOf(9, 0, { policy: '1,3m', metadata: { [PinKey.dates]: `${START + 70 * DAY} 1:${START}` } })
  const february = versionOf(2, START + 40 * DAY, { policy: '1,3m' })

  it('is kept for its earlier date too', () => {
    const newer = versionOf(10, START + 70 * DAY + 1, { policy: '1,3m' })
    expect(keptTerms([newer, returned, february]).map(({ version }) => version)).toEqual([newer, february, returned])
  })

  it('is found under both dates', () => {
    const at = (days: number) => versionAt([returned, february], START + days * DAY)
    expect([-1, 0, 39, 40, 70].map(at)).toEqual([undefined, returned, returned, february, returned])
  })
})

it('dates a version of an earlier release by its creation', () => {
  expect(lastRunOf({ createdAt: 5, metadata: {} })).toBe(5)
})
