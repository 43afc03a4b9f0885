import type { IncomingHttpHeaders } from 'node:http'

/** The longest wait before a retry, whatever the receiver asks for. */
export const RETRY_MAX_MS = 3_600_000

/**
 * What a failed attempt says about the receiver.
 * - `rejected`: it works, but does not accept this event.
 * - `failed`: either the event or the receiver is at fault, as with status 500 or a timeout.
 * - `unavailable`: it is down or overloaded.
 * - `gone`: it wants no more events.
 */
export type FailureKind = 'rejected' | 'failed' | 'unavailable' | 'gone'

export class DeliveryError extends Error {
  readonly kind: FailureKind
  readonly retryAfterMs: number

  constructor(message: string, kind: FailureKind, retryAfterMs = 0) {
    super(message)
    this.kind = kind
    this.retryAfterMs = retryAfterMs
  }
}

export function kindOfStatus(status: number): FailureKind {
  if (status === 410) return 'gone'
  if ([400, 409, 413, 422].includes(status)) return 'rejected'
  return [429, 502, 503, 504].includes(status) ? 'unavailable' : 'failed'
}

/** Parses the three date formats of HTTP. They all start with a weekday and are in GMT, which one of them omits. */
const parseDate = (text = ''): number =>
  /^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(text) ? Date.parse(/ \d{4}$/.test(text) ? `${text} GMT` : text) : Number.NaN

/** Returns the milliseconds that `Retry-After` asks to wait, or 0 if the header is missing or invalid. */
export function retryAfterOf({ 'retry-after': value = '', date }: IncomingHttpHeaders, now: number): number {
  // A date comes from the receiver's clock, so it is compared with the response's own date if there is one.
  const ms = /^\d+(\.\d+)?$/.test(value) ? Number(value) * 1000 : parseDate(value) - (parseDate(date) || now)
  return ms > 0 ? Math.min(ms, RETRY_MAX_MS) : 0
}
