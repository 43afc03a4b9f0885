/** A model of the default policy `7,7d,5w,14m`, written from docs/reference/retention.md. It shares no code with the peers. */

export interface Dated {
  /** The midnight in UTC with which its day has begun. */
  readonly date: Date
  readonly isComplete: boolean
}

const DAY_MS = 86_400_000
const mondayOf = (date: Date): number => date.getTime() - ((date.getUTCDay() + 6) % 7) * DAY_MS

const LAST = 7
const PERIODS: readonly (readonly [count: number, periodOf: (date: Date) => string | number])[] = [
  [7, (date) => date.getTime()],
  [5, mondayOf],
  [14, (date) => date.toISOString().slice(0, 'YYYY-MM'.length)],
]
const SETTLING_DAYS = 3

/** The newest version of each of the last periods. */
const byCalendar = <T extends Dated>(versions: readonly T[]): readonly T[] =>
  PERIODS.flatMap(([count, periodOf]) =>
    [...new Map(versions.map((version) => [periodOf(version.date), version])).values()].slice(-count),
  )

function byPolicy<T extends Dated>(versions: readonly T[]): readonly T[] {
  // The dates after a gap take no other version's period, until three days in a row have a version.
  const gap = versions.findLastIndex(({ date }, i) => +date - +(versions[i - 1]?.date ?? date) > DAY_MS)
  const isDoubtful = gap > 0 && new Set(versions.slice(gap).map(({ date }) => +date)).size < SETTLING_DAYS
  const end = isDoubtful ? gap : versions.length
  return [...versions.slice(-LAST), ...byCalendar(versions.slice(0, end)), ...byCalendar(versions.slice(end))]
}

/** The versions that stay, oldest first. An incomplete one displaces no complete one. */
export function retained<T extends Dated>(versions: readonly T[]): readonly T[] {
  const [ofComplete, ofAll] = [byPolicy(versions.filter(({ isComplete }) => isComplete)), byPolicy(versions)]
  return versions.filter((version) => (version.isComplete ? ofComplete : ofAll).includes(version))
}
