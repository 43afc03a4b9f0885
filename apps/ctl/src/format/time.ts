import { formatTime, millisOf, type UnixNanos } from '@cluster/interface'

const two = (n: number): string => String(n).padStart(2, '0')

/** A time in the format of RFC 3339, in UTC. */
export const rfc3339 = (time: UnixNanos | undefined): string => formatTime(time)

/** A time such as `2006-01-02 15:04:05`, in UTC, as Go prints it. Flags would read it as local time. */
export const utcTime = (time: UnixNanos): string => utcText(millisOf(time))

function utcText(ms: number): string {
  const at = new Date(ms)
  const date = `${at.getUTCFullYear()}-${two(at.getUTCMonth() + 1)}-${two(at.getUTCDate())}`
  return `${date} ${two(at.getUTCHours())}:${two(at.getUTCMinutes())}:${two(at.getUTCSeconds())}`
}

/** A date such as `2006-01-02`, in the local time zone, in which `--after` and `--before` read it. */
export function localDate(ms: number): string {
  const at = new Date(ms)
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`
}

function zoned(ms: number, fraction: string): string {
  // Before standard time, an offset had seconds, which RFC 3339 cannot express.
  const offset = -Math.round(new Date(ms).getTimezoneOffset())
  const minutes = Math.abs(offset)
  const zone = `${offset < 0 ? '-' : '+'}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`
  return `${utcText(ms + offset * 60_000)}${fraction}${zone}`
}

/** A time such as `2006-01-02 15:04:05-07:00`, in the local time zone. Flags read it as that second in any zone. */
export const localTime = (ms: number): string => zoned(ms, '')

/** Like `localTime`, with milliseconds, so that `--at` selects the version of that time and no later one. */
export const exactTime = (ms: number): string =>
  zoned(ms, `.${String(new Date(ms).getUTCMilliseconds()).padStart(3, '0')}`)
