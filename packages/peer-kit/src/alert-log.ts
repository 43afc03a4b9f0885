import type { Alert } from '@cluster/interface'

const ALERTS_MAX = 1_000

/** The latest alerts, newest first. */
export class AlertLog {
  readonly #alerts: Alert[] = []

  add(alert: Alert): void {
    if (this.#alerts.unshift(alert) > ALERTS_MAX) this.#alerts.pop()
  }

  get latest(): readonly Alert[] {
    return [...this.#alerts]
  }
}
