import type { Clock, Logger } from '@cluster/interface'
import type { WebhookEvent } from './events.ts'
import type { Table } from './store.ts'

/** A pin whose outcome is not known yet. */
export interface Watch {
  readonly cid: string
  readonly hasFailed?: true
}

export type Entry = {
  readonly id: string
  /** When this peer queued it, in Unix milliseconds. */
  readonly at: number
  /** Other peers queue it too, and only one of them should send it. */
  readonly isShared: boolean
  /** The ID of an event that must be delivered first. */
  readonly after?: string | undefined
} & ({ readonly event: WebhookEvent; readonly watch?: never } | { readonly watch: Watch; readonly event?: never })

/** A row is a waiting entry, or the time at which the entry was finished. */
export type Row = Entry | number

/** What a queue knows of an entry. */
export type DeliveryState = 'waiting' | 'finished' | 'unknown'

export interface Waiting {
  entry: Entry
  attempts: number
  /** In monotonic milliseconds. */
  dueAt: number
}

export interface QueueOptions {
  readonly table: Table<Row>
  readonly capacity: number
  readonly clock: Clock
  readonly logger: Logger
  /** Names the endpoint in the log. */
  readonly endpoint: string
}

export const RETENTION_MS = 7 * 24 * 3_600_000
export const WARN_EVERY_MS = 60_000
const EXPIRE_EVERY_MS = 60_000

/** A bounded, durable queue. It also remembers the latest finished IDs, for which other peers ask. */
export class Queue {
  dropped = 0
  readonly #options: QueueOptions
  /** In the order of their turns. */
  readonly #waiting = new Map<string, Waiting>()
  readonly #finished = new Set<string>()
  /** No entry is due before this time, so a backlog need not be scanned in every round. */
  #scanAt = 0
  #warnedAt = Number.NEGATIVE_INFINITY

  constructor(options: QueueOptions) {
    this.#options = options
    const timeOf = (row: Row) => (typeof row === 'number' ? row : row.at)
    for (const [id, row] of [...options.table.loaded].sort(([, a], [, b]) => timeOf(a) - timeOf(b))) {
      if (typeof row === 'number') this.#finished.add(id)
      else this.#waiting.set(id, { entry: row, attempts: 0, dueAt: 0 })
    }
  }

  get size(): number {
    return this.#waiting.size
  }

  stateOf(id: string): DeliveryState {
    return this.#waiting.has(id) ? 'waiting' : this.#finished.has(id) ? 'finished' : 'unknown'
  }

  has(waiting: Waiting): boolean {
    return this.#waiting.get(waiting.entry.id) === waiting
  }

  /** Ignores an ID that it knows. */
  add(entry: Entry): void {
    if (this.stateOf(entry.id) !== 'unknown') return
    this.#waiting.set(entry.id, { entry, attempts: 0, dueAt: 0 })
    this.#scanAt = 0
    this.#options.table.write(entry.id, entry)
    if (this.size <= this.#options.capacity) return
    const [first = entry.id] = this.#waiting.keys()
    this.#drop(first, 'the queue is full')
  }

  /** Returns the next entries that are due, and drops those that have expired. */
  due(limit: number): Waiting[] {
    const { clock } = this.#options
    const [now, expired] = [clock.monotonic(), clock.now() - RETENTION_MS]
    if (now < this.#scanAt) return []
    this.#scanAt = now + EXPIRE_EVERY_MS
    const due: Waiting[] = []
    for (const waiting of this.#waiting.values()) {
      const { id, at, after } = waiting.entry
      this.#scanAt = Math.min(this.#scanAt, waiting.dueAt)
      if (at < expired) this.#drop(id, 'it was queued 7 days ago')
      else if (waiting.dueAt <= now && !(after !== undefined && this.#waiting.has(after))) due.push(waiting)
      if (due.length === limit) break
    }
    return due
  }

  /** Moves an entry to the end, so that entries which are due again and again cannot starve the rest. */
  postpone(waiting: Waiting, ms: number): void {
    waiting.dueAt = this.#options.clock.monotonic() + ms
    this.#scanAt = Math.min(this.#scanAt, waiting.dueAt)
    if (this.#waiting.delete(waiting.entry.id)) this.#waiting.set(waiting.entry.id, waiting)
  }

  update(waiting: Waiting, entry: Entry): void {
    waiting.entry = entry
    if (this.#waiting.has(entry.id)) this.#options.table.write(entry.id, entry)
  }

  finish(id: string): void {
    const { table, capacity, clock } = this.#options
    this.#waiting.delete(id)
    this.#finished.add(id)
    table.write(id, clock.now())
    if (this.#finished.size <= 2 * capacity) return
    // Forget many at once: finding the first item of a set is slow after many deletions.
    for (const oldest of this.#finished) {
      if (this.#finished.size <= 1.5 * capacity) break
      this.#finished.delete(oldest)
      table.write(oldest, undefined)
    }
  }

  /** Removes an entry without telling other peers that it is finished. */
  forget(id: string): void {
    this.#waiting.delete(id)
    this.#options.table.write(id, undefined)
  }

  #drop(id: string, why: string): void {
    const { clock, logger, endpoint } = this.#options
    this.forget(id)
    this.dropped++
    if (clock.monotonic() - this.#warnedAt < WARN_EVERY_MS) return
    this.#warnedAt = clock.monotonic()
    logger.warn('a webhook event was dropped', { endpoint, id, why, total: this.dropped })
  }
}
