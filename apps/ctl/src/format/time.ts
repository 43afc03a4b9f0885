import { formatTime, millisOf, type UnixNanos } from '@cluster/interface'

const two = (n: number): string => String(n).padStart(2, '0')

/** A time in the format of RFC 3339, in UTC. */
export const rfc3339 = (time: UnixNanos | undefined): string => formatTime(time)

/** A time such as `2006-01-02 15:04:05`, in UTC. */
export function localTime(time: UnixNanos): string {
  const at = new Date(millisOf(time))
  const date = `${at.getUTCFullYear()}-${two(at.getUTCMonth() + 1)}-${two(at.getUTCDate())}`
  return `${date} ${two(at.getUTCHours())}:${two(at.getUTCMinutes())}:${two(at.getUTCSeconds())}`
}

/** A date such as `2006-01-02`, in the local time zone, in which `--after` and `--before` read it. */
export function localDate(ms: number): string {
  const at = new Date(ms)
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`
}

/** A time such as `2006-01-02 15:04`, in the local time zone, in which `--at` reads it. */
export function localMinute(ms: number): string {
  const at = new Date(ms)
  return `${localDate(ms)} ${two(at.getHours())}:${two(at.getMinutes())}`
}
