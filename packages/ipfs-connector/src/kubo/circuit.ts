import { type Clock, ClusterError, errorText, type Logger } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'

/** Milliseconds between two tests of a daemon that does not answer. */
const PAUSE_MS = 1_000

export interface CircuitOptions {
  /** The address of the daemon, for messages. */
  address: string
  clock: Clock
  log: Logger
  /** Sends a small request. Throws only if there is no answer at all. */
  probe: () => Promise<void>
}

/** The state while the daemon does not answer. `failure` is the last error. */
interface Away {
  readonly since: number
  askedAt: number
  failure: ClusterError
  probe: Promise<void> | undefined
}

/**
 * Handles a daemon that does not answer, so that callers do not wait for it, and it is not flooded with requests. After
 * a request without an answer, all further ones fail at once with the same error. Once a second, the next request first
 * sends a probe, and others wait for its result. The log has one line when the daemon stops answering, and one when it
 * answers again.
 */
export class Circuit {
  readonly #options: CircuitOptions
  #away: Away | undefined

  constructor(options: CircuitOptions) {
    this.#options = options
  }

  get closed(): boolean {
    return this.#away === undefined
  }

  /**
   * Call this after each answer, also if it is an error. A daemon may have sent an answer just before it died. So an answer
   * after a failure only lets the next request send its probe without the pause.
   */
  answered(): void {
    if (this.#away !== undefined) this.#away.askedAt = Number.NEGATIVE_INFINITY
  }

  /** Call this if there was no answer, but not for requests that were cancelled. Gives the error to throw. */
  failed(err: unknown): ClusterError {
    const { clock, log, address } = this.#options
    const failure = new ClusterError('IPFS_UNREACHABLE', { address, why: errorText(err) }, { cause: err })
    if (this.#away !== undefined) return failure
    const now = clock.monotonic()
    this.#away = { since: now, askedAt: now, failure, probe: undefined }
    log.warn('IPFS does not answer: asking once a second until it does', { address, err })
    return failure
  }

  /** Call this before each request. Throws IPFS_UNREACHABLE if the daemon does not answer. */
  async pass(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const away = this.#away
    if (away === undefined) return
    if (away.probe === undefined && this.#options.clock.monotonic() - away.askedAt < PAUSE_MS) throw away.failure
    away.probe ??= this.#probe(away).finally(() => {
      away.probe = undefined
    })
    await unlessAborted(away.probe, signal)
  }

  async #probe(away: Away): Promise<void> {
    const { clock, probe, log, address } = this.#options
    away.askedAt = clock.monotonic()
    try {
      await probe()
    } catch (err) {
      away.failure = this.failed(err)
      throw away.failure
    }
    this.#away = undefined
    log.info('IPFS answers again', { address, awayMs: Math.round(clock.monotonic() - away.since) })
  }
}
