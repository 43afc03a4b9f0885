/** Which versions a name keeps (docs/reference/retention.md). Peers apply this rule, and clients explain it. */

import type { PinRequest } from '@cluster/interface'
import { ClusterError, isIncompleteVersion, PinKey, pinMarks } from '@cluster/interface'
import { type Term, termsOf } from './dates.ts'

const HOUR_MS = 3_600_000
const dayOf = (date: number): number => Math.floor(date / (24 * HOUR_MS))

/** The letter of each period in a policy, and the number of the period that a date lies in. All peers use UTC. */
const PERIODS = {
  hourly: { letter: 'h', of: (date: number) => Math.floor(date / HOUR_MS) },
  daily: { letter: 'd', of: dayOf },
  // 1970 began on a Thursday, and a week begins on Monday.
  weekly: { letter: 'w', of: (date: number) => Math.floor((dayOf(date) + 3) / 7) },
  monthly: { letter: 'm', of: (date: number) => 12 * new Date(date).getUTCFullYear() + new Date(date).getUTCMonth() },
  yearly: { letter: 'y', of: (date: number) => new Date(date).getUTCFullYear() },
} as const
const PERIOD_RULES = Object.keys(PERIODS) as readonly (keyof typeof PERIODS)[] // the object has no other keys
const RULES = ['last', ...PERIOD_RULES] as const
const letterOf = (rule: RetentionRule): string => (rule === 'last' ? '' : PERIODS[rule].letter)

export type RetentionRule = (typeof RULES)[number]
/** How many versions to keep: the last ones, and the newest of each of so many periods that have one. */
export type Retention = { readonly last: number } & { readonly [Rule in RetentionRule]?: number }

/** The accounts' state machine releases the oldest version of a name that has more. */
export const VERSIONS_MAX = 100
/** Leaves room for versions that are incomplete or on their way. */
const CALENDAR_MAX = 90
const KEPT_MAX = 95
/** After a gap, a clock may have jumped. Its dates count once this many days in a row have a version. */
const SETTLING_DAYS = 3

/** The current month is one of the 14, and the oldest has only its last day, so fewer would not reach back a year. */
export const BACKUP_RETENTION: Retention = { last: 7, daily: 7, weekly: 5, monthly: 14 }

export const isCalendar = (policy: Retention): boolean => PERIOD_RULES.some((rule) => policy[rule])

/** Whether `policy` keeps every version that `other` does. */
export const keepsAllOf = (policy: Retention, other: Retention): boolean =>
  RULES.every((rule) => (policy[rule] ?? 0) >= (other[rule] ?? 0))

/** As in `7,7d,5w,14m`. It always has the count, so that peers of 2.0.0, which imply another, read the same policy. */
export const retentionText = (policy: Retention): string =>
  RULES.flatMap((rule) => (policy[rule] ? `${policy[rule]}${letterOf(rule)}` : [])).join(',')

/** Returns the fault of a text that is no policy. */
function readRetention(text: string, impliedLast = BACKUP_RETENTION.last): Retention | string {
  const policy: { [Rule in RetentionRule]?: number } = {}
  for (const part of text.trim().split(/\s*,\s*|\s+/)) {
    const [, count, letter] = /^(\d+)([a-z]?)$/.exec(part.toLowerCase()) ?? []
    const rule = RULES.find((each) => letterOf(each) === letter)
    if (rule === undefined) return 'must be a number, or a list like 7,24h,7d,5w,12m,3y'
    if (rule in policy) return `has two numbers for ${rule} versions`
    policy[rule] = Number(count)
  }
  const periods = PERIOD_RULES.reduce((sum, rule) => sum + (policy[rule] ?? 0), 0)
  if (periods === 0) {
    const { last = 0 } = policy
    return last >= 1 && last <= VERSIONS_MAX ? { last } : `must be from 1 to ${VERSIONS_MAX}`
  }
  const last = Math.max(1, policy.last ?? Math.min(impliedLast, CALENDAR_MAX - periods))
  return last + periods > CALENDAR_MAX
    ? `its numbers may add up to ${CALENDAR_MAX} at most, of which at least 1 is for the last versions`
    : { ...policy, last }
}

/** `impliedLast` is the count of a list that has none. Throws BAD_REQUEST. */
export function parseRetention(keep: number | string, impliedLast?: number): Retention {
  const policy = readRetention(String(keep), impliedLast)
  if (typeof policy !== 'string') return policy
  throw new ClusterError('BAD_REQUEST', { why: `keep is ${JSON.stringify(keep)}, but ${policy}` })
}

type Version = Pick<PinRequest, 'createdAt' | 'metadata' | 'status' | 'keep'>

/** The policy of a name. Its versions are newest first. */
export function retentionOf(versions: readonly Pick<Version, 'keep' | 'metadata'>[]): Retention {
  const { keep = 1, metadata = {} } = versions[0] ?? {}
  // A version that release 1.3.0 has stored lacks the policy's mark, which an older one with the same `keep` may have.
  for (const version of versions) {
    if (version.keep !== keep) break
    const marked = readRetention(pinMarks(version).retention ?? '')
    if (typeof marked !== 'string' && (isCalendar(marked) ? keep === VERSIONS_MAX : marked.last <= keep)) return marked
  }
  // Seven was the default of `save` up to 1.3.0.
  const isFormerDefault = keep === BACKUP_RETENTION.last && pinMarks({ metadata }).savedFrom !== undefined
  return isFormerDefault ? BACKUP_RETENTION : { last: keep }
}

/** From the best to the worst. A version displaces only those that are no better. */
const GRADES: readonly ((version: Version) => boolean)[] = [
  (version) => version.status === 'pinned' && !isIncompleteVersion(version),
  (version) => version.status === 'pinned' && pinMarks(version).loss === undefined,
  (version) => version.status === 'pinned',
  () => true,
]

