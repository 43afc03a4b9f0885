import { isClusterError, type Logger, type PeerId } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'

/** Maximum number of tracked failures. A cluster has a few hundred peers at most. */
const FAILURES_MAX = 1_000

/** Deduplicates log lines about another peer's failures: logs once when a failure starts and once when it clears. */
export class FailureLog {
  readonly #logger: Logger
  readonly #ongoing = lru<true>(FAILURES_MAX)

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /**
   * `what` is the action that failed, as a verb phrase. Unreachable peers are only logged at debug level, because the
   * connection manager already reports them.
   */
  failed(peer: PeerId, what: string, err: unknown): void {
    const key = `${what} ${peer}`
    const text = `a peer cannot ${what}`
    if (isClusterError(err, 'PEER_UNREACHABLE') || this.#ongoing.has(key)) {
      this.#logger.debug(text, { peer, err })
      return
    }
    this.#ongoing.set(key, true)
    this.#logger.warn(text, { peer, err })
  }

  recovered(peer: PeerId, what: string): void {
    if (this.#ongoing.delete(`${what} ${peer}`)) this.#logger.info(`a peer can again ${what}`, { peer })
  }
}
