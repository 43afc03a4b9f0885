import type { AbortOptions, Clock, PeerId } from '@cluster/interface'
import { eventId, eventOf, type WebhookEvent } from './events.ts'
import type { Entry } from './queue.ts'
import type { Table } from './store.ts'

/** A failure that this peer sees now. */
export interface Condition {
  readonly name: string
  readonly severity: 'critical' | 'warning'
  readonly summary: string
  /** Missing in the episodes that release 1.1 stored. */
  readonly fix?: string
  readonly runbook: string
  /** The peer that has the failure, unless it is one of the whole cluster. */
  readonly peer?: PeerId | undefined
  /** Tells apart several alerts with the same name and peer. */
  readonly instance?: string | undefined
  /** Whether other peers see it too. */
  readonly isShared: boolean
  /** How long it must last, if that is longer than `webhook_alert_delay`. */
  readonly forMs?: number | undefined
}

export interface Conditions {
  readonly present: readonly Condition[]
  /** Whether a condition that is not present may still hold. Its alert is then not resolved. */
  isUnknown(condition: Condition): boolean
}

export interface Episode {
  readonly condition: Condition
  /** In Unix milliseconds. It identifies the episode, so the peers agree on it before they fire. */
  readonly startsAt: number
}

export interface AlertsDeps {
  readonly self: PeerId
  /** Has the episodes that are firing, so that they are resolved after a restart. */
  readonly table: Table<Episode>
  readonly clock: Clock
  delayMs(): number
  startsOf(key: string, options: AbortOptions): Promise<readonly number[]>
  isKnown(id: string): boolean
  send(event: WebhookEvent, more: Pick<Entry, 'isShared' | 'after'>): void
}

interface State extends Episode {
  readonly isFiring: boolean
  /** Since when the condition contradicts `isFiring`, in monotonic milliseconds. */
  changedAt: number | undefined
}

const keyOf = ({ name, peer = '', instance = '' }: Condition): string => `${name}/${peer}/${instance}`

/** Turns conditions into `alert.firing` and `alert.resolved` events. */
export class Alerts {
  readonly #deps: AlertsDeps
  readonly #states = new Map<string, State>()

  constructor(deps: AlertsDeps) {
    this.#deps = deps
    for (const [key, episode] of deps.table.loaded)
      this.#states.set(key, { ...episode, isFiring: true, changedAt: undefined })
  }

  startOf(key: string): number | undefined {
    return this.#states.get(key)?.startsAt
  }

  /** Sends the alerts that are firing again. A queue ignores the events that it knows. */
  repeat(): void {
    for (const [key, state] of this.#states) if (state.isFiring) this.#send('alert.firing', key, state)
  }

  async update(conditions: Conditions, options: AbortOptions): Promise<void> {
    const { clock, delayMs } = this.#deps
    const now = clock.monotonic()
    const current = new Map(conditions.present.map((condition) => [keyOf(condition), condition]))
    for (const [key, condition] of current)
      if (!this.#states.has(key))
        this.#states.set(key, { condition, startsAt: Math.floor(clock.now()), isFiring: false, changedAt: now })
    for (const [key, state] of this.#states) {
      const condition = current.get(key)
      if (!state.isFiring) {
        if (condition === undefined) this.#states.delete(key)
        else if (now - (state.changedAt ?? now) >= Math.max(delayMs(), condition.forMs ?? 0))
          await this.#fire(key, { condition, startsAt: state.startsAt }, options)
      } else if (condition !== undefined || conditions.isUnknown(state.condition)) state.changedAt = undefined
      else {
        state.changedAt ??= now
        if (now - state.changedAt >= delayMs()) this.#resolve(key, state)
      }
    }
  }

  async #fire(key: string, { condition, startsAt: own }: Episode, options: AbortOptions): Promise<void> {
    const { startsOf, isKnown, table } = this.#deps
    const others = condition.isShared ? await startsOf(key, options) : []
    // A peer that was down may still be in an earlier episode, whose events would be taken for duplicates.
    const open = others.filter((start) => !isKnown(eventId('alert.resolved', `${key}/${start}`)))
    const episode = { condition, startsAt: Math.min(own, ...open) }
    this.#states.set(key, { ...episode, isFiring: true, changedAt: undefined })
    this.#send('alert.firing', key, episode)
    table.write(key, episode)
  }

  #resolve(key: string, episode: Episode): void {
    this.#states.delete(key)
    this.#send('alert.resolved', key, episode)
    this.#deps.table.write(key, undefined)
  }

  #send(type: 'alert.firing' | 'alert.resolved', key: string, { condition, startsAt }: Episode): void {
    const { self, clock, send } = this.#deps
    const { name, severity, summary, fix, runbook, peer, isShared } = condition
    const subject = `${key}/${startsAt}`
    const firing = eventId('alert.firing', subject)
    const data = { name, severity, summary, fix, runbook, peer, starts_at: new Date(startsAt), reported_by: self }
    const after = type === 'alert.resolved' ? firing : undefined
    send(eventOf(type, subject, clock.now(), { alert: firing, ...data }), { isShared, after })
  }
}
