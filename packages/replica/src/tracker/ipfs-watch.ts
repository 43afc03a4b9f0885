import { EventEmitter } from 'node:events'
import { type Clock, errorText, type Logger, type Timer } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'

const FIRST_PROBE_MS = 1_000
const LAST_PROBE_MS = 30_000
const PROBE_TIMEOUT_MS = 10_000

/**
 * Pauses the executor while IPFS is unreachable, so that the queued pins do not all fail. It probes IPFS with `id`
 * requests and exponential backoff from 1 s to 30 s. The Kubo connector also detects outages (`circuit.ts`), but
 * only to fail calls fast.
 */
export class IpfsWatch extends EventEmitter<{ back: [] }> {
  readonly #ipfs: Pick<IpfsPort, 'id'>
  readonly #clock: Clock
  readonly #logger: Logger
  #error: string | undefined
  #sinceMs = 0
  #delayMs = FIRST_PROBE_MS
  #timer: Timer | undefined
  #probe: AbortController | undefined
  #stopped = false

  constructor(ipfs: Pick<IpfsPort, 'id'>, clock: Clock, logger: Logger) {
    super()
    this.#ipfs = ipfs
    this.#clock = clock
    this.#logger = logger
  }

  /** Why and since when IPFS is unreachable; undefined while it is reachable. */
  get outage(): { error: string; sinceMs: number } | undefined {
    return this.#error === undefined ? undefined : { error: this.#error, sinceMs: this.#sinceMs }
  }

  report(err: unknown): void {
    if (this.#stopped || this.#error !== undefined) return
    this.#error = errorText(err)
    this.#sinceMs = this.#clock.now()
    this.#delayMs = FIRST_PROBE_MS
    this.#logger.warn('IPFS is unreachable: pinning is paused until it is back', { err })
    this.#schedule()
  }

  stop(): void {
    this.#stopped = true
    this.#timer?.cancel()
    this.#probe?.abort()
  }

  #schedule(): void {
    this.#timer = this.#clock.schedule(this.#delayMs, () => void this.#sendProbe())
  }

  async #sendProbe(): Promise<void> {
    const probe = new AbortController()
    this.#probe = probe
    const limit = this.#clock.schedule(PROBE_TIMEOUT_MS, () => probe.abort())
    try {
      const { error } = await this.#ipfs.id({ signal: probe.signal })
      if (error !== '') throw new Error(error)
      this.#error = undefined
      this.#logger.info('IPFS is reachable again', { awayMs: this.#clock.now() - this.#sinceMs })
      this.emit('back')
    } catch (err) {
      if (this.#stopped) return
      this.#error = errorText(err)
      this.#delayMs = Math.min(this.#delayMs * 2, LAST_PROBE_MS)
      this.#schedule()
    } finally {
      limit.cancel()
    }
  }
}
