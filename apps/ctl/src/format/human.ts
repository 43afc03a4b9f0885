/** Formats human-readable sizes and times, as in Go (docs/internals/go/cli.md#text-output). */

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB']

/** Formats a byte count in SI units (kB, MB, …). Numbers below 10 have one decimal. */
export function humanBytes(bytes: bigint): string {
  const value = Number(bytes)
  if (value < 10) return `${value} B`
  let exponent = 0
  while (exponent < UNITS.length - 1 && value >= 1000 ** (exponent + 1)) exponent++
  const tenths = Math.floor((value / 1000 ** exponent) * 10 + 0.5)
  return `${tenths < 100 ? (tenths / 10).toFixed(1) : halfToEven(tenths)} ${UNITS[exponent]}`
}

/** Rounds a number given in tenths to the nearest integer (27 becomes 3). Ties go to the even integer, as in Go. */
function halfToEven(tenths: number): number {
  const whole = Math.floor(tenths / 10)
  const rest = tenths % 10
  return rest > 5 || (rest === 5 && whole % 2 === 1) ? whole + 1 : whole
}

export const countOf = (count: number, noun: string): string => `${count} ${count === 1 ? noun : `${noun}s`}`

const MINUTE = 60
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const WEEK = 7 * DAY
const MONTH = 30 * DAY
const YEAR = 12 * MONTH

/**
 * The units for relative times. A time difference below `limit` is shown in multiples of `unit`. Both are in seconds.
 */
const STEPS: readonly (readonly [limit: number, unit: number, word: string])[] = [
  [MINUTE, 1, 'second'],
  [HOUR, MINUTE, 'minute'],
  [DAY, HOUR, 'hour'],
  [WEEK, DAY, 'day'],
  [MONTH, WEEK, 'week'],
  [YEAR, MONTH, 'month'],
  [Number.POSITIVE_INFINITY, YEAR, 'year'],
]

/** Returns `14 seconds from now`, `1 minute ago` or `now`. Both times are in milliseconds. */
export function relativeTime(atMs: number, nowMs: number): string {
  const distance = Math.floor(Math.abs(atMs - nowMs) / 1000)
  if (distance === 0) return 'now'
  return `${spanText(distance)} ${atMs > nowMs ? 'from now' : 'ago'}`
}

/** Returns `14 seconds` or `1 minute` for a number of seconds, rounded down. */
export function spanText(distance: number): string {
  const [, unit, word] = STEPS.find(([limit]) => distance < limit) ?? [0, YEAR, 'year']
  return countOf(Math.floor(distance / unit), word)
}
