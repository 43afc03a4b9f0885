import { hash } from 'node:crypto'

export const EVENT_TYPES = [
  'alert.firing',
  'alert.resolved',
  'pin.replicated',
  'pin.failed',
  'request.pinned',
  'request.failed',
] as const
export type EventType = (typeof EVENT_TYPES)[number]

export interface WebhookEvent {
  readonly id: string
  readonly type: EventType
  readonly body: string
}

export const digestOf = (...parts: readonly unknown[]): string =>
  hash('sha256', JSON.stringify(parts), 'hex').slice(0, 32)

/** `subject` must be the same on every peer, so that a receiver can recognize a duplicate by its ID. */
export const eventId = (type: EventType, subject: string): string => `msg_${digestOf(type, subject)}`

export const eventOf = (type: EventType, subject: string, timeMs: number, data: object): WebhookEvent => ({
  id: eventId(type, subject),
  type,
  body: JSON.stringify({ type, timestamp: new Date(timeMs).toISOString(), data }),
})
