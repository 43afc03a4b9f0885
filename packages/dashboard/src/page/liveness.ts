import { signal } from '@preact/signals'

/** The peer is probed once it has been silent for this long. */
export const SILENCE_MS = 2_000
export const PROBE_TIMEOUT_MS = 3_000

/**
 * Tells whether the peer that serves the page responds. Timeouts of requests cannot: a frozen peer accepts connections,
 * and a request to a sound one may take a minute.
 */
export class Liveness {
  readonly isUnreachable = signal(false)
  /** When the peer last responded, in Unix milliseconds. */
  heardAt = Date.now()
  readonly #probe: (signal: AbortSignal) => Promise<boolean>
  readonly #isPaused: () => boolean
  #timer: ReturnType<typeof setTimeout> | undefined
  #isProbing = false
  #responses = 0

  /** `probe` resolves with whether the peer has responded. */
  constructor(probe: (signal: AbortSignal) => Promise<boolean>, isPaused: () => boolean) {
    this.#probe = probe
    this.#isPaused = isPaused
  }

  /** Call this for each response of the peer. */
  heard(): void {
    this.heardAt = Date.now()
    this.#responses++
    this.isUnreachable.value = false
    this.#checkLater()
  }

  /** Probes now, and again after each silence. */
  async check(): Promise<void> {
    if (this.#isProbing) return
    if (this.#isPaused()) return this.#checkLater()
    this.#isProbing = true
    const responses = this.#responses
    const timeout = new AbortController()
    const timer = setTimeout(() => timeout.abort(), PROBE_TIMEOUT_MS)
    const isUp = await this.#probe(timeout.signal).catch(() => false)
    clearTimeout(timer)
    this.#isProbing = false
    if (isUp) return this.heard()
    if (responses === this.#responses) this.isUnreachable.value = true
    this.#checkLater()
  }

  #checkLater(): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.check(), SILENCE_MS)
  }
}