export interface KeptTerm<T> extends Term<T> {
  readonly rules: readonly RetentionRule[]
}

/** What a name keeps, newest first, with the rules that keep it. All other versions are to be released. */
export function keptTerms<T extends Version>(versions: readonly T[]): readonly KeptTerm<T>[] {
  const latest = retentionOf(versions)
  const kept: KeptTerm<T>[] = []
  for (const [grade, isAsGood] of GRADES.entries()) {
    const rivals = versions.filter(isAsGood)
    // A lower policy applies to a version only once one that is as good has it.
    const former = retentionOf(versions.slice(versions.findIndex(isAsGood)))
    const own = applied(termsOf(rivals), (rule) => Math.max(latest[rule] ?? 0, former[rule] ?? 0)).filter(
      ({ version }) => !GRADES[grade - 1]?.(version),
    )
    kept.push(...(grade === 0 ? own : own.slice(0, Math.max(1, KEPT_MAX - kept.length))))
  }
  return kept.sort((a, b) => b.order - a.order)
}

/** A name that is about to get a version, and with it a policy. */
export interface PolicyChange {
  readonly name: string
  /** Newest first. */
  readonly versions: readonly (Version & Pick<PinRequest, 'cid'>)[]
  readonly from: Retention
  readonly to: Retention
  /** That of the next version. If it is not known yet, the content counts as new. */
  readonly cid?: string | undefined
  readonly nowMs: number
}

/**
 * Throws KEEP_UNCONFIRMED if the new policy would release a version that the former one keeps. It assumes that all
 * versions on their way get pinned, and that the next one is complete, since that releases the most.
 */
export function assertReleasesNoMore({ name, versions, from, to, cid, nowMs }: PolicyChange): void {
  // A backup of 1.3.0 has the default policy in name only: so far, it has kept the seven versions of its `keep`.
  const onlyCounted = isCalendar(from) && versions[0]?.keep === BACKUP_RETENTION.last
  if (keepsAllOf(to, onlyCounted ? { last: BACKUP_RETENTION.last } : from)) return
  const others = versions
    .filter((version) => version.cid !== cid)
    .map((version): Version => (version.status === 'failed' ? version : { ...version, status: 'pinned' }))
  const terms = termsOf(versions.filter((version) => version.cid === cid))
  const dates = [Math.round(nowMs), ...terms.map(({ order, date }) => `${order}:${date}`)].join(' ')
  const releasedBy = (policy: Retention): readonly Version[] => {
    const next: Version = {
      createdAt: Number.MAX_SAFE_INTEGER,
      status: 'pinned',
      keep: VERSIONS_MAX,
      metadata: { [PinKey.retention]: retentionText(policy), [PinKey.dates]: dates },
    }
    const kept = new Set(keptTerms([next, ...others]).map(({ version }) => version))
    return others.filter((version) => !kept.has(version))
  }
  const [released, anyway] = [releasedBy(to), releasedBy(from)]
  if (released.every((version) => anyway.includes(version))) return
  const counts = { count: released.length, total: versions.length }
  throw new ClusterError('KEEP_UNCONFIRMED', { name, from: retentionText(from), to: retentionText(to), ...counts })
}

function applied<T>(terms: readonly Term<T>[], countOf: (rule: RetentionRule) => number): readonly KeptTerm<T>[] {
  const isTrusted = trustOf(terms)
  const chosen = new Map<RetentionRule, ReadonlySet<Term<T> | undefined>>()
  const lastVersions = [...new Set(terms.map(({ version }) => version))].slice(0, countOf('last'))
  chosen.set('last', new Set(lastVersions.map((last) => terms.find(({ version }) => version === last))))
  for (const rule of PERIOD_RULES) {
    const newestByPeriod = new Map<string, Term<T>>()
    let left = countOf(rule)
    // A version with a doubtful date is kept like any other, but in addition, so it takes nobody's place.
    for (const [i, term] of terms.entries()) {
      const period = `${PERIODS[rule].of(term.date)} ${isTrusted[i]}`
      if (left === 0 || newestByPeriod.has(period)) continue
      newestByPeriod.set(period, term)
      if (isTrusted[i]) left--
    }
    chosen.set(rule, new Set(newestByPeriod.values()))
  }
  return terms
    .map((term) => ({ ...term, rules: RULES.filter((rule) => chosen.get(rule)?.has(term)) }))
    .filter(({ rules }) => rules.length > 0)
}

/** Trusts the longest series of days that agrees with the order of the terms, except for its end after a gap. */
function trustOf(newestFirst: readonly Term<unknown>[]): readonly boolean[] {
  const runs: { readonly day: number; length: number; series: readonly number[] }[] = []
  for (const { date } of newestFirst.toReversed()) {
    const last = runs.at(-1)
    if (last?.day === dayOf(date)) last.length++
    else runs.push({ day: dayOf(date), length: 1, series: [] })
  }
  const longest = (some: typeof runs) =>
    some.reduce<readonly number[]>((best, { series }) => (series.length > best.length ? series : best), [])
  for (const [i, run] of runs.entries())
    run.series = [...longest(runs.slice(0, i).filter(({ day }) => day < run.day)), i]
  const series = longest(runs)
  const days = series.map((i) => runs[i]?.day ?? 0)
  const gap = days.findLastIndex((day, i) => day - (days[i - 1] ?? day) > 1)
  const trusted = gap > 0 && days.length - gap < SETTLING_DAYS ? series.slice(0, gap) : series
  return runs.flatMap(({ length }, i) => Array.from({ length }, () => trusted.includes(i))).reverse()
}
