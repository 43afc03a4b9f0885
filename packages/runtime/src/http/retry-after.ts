import type { IncomingHttpHeaders } from 'node:http'

/** The longest wait, whatever the server asks for. */
const WAIT_MAX_MS = 3_600_000

/** Parses the three date formats of HTTP. They all start with a weekday and are in GMT, which one of them omits. */
const parseDate = (text = ''): number =>
  /^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(text) ? Date.parse(/ \d{4}$/.test(text) ? `${text} GMT` : text) : Number.NaN

/** Returns the milliseconds that `Retry-After` asks to wait, or 0 if the header is missing or invalid. */
export function retryAfterOf({ 'retry-after': value = '', date }: IncomingHttpHeaders, now: number): number {
  // A date comes from the server's clock, so it is compared with the response's own date if there is one.
  const ms = /^\d+(\.\d+)?$/.test(value) ? Number(value) * 1000 : parseDate(value) - (parseDate(date) || now)
  return ms > 0 ? Math.min(ms, WAIT_MAX_MS) : 0
}
