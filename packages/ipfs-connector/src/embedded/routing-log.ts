import { type Clock, errorText, type RoutingStatus } from '@cluster/interface'
import type { EmbeddedConfig } from './config.ts'
import { DEFAULT_BOOTSTRAP, DEFAULT_ROUTERS } from './network-defaults.ts'

/** An error may quote a stranger. */
const MAX_ERROR_LENGTH = 300

export type Service = Pick<RoutingStatus, 'kind' | 'name'>

/** The latest outcome of the node's own requests to each router, bootstrap peer and DHT. It makes no requests. */
export class RoutingLog {
  readonly #statuses = new Map<string, RoutingStatus>()
  readonly #clock: Clock

  constructor(config: EmbeddedConfig, clock: Clock) {
    const { routers = DEFAULT_ROUTERS, bootstrap = DEFAULT_BOOTSTRAP } = config
    this.#clock = clock
    for (const name of routers) this.#statuses.set(name, { kind: 'router', name, state: 'unasked' })
    for (const name of bootstrap) this.#statuses.set(name, { kind: 'bootstrap', name, state: 'unasked' })
  }

  get statuses(): RoutingStatus[] {
    return [...this.#statuses.values()]
  }

  /**
   * Records how a request ends. It has not failed if the caller gave up, or if it has called `onAnswer`: a router that
   * streams may send providers and then run into the deadline.
   */
  async observe<T>(
    service: Service,
    signal: AbortSignal | undefined,
    request: (onAnswer: () => void) => Promise<T>,
    router?: { readonly isUnconfirmed?: boolean },
  ): Promise<T> {
    signal?.throwIfAborted()
    const record = (outcome: Pick<RoutingStatus, 'state' | 'error'>) =>
      this.#statuses.set(service.name, { ...service, ...outcome, atMs: this.#clock.now() })
    let isAnswered = false
    const onAnswer = () => {
      isAnswered = true
      record({ state: router?.isUnconfirmed ? 'unconfirmed' : 'answered' })
    }
    if ((this.#statuses.get(service.name)?.state ?? 'unasked') === 'unasked') record({ state: 'asked' })
    try {
      const result = await request(onAnswer)
      onAnswer()
      return result
    } catch (err) {
      if (!isAnswered && !signal?.aborted) record({ state: 'failed', error: errorText(err).slice(0, MAX_ERROR_LENGTH) })
      throw err
    }
  }
}
