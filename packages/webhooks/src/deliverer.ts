import { setMaxListeners } from 'node:events'
import { type AbortOptions, errorText, type Random } from '@cluster/interface'
import type { Loop, Workers } from '@cluster/runtime'
import type { EventType, WebhookEvent } from './events.ts'
import { DeliveryError, RETRY_MAX_MS } from './failure.ts'
import { backoffMs, Lane, type Result } from './lane.ts'
import {
  type DeliveryState,
  type Entry,
  Queue,
  type QueueOptions,
  WARN_EVERY_MS,
  type Waiting,
  type Watch,
} from './queue.ts'
import type { Receiver } from './receiver.ts'

/** The entries of one round. It is also the limit of the RPCs that a round makes. */
export const BATCH_MAX = 200
const CONCURRENCY = { first: 8, retries: 4 }
const IDLE_MS = 250
const CHECK_MAX_MS = 30_000
/** The time that a preceding peer gets to notice an event too. */
const GRACE_MS = 5_000

/** What has become of a watched pin: an event, `gone` if it was removed or overwritten, or nothing yet. */
export type Outcome = WebhookEvent | 'gone' | undefined

export interface DelivererOptions extends QueueOptions {
  readonly random: Random
  readonly workers: Workers
  readonly receiver: Receiver
  wants(type: EventType): boolean
  post(event: WebhookEvent, options: AbortOptions): Promise<void>
  /** What the preceding peers with the endpoint know. Lacks an ID if this peer is the first that could send it. */
  statesOf(ids: readonly string[], options: AbortOptions): Promise<ReadonlyMap<string, DeliveryState>>
  observe(watches: readonly (Watch & { id: string })[], options: AbortOptions): Promise<readonly Outcome[]>
}

/** Delivers one queue to one endpoint (docs/reference/webhooks.md#delivery). */
export class Deliverer {
  readonly queue: Queue
  readonly attempts = { delivered: 0, failed: 0 }
  readonly #options: DelivererOptions
  readonly #loop: Loop
  readonly #stopping = new AbortController()
  /** First attempts and retries have separate lanes, so that events which keep failing cannot delay new ones. */
  readonly #first: Lane<Waiting>
  readonly #retries: Lane<Waiting>
  #isUnavailable = false
  #quietUntil = 0

