/** Nanoseconds in each unit of Go's `time.ParseDuration`, and in a day of 24 hours. */
const UNITS: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3, // micro sign
  μs: 1e3, // Greek mu
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3_600e9,
  d: 86_400e9,
}
/** The escapes are the two spellings of µ: the micro sign and the Greek letter. */
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h|d)/gy
/** Go stores durations as int64 nanoseconds. */
const MAX_NANOS = 2 ** 63

/**
 * Parses a duration in Go's format, with days as a further unit (`7d`, `1h2m3.5s`, `-200ms`, `0`), into milliseconds with
 * nanosecond precision. Returns undefined if it is invalid.
 */
export const parseDuration = (text: string): number | undefined => {
  const sign = text.startsWith('-') ? -1 : 1
  const body = /^[+-]/.test(text) ? text.slice(1) : text
  if (body === '0') return 0
  let nanos = 0
  let end = 0
  for (const [part, value, unit] of body.matchAll(PART)) {
    nanos += Math.round(Number(value) * (UNITS[unit ?? ''] ?? Number.NaN))
    end += part.length
  }
  if (body === '' || end !== body.length || !(nanos < MAX_NANOS)) return undefined
  return nanos === 0 ? 0 : (sign * nanos) / 1e6
}

/** Like `parseDuration`, but accepts only what Go does. */
export const parseGoDuration = (text: string): number | undefined =>
  text.includes('d') ? undefined : parseDuration(text)

const decimal = (nanos: number, unit: number): string => (nanos / unit).toFixed(9).replace(/0+$/, '').replace(/\.$/, '')

/** Formats like Go's `Duration.String`: `2m0s`, `1h2m3.5s`, `200ms`, `0s`. */
export const formatGoDuration = (ms: number): string => {
  const nanos = Math.round(Math.abs(ms) * 1e6)
  const sign = ms < 0 && nanos > 0 ? '-' : ''
  if (nanos === 0) return '0s'
  if (nanos < 1e3) return `${sign}${nanos}ns`
  if (nanos < 1e6) return `${sign}${decimal(nanos, 1e3)}µs`
  if (nanos < 1e9) return `${sign}${decimal(nanos, 1e6)}ms`
  const minutes = Math.floor(nanos / 60e9)
  const seconds = `${decimal(nanos - minutes * 60e9, 1e9)}s`
  if (minutes === 0) return sign + seconds
  const hours = Math.floor(minutes / 60)
  return `${sign}${hours > 0 ? `${hours}h` : ''}${minutes % 60}m${seconds}`
}
