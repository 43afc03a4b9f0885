import type { AbortOptions, Random } from '@cluster/interface'
import { Loop } from '@cluster/runtime'
import type { EventType, WebhookEvent } from './events.ts'
import { EventRejectedError } from './post.ts'
import { type Claim, type Entry, Queue, type QueueOptions, WARN_EVERY_MS, type Waiting, type Watch } from './queue.ts'

/** The entries of one round. It is also the limit of the RPCs that a round makes. */
export const BATCH_MAX = 200
const CONCURRENCY = 8
const IDLE_MS = 250
const RETRY_MAX_MS = 3_600_000
/** An endpoint that fails every request gets one attempt in this time, however many events wait. */
const PAUSE_MAX_MS = 30_000
const CHECK_MAX_MS = 30_000
/** The time that a preceding peer gets to notice an event too. */
const GRACE_MS = 5_000

/** What has become of a watched pin: an event, `gone` if it was removed or overwritten, or nothing yet. */
export type Outcome = WebhookEvent | 'gone' | undefined

export interface OutboxOptions extends QueueOptions {
  readonly random: Random
  wants(type: EventType): boolean
  post(event: WebhookEvent, options: AbortOptions): Promise<void>
  /** What the preceding peers with the endpoint know. Lacks an ID if this peer is the first that could send it. */
  claims(ids: readonly string[], options: AbortOptions): Promise<ReadonlyMap<string, Claim>>
  observe(watches: readonly (Watch & { id: string })[], options: AbortOptions): Promise<readonly Outcome[]>
}

/** Delivers one queue to one endpoint (docs/operations/webhooks.md#delivery). */
export class Outbox {
  readonly queue: Queue
  readonly attempts = { delivered: 0, failed: 0 }
  readonly #options: OutboxOptions
  readonly #loop: Loop
  /** Consecutive rounds in which every request has failed. */
  #failures = 0
  #pausedUntil = 0
  #quietUntil = 0

  constructor(options: OutboxOptions) {
    this.#options = options
    this.queue = new Queue(options)
    this.#loop = new Loop({ ...options, name: 'webhooks', intervalMs: IDLE_MS, run: (signal) => this.#round(signal) })
    this.#loop.trigger()
  }

  /** The queue still accepts entries afterwards. */
  stop(): Promise<void> {
    return this.#loop.stop()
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
    if (due.length === 0) return IDLE_MS
    const own = await this.#own(due, signal)
    await this.#observe(own, signal)
    const ready = own.filter(({ entry }) => entry.event !== undefined)
    const { clock } = this.#options
    while (ready.length > 0 && clock.monotonic() >= this.#pausedUntil)
      await this.#deliver(ready.splice(0, this.#failures > 0 ? 1 : CONCURRENCY), signal)
    return Math.max(this.#pausedUntil - clock.monotonic(), due.length === BATCH_MAX ? 0 : IDLE_MS)
  }

  /** Returns the entries that no preceding peer takes care of. */
  async #own(due: readonly Waiting[], signal: AbortSignal): Promise<Waiting[]> {
    const shared = due.flatMap(({ entry }) => (entry.isShared ? entry.id : []))
    const claims = await this.#options.claims(shared, { signal })
    return due.filter((waiting) => {
      const claim = claims.get(waiting.entry.id)
      if (claim === undefined || (claim === 'unknown' && this.#ageOf(waiting) >= GRACE_MS)) return true
      if (claim === 'finished') this.queue.finish(waiting.entry.id)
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

  async #deliver(batch: readonly Waiting[], signal: AbortSignal): Promise<void> {
    const { post, clock, logger, endpoint } = this.#options
    const errors: unknown[] = []
    const attempt = async (waiting: Waiting) => {
      const { id, event } = waiting.entry
      try {
        if (event !== undefined) await post(event, { signal })
        this.attempts.delivered++
        this.queue.finish(id)
      } catch (err) {
        if (signal.aborted) return
        if (!(err instanceof EventRejectedError)) errors.push(err)
        else if (clock.monotonic() >= this.#quietUntil) {
          this.#quietUntil = clock.monotonic() + WARN_EVERY_MS
          logger.warn('a webhook endpoint rejected an event, will retry', { endpoint, id, err })
        }
        this.attempts.failed++
        this.queue.postpone(waiting, this.#backoff(++waiting.attempts, RETRY_MAX_MS))
        logger.debug('a webhook delivery failed', { endpoint, id, attempts: waiting.attempts, err })
      }
    }
    await Promise.all(batch.map(attempt))
    signal.throwIfAborted()
    if (errors.length < batch.length) {
      if (this.#failures > 0) logger.info('webhooks are delivered again', { endpoint })
      this.#failures = 0
      return
    }
    if (this.#failures === 0) logger.warn('cannot deliver webhooks, will retry', { endpoint, err: errors[0] })
    this.#pausedUntil = clock.monotonic() + this.#backoff(++this.#failures, PAUSE_MAX_MS)
  }

  #backoff(failures: number, maxMs: number): number {
    return Math.min(maxMs, 1_000 * 2 ** (failures - 1)) * (0.5 + this.#options.random.next() / 2)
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
