import type { UnixNanos } from './pin.ts'

/**
 * Parses and formats timestamps as in Go's JSON (RFC 3339). Consecutive timestamps often fall on the same day, so the
 * last date is cached.
 */

/** Go's zero time, which Go writes when no time is set. */
const ZERO_TIME = '0001-01-01T00:00:00Z'
const NANOS = 1_000_000_000n
const DAY_SECONDS = 86_400
/** 0000-01-01T00:00:00Z, and the last nanosecond of 9999. */
const FIRST = -62_167_219_200n * NANOS
const LAST = 253_402_300_800n * NANOS - 1n
const ZERO_NANOS = -62_135_596_800n * NANOS
const MAX_INT64 = 2n ** 63n - 1n

const TWO_DIGITS = Array.from({ length: 60 }, (_, value) => String(value).padStart(2, '0'))

let lastDay = Number.NaN
let lastDayText = ''
const secondText = (seconds: number): string => {
  const day = Math.floor(seconds / DAY_SECONDS)
  if (day !== lastDay) {
    lastDay = day
    lastDayText = new Date(day * DAY_SECONDS * 1000).toISOString().slice(0, 'YYYY-MM-DDT'.length)
  }
  const inDay = seconds - day * DAY_SECONDS
  const inHour = inDay % 3600
  return `${lastDayText}${TWO_DIGITS[(inDay - inHour) / 3600]}:${TWO_DIGITS[Math.floor(inHour / 60)]}:${TWO_DIGITS[inHour % 60]}`
}

/** Caches the last formatted timestamp, because a pin's statuses on different peers usually have the same timestamp. */
let lastTime: UnixNanos | undefined
let lastTimeText = ZERO_TIME

/**
 * Formats a time in UTC, without trailing zeros in the fraction. `undefined` is Go's zero time. The format only covers
 * the years 0 to 9999; a time outside that range, which a peer may send, is clamped.
 */
export const formatTime = (time: UnixNanos | undefined): string => {
  if (time !== lastTime) {
    lastTimeText = time === undefined ? ZERO_TIME : textOf(time)
    lastTime = time
  }
  return lastTimeText
}

/** Formats the option `expireAt` of a caller. Throws TypeError for a Date or a number, which JavaScript lets through. */
export function formatExpiry(expireAt: UnixNanos | undefined): string | undefined {
  if (expireAt === undefined) return undefined
  if (typeof expireAt === 'bigint') return formatTime(expireAt)
  throw new TypeError(
    `expireAt is ${JSON.stringify(expireAt)}, but must be a bigint of Unix nanoseconds. For a Date, pass BigInt(date.getTime()) * 1_000_000n`,
  )
}

const textOf = (time: UnixNanos): string => {
  if (time < FIRST) return textOf(FIRST)
  if (time > LAST) return textOf(LAST)
  // V8 divides a BigInt much faster if it is known to fit in 64 bits. Times after the year 2262 do not fit, and they do
  // occur: 9999-12-31 is a common way to say "never".
  const is64Bits = time < MAX_INT64 && time > -MAX_INT64
  const seconds = is64Bits ? BigInt.asIntN(64, time) / NANOS : time / NANOS
  const rest = Number(time - seconds * NANOS)
  const whole = Number(seconds)
  if (rest === 0) return `${secondText(whole)}Z`
  if (rest < 0) return `${secondText(whole - 1)}.${fraction(rest + 1e9)}Z`
  return `${secondText(whole)}.${fraction(rest)}Z`
}

const fraction = (nanos: number): string => String(nanos).padStart(9, '0').replace(/0+$/, '')

let readDate = ''
let readDay: number | undefined
/**
 * Converts a date such as `2006-01-02` to days since 1970. Returns undefined for a date that does not exist, such as
 * February 30, which `Date.parse` would roll over into the next month.
 */
const dayOf = (date: string): number | undefined => {
  if (date !== readDate) {
    const ms = /^\d{4}-\d\d-\d\d$/.test(date) ? Date.parse(date) : Number.NaN
    const exists = !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(date)
    readDay = exists ? ms / 1000 / DAY_SECONDS : undefined
    readDate = date
  }
  return readDay
}

/** Reads a number of two digits. NaN if they are not digits. */
const digitsAt = (text: string, at: number): number => {
  const [tens, ones] = [text.charCodeAt(at) - ZERO, text.charCodeAt(at + 1) - ZERO]
  return tens >= 0 && tens <= 9 && ones >= 0 && ones <= 9 ? tens * 10 + ones : Number.NaN
}
const ZERO = 48

