/** The longest backoff before a retry. */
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
