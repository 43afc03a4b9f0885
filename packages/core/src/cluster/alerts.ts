import type { Alert, Clock } from '@cluster/interface'
import { now } from './time.ts'

const ALERTS_MAX = 1_000

/** The latest alerts, newest first. */
export class AlertLog {
  readonly #alerts: Alert[] = []

  add(alert: Alert): void {
    this.#alerts.unshift(alert)
    this.#alerts.length = Math.min(this.#alerts.length, ALERTS_MAX)
  }

  get latest(): readonly Alert[] {
    return [...this.#alerts]
  }
}

/**
 * Creates a kind of alert that Go peers never raise. It has the format of an alert about an expired metric, because Go
 * clients understand no other format.
 */
export const alertOf = ({ name, peer, value }: Pick<Alert, 'name' | 'peer' | 'value'>, clock: Clock): Alert => {
  const at = now(clock)
  return {
    name,
    peer,
    value,
    valid: false,
    weight: 0n,
    partitionable: false,
    expire: at,
    receivedAt: at,
    triggeredAt: at,
  }
}

export const newestFirst = (alerts: readonly Alert[]): readonly Alert[] =>
  alerts.toSorted((a, b) => Number(b.triggeredAt - a.triggeredAt))
