import type { Clock, Logger } from '@cluster/interface'
import type { DeliveryError } from './failure.ts'

const REMIND_EVERY_MS = 3_600_000
const WHY = 'it responded with status 410'
const FIX = 'remove it from cluster.webhooks, or run `ipfs-cluster-ctl config reload` on this peer to enable it again'

interface ReceiverDeps {
  readonly clock: Clock
  readonly logger: Logger
}

/** Remembers whether an endpoint has asked this peer to wait or to stop, which applies to all of its queues. */
export class Receiver {
  readonly #endpoint: string
  readonly #deps: ReceiverDeps
  #isDisabled = false
  #pausedUntil = 0
  #remindAt = 0

  constructor(endpoint: string, deps: ReceiverDeps) {
    this.#endpoint = endpoint
    this.#deps = deps
  }

  get isDisabled(): boolean {
    return this.#isDisabled
  }

  get isPaused(): boolean {
    return this.#isDisabled || this.#deps.clock.monotonic() < this.#pausedUntil
  }

  onFailure({ kind, retryAfterMs }: DeliveryError): void {
    if (kind === 'gone') {
      this.#isDisabled = true
      this.remind()
    }
    if (kind === 'unavailable')
      this.#pausedUntil = Math.max(this.#pausedUntil, this.#deps.clock.monotonic() + retryAfterMs)
  }

  enable(): void {
    if (this.#isDisabled) this.#deps.logger.info('a webhook endpoint is enabled again', { endpoint: this.#endpoint })
    this.#isDisabled = false
    this.#pausedUntil = 0
    this.#remindAt = 0
  }

  /** Logs a disabled endpoint hourly, since there may be no other endpoint to tell. */
  remind(): void {
    const { clock, logger } = this.#deps
    if (!this.#isDisabled || clock.monotonic() < this.#remindAt) return
    this.#remindAt = clock.monotonic() + REMIND_EVERY_MS
    logger.error('a webhook endpoint is disabled', { endpoint: this.#endpoint, why: WHY, fix: FIX })
  }
}
