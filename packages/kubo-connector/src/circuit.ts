import { type Clock, ClusterError, errorText, type Logger } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { TransportError } from './transport-error.ts'

/** Interval between probes of an unreachable daemon. */
const PROBE_INTERVAL_MS = 1_000

export interface CircuitOptions {
  /** The daemon's address, for logs and errors. */
  address: string
  clock: Clock
  log: Logger
  /** Sends a small request. Throws a `TransportError` if there is no response. */
  probe: () => Promise<void>
}

/** State while the daemon is unreachable. `failure` is the most recent error. */
interface Outage {
  readonly since: number
  probedAt: number
  failure: ClusterError
  probe: Promise<void> | undefined
}

/**
 * A circuit breaker that keeps callers from waiting on an unreachable daemon or flooding it with requests. After one
 * request gets no response, later ones fail immediately with the same error. Once a second, a request triggers a probe
 * of the daemon, and concurrent requests wait for the result of that probe. One message is logged when the daemon goes
 * down, and one when it is back.
 */
export class Circuit {
  readonly #options: CircuitOptions
  #outage: Outage | undefined

  constructor(options: CircuitOptions) {
    this.#options = options
  }

  get closed(): boolean {
    return this.#outage === undefined
  }

  /**
   * Call this after every response from the daemon, including error responses. It lets the next request probe the
   * daemon without delay. It does not end the outage, because the daemon may have responded just before it died.
   */
  answered(): void {
    if (this.#outage !== undefined) this.#outage.probedAt = Number.NEGATIVE_INFINITY
  }

  /** Call when a request got no response, unless it was cancelled. Returns the error to throw. */
  failed({ cause: err }: TransportError): ClusterError {
    const { clock, log, address } = this.#options
    const failure = new ClusterError('IPFS_UNREACHABLE', { address, why: errorText(err) }, { cause: err })
    if (this.#outage !== undefined) return failure
    const now = clock.monotonic()
    this.#outage = { since: now, probedAt: now, failure, probe: undefined }
    log.warn('IPFS is unreachable: retrying once a second', { address, err })
    return failure
  }

  /** Call before each request. Throws IPFS_UNREACHABLE while the daemon is down. */
  async pass(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const outage = this.#outage
    if (outage === undefined) return
    if (outage.probe === undefined && this.#options.clock.monotonic() - outage.probedAt < PROBE_INTERVAL_MS)
      throw outage.failure
    outage.probe ??= this.#probe(outage).finally(() => {
      outage.probe = undefined
    })
    await unlessAborted(outage.probe, signal)
  }

  async #probe(outage: Outage): Promise<void> {
    const { clock, probe, log, address } = this.#options
    outage.probedAt = clock.monotonic()
    try {
      await probe()
    } catch (err) {
      if (!(err instanceof TransportError)) throw err
      outage.failure = this.failed(err)
      throw outage.failure
    }
    this.#outage = undefined
    log.info('IPFS is reachable again', { address, awayMs: Math.round(clock.monotonic() - outage.since) })
  }
}