/** Parses the leading `2006-01-02T15:04:05` of a timestamp into Unix seconds. */
const secondsOf = (text: string): number | undefined => {
  if (text[10] !== 'T' || text[13] !== ':' || text[16] !== ':') return undefined
  const [hours, minutes, seconds] = [digitsAt(text, 11), digitsAt(text, 14), digitsAt(text, 17)]
  if (!(hours < 24 && minutes < 60 && seconds < 60)) return undefined
  const day = dayOf(text.slice(0, 10))
  return day === undefined ? undefined : day * DAY_SECONDS + hours * 3600 + minutes * 60 + seconds
}

const DATE_TIME_LENGTH = '2006-01-02T15:04:05'.length
const FRACTION_AND_ZONE = /^(?:[.,](\d+))?(?:Z|([+-])(\d\d):(\d\d))$/

/**
 * Normalizes timestamps from databases and spreadsheets, which use a space instead of the T and omit the colon in the
 * UTC offset. Also restores the offset's `+`, which URL decoding turns into a space.
 */
const normalizeTime = (text: string): string =>
  text
    .replace(/^(\d{4}-\d\d-\d\d) /, '$1T')
    .replace(/(?: ?([+-])| )(\d\d):?(\d\d)$/, (_, sign = '+', hours, minutes) => `${sign}${hours}:${minutes}`)

/**
 * Parses an RFC 3339 timestamp into Unix nanoseconds. Returns `'zero'` for Go's zero time and undefined for invalid
 * input. Fractional digits after the ninth are ignored.
 */
export const parseTime = (text: string): UnixNanos | 'zero' | undefined =>
  parseStrict(text) ?? parseStrict(normalizeTime(text))

const parseStrict = (text: string): UnixNanos | 'zero' | undefined => {
  if (text === ZERO_TIME) return 'zero'
  const seconds = secondsOf(text)
  if (seconds === undefined) return undefined
  const whole = BigInt(seconds) * NANOS
  const rest = text.slice(DATE_TIME_LENGTH)
  if (rest === 'Z') return whole
  const match = FRACTION_AND_ZONE.exec(rest)
  if (match === null) return undefined
  const [, digits = '', sign, hours = '0', minutes = '0'] = match
  if (Number(hours) > 24 || Number(minutes) > 59) return undefined
  const offset = BigInt((sign === '-' ? -1 : 1) * (Number(hours) * 3600 + Number(minutes) * 60)) * NANOS
  const nanos = whole - offset + BigInt(digits.slice(0, 9).padEnd(9, '0'))
  // The UTC offset can push a time just outside the range that can be formatted.
  if (nanos < FIRST || nanos > LAST) return undefined
  return nanos === ZERO_NANOS ? 'zero' : nanos
}

const PLAIN_TIME = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d)?)?$/

/**
 * Parses a time that a person has typed: what `parseTime` accepts, or `2026-12-01`, `2026-12-01 15:04` or
 * `2026-12-01 15:04:05` in `zone`. A date is the start of that day. A time that the clocks skip is invalid, and one
 * that they repeat is the earlier.
 */
export function parseTypedTime(text: string, zone: 'utc' | 'local'): UnixNanos | 'zero' | undefined {
  const [, date, clock, seconds = ':00'] = (text.length <= DATE_TIME_LENGTH && PLAIN_TIME.exec(text)) || []
  if (date === undefined) return parseTime(text)
  const plain = `${date}T${clock ?? '00:00'}${seconds}`
  const inUtc = parseStrict(`${plain}Z`)
  if (zone === 'utc' || inUtc === undefined) return inUtc
  const local = new Date(plain)
  const shown = `${TWO_DIGITS[local.getHours()]}:${TWO_DIGITS[local.getMinutes()]}`
  // Where the clocks skip midnight, the day still has a start.
  return clock === undefined || clock === shown ? parseStrict(local.toISOString()) : undefined
}

/** Converts unix milliseconds to nanoseconds. A fraction of a millisecond is dropped. */
export const nanosOf = (ms: number): UnixNanos => BigInt(Math.trunc(ms)) * 1_000_000n

/** Converts unix nanoseconds to whole milliseconds. */
export const millisOf = (time: UnixNanos): number => Number(time / 1_000_000n)

/** Whether a time is not set. As in Go, the time 0 counts as not set. */
export const isUnsetTime = (time: UnixNanos | undefined): time is undefined | 0n => time === undefined || time === 0n
