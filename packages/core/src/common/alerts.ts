import type { Alert } from '@cluster/interface'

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

export const newestFirst = (alerts: readonly Alert[]): readonly Alert[] =>
  alerts.toSorted((a, b) => Number(b.triggeredAt - a.triggeredAt))
