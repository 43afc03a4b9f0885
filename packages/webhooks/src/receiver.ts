import type { Clock, Logger, PeerId } from '@cluster/interface'
import type { Condition } from './alerts.ts'
import type { DeliveryError } from './failure.ts'

const REMIND_EVERY_MS = 3_600_000
const WHY = 'it responded with status 410'
const FIX = 'remove it from cluster.webhooks, or run `ipfs-cluster-ctl config reload` on this peer to enable it again'

interface ReceiverDeps {
  readonly self: PeerId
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
      this.report()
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

  /** Returns the alert for a disabled endpoint. It also logs it hourly, since there may be no other endpoint to tell. */
  report(): readonly Condition[] {
    if (!this.#isDisabled) return []
    const { self, clock, logger } = this.#deps
    if (clock.monotonic() >= this.#remindAt) {
      this.#remindAt = clock.monotonic() + REMIND_EVERY_MS
      logger.error('a webhook endpoint is disabled', { endpoint: this.#endpoint, why: WHY, fix: FIX })
    }
    return [
      {
        name: 'ClusterWebhookDisabled',
        severity: 'warning',
        summary: `The webhook endpoint ${this.#endpoint} is disabled, because ${WHY}. Fix: ${FIX}.`,
        runbook: 'docs/reference/webhooks.md#delivery',
        peer: self,
        instance: this.#endpoint,
        isShared: false,
      },
    ]
  }
}