  constructor(options: DelivererOptions) {
    this.#options = options
    this.queue = new Queue(options)
    const attempt = (waiting: Waiting) => this.#attempt(waiting)
    const isPaused = () => this.#stopping.signal.aborted || options.receiver.isPaused
    this.#first = new Lane({ ...options, attempt, concurrency: CONCURRENCY.first, isPaused })
    this.#retries = new Lane({
      ...options,
      attempt,
      concurrency: CONCURRENCY.retries,
      // One lane is enough to probe a receiver that is down.
      isPaused: () => isPaused() || this.#first.isBackingOff,
    })
    // Every running request listens to this signal.
    setMaxListeners(0, this.#stopping.signal)
    this.#loop = options.workers.add({
      name: 'delivering webhooks',
      logger: options.logger,
      intervalMs: IDLE_MS,
      run: (signal) => this.#round(signal),
    })
    this.#loop.trigger()
  }

  /** The queue still accepts entries afterwards. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all([this.#loop.stop(), this.#first.settled(), this.#retries.settled()])
  }

  send(event: WebhookEvent, more: Pick<Entry, 'isShared' | 'after'>): void {
    const { wants, clock } = this.#options
    if (wants(event.type)) this.queue.add({ id: event.id, at: clock.now(), event, ...more })
  }

  /** `id` is that of the pin's `pin.replicated` event. */
  watch(id: string, cid: string): void {
    const { wants, clock } = this.#options
    if (wants('pin.replicated') || wants('pin.failed'))
      this.queue.add({ id, at: clock.now(), isShared: true, watch: { cid } })
  }

  async #round(signal: AbortSignal): Promise<number> {
    const due = this.queue.due(BATCH_MAX)
    try {
      if (due.length > 0) await this.#prepare(due, signal)
    } finally {
      for (const lane of [this.#first, this.#retries]) {
        // A lane keeps the entries that the queue has dropped, which add up during an outage.
        if (lane.size > 2 * this.queue.size) lane.retain((waiting) => this.queue.has(waiting))
        lane.advance()
      }
    }
    return due.length === BATCH_MAX ? 0 : IDLE_MS
  }

  /** Passes the events that this peer must send to a lane. They are not due again until their attempt has ended. */
  async #prepare(due: readonly Waiting[], signal: AbortSignal): Promise<void> {
    const own = await this.#own(due, signal)
    await this.#observe(own, signal)
    for (const waiting of own) {
      if (waiting.entry.event === undefined) continue
      this.queue.postpone(waiting, Number.POSITIVE_INFINITY)
      const lane = waiting.attempts === 0 ? this.#first : this.#retries
      lane.add(waiting)
    }
  }

  /** Returns the entries that no preceding peer takes care of. */
  async #own(due: readonly Waiting[], signal: AbortSignal): Promise<Waiting[]> {
    const shared = due.flatMap(({ entry }) => (entry.isShared ? entry.id : []))
    const states = await this.#options.statesOf(shared, { signal })
    return due.filter((waiting) => {
      const state = states.get(waiting.entry.id)
      if (state === undefined || (state === 'unknown' && this.#ageOf(waiting) >= GRACE_MS)) return true
      if (state === 'finished') this.queue.finish(waiting.entry.id)
      else this.#checkLater(waiting)
      return false
    })
  }

  /**
   * A watch turns into its `pin.replicated` event, and is finished only when that is delivered. So other peers keep
   * their watch for as long as this peer could still lose the event.
   */
  async #observe(own: readonly Waiting[], signal: AbortSignal): Promise<void> {
    const { observe, wants } = this.#options
    const watched = own.flatMap((waiting) => (waiting.entry.watch ? { waiting, watch: waiting.entry.watch } : []))
    if (watched.length === 0) return
    const outcomes = await observe(
      watched.map(({ waiting, watch }) => ({ ...watch, id: waiting.entry.id })),
      { signal },
    )
    for (const [i, { waiting, watch }] of watched.entries()) {
      const outcome = outcomes[i]
      const { id, at, isShared } = waiting.entry
      if (outcome === 'gone') this.queue.finish(id)
      else if (outcome?.type !== 'pin.replicated') {
        this.#checkLater(waiting)
        if (outcome === undefined || watch.hasFailed) continue
        this.send(outcome, { isShared: false })
        this.queue.update(waiting, { id, at, isShared, watch: { ...watch, hasFailed: true } })
      } else if (wants(outcome.type)) this.queue.update(waiting, { id, at, isShared, event: outcome })
      else this.queue.forget(id)
    }
  }

  async #attempt(waiting: Waiting): Promise<Result> {
    const { post, logger, endpoint } = this.#options
    const { signal } = this.#stopping
    const { id, event } = waiting.entry
    if (event === undefined || !this.queue.has(waiting)) return 'skipped'
    try {
      // Another peer may have become the sender while the event waited in its lane.
      if ((await this.#own([waiting], signal)).length === 0) return 'skipped'
      await post(event, { signal })
    } catch (err) {
      if (signal.aborted) return 'skipped'
      const failure = err instanceof DeliveryError ? err : new DeliveryError(errorText(err), 'unavailable')
      this.#onFailure(waiting, failure)
      return failure.kind
    }
    this.attempts.delivered++
    this.queue.finish(id)
    for (const lane of [this.#first, this.#retries]) lane.reset()
    if (this.#isUnavailable) logger.info('webhooks are delivered again', { endpoint })
    this.#isUnavailable = false
    return 'delivered'
  }

  #onFailure(waiting: Waiting, err: DeliveryError): void {
    const { receiver, random, clock, logger, endpoint } = this.#options
    const { id } = waiting.entry
    this.attempts.failed++
    receiver.onFailure(err)
    this.queue.postpone(waiting, Math.max(err.retryAfterMs, backoffMs(++waiting.attempts, RETRY_MAX_MS, random)))
    logger.debug('a webhook delivery failed', { endpoint, id, attempts: waiting.attempts, err })
    if (err.kind === 'gone' || clock.monotonic() < this.#quietUntil) return
    if (err.kind === 'unavailable') {
      if (this.#isUnavailable) return
      this.#isUnavailable = true
      logger.warn('cannot deliver webhooks, will retry', { endpoint, err })
    } else logger.warn('a webhook endpoint rejected an event, will retry', { endpoint, id, err })
    this.#quietUntil = clock.monotonic() + WARN_EVERY_MS
  }

  /** The longer an entry has waited, the less often it is checked. */
  #checkLater(waiting: Waiting): void {
    this.queue.postpone(waiting, Math.min(CHECK_MAX_MS, Math.max(IDLE_MS, this.#ageOf(waiting) / 4)))
  }

  /** A clock that was set back must not make an entry young for a long time. */
  #ageOf({ entry }: Waiting): number {
    return Math.abs(this.#options.clock.now() - entry.at)
  }
}
