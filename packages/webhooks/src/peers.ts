import type { AbortOptions, Clock, Logger, PeerId } from '@cluster/interface'
import { within } from '@cluster/runtime'
import * as z from 'zod'
import { BATCH_MAX } from './deliverer.ts'
import type { DeliveryState } from './queue.ts'

/** Asks for the state of entries in one of the peer's queues, or for the start of an alert. */
export const question = z.union([
  z.object({ queue: z.string(), ids: z.array(z.string()).max(BATCH_MAX).readonly() }),
  z.object({ alert: z.string() }),
])
export type Question = z.infer<typeof question>

const answer = z.object({
  /** The state of each ID. Missing if the peer does not have the endpoint. Release 2.0.0 reads this name. */
  claims: z.array(z.enum(['waiting', 'finished', 'unknown'])).optional(),
  startsAt: z.int().min(0).max(8e15).optional(),
})
export type Answer = z.infer<typeof answer>

export interface PeersDeps {
  readonly self: PeerId
  /** The trusted peers that are up, including this one, in the order in which they become the sender. */
  senders(): readonly PeerId[]
  /** Resolves to an empty text if the peer has no webhooks. */
  call(peer: PeerId, text: string, options: AbortOptions): Promise<string>
  readonly clock: Clock
  readonly logger: Logger
}

const TIMEOUT_MS = 3_000
/** How long a peer is not asked again if it has no webhooks or does not answer. */
const SKIP_MS = 10_000

/** Asks other peers about their webhooks. A missing answer can cause a duplicate, but never a loss. */
export class Peers {
  readonly #deps: PeersDeps
  readonly #skippedUntil = new Map<PeerId, number>()

  constructor(deps: PeersDeps) {
    this.#deps = deps
  }

  /** Asks the peers that precede this one, until each ID is accounted for. Usually the first peer knows them all. */
  async statesOf(
    queue: string,
    ids: readonly string[],
    options: AbortOptions,
  ): Promise<ReadonlyMap<string, DeliveryState>> {
    const found = new Map<string, DeliveryState>()
    let open = ids
    for (const peer of this.#deps.senders()) {
      if (peer === this.#deps.self || open.length === 0) break
      const { claims: states } = await this.#ask(peer, { queue, ids: open }, options)
      if (states === undefined) continue
      for (const [i, id] of open.entries()) found.set(id, states[i] ?? 'unknown')
      open = open.filter((id) => found.get(id) === 'unknown')
    }
    return found
  }

  /** The times at which other peers saw an alert begin. */
  async startsOf(alert: string, options: AbortOptions): Promise<readonly number[]> {
    const others = this.#deps.senders().filter((peer) => peer !== this.#deps.self)
    const answers = await Promise.all(others.map((peer) => this.#ask(peer, { alert }, options)))
    return answers.flatMap(({ startsAt }) => startsAt ?? [])
  }

  async #ask(peer: PeerId, asked: Question, options: AbortOptions): Promise<Answer> {
    const { call, clock, logger } = this.#deps
    for (const [other, until] of this.#skippedUntil) if (until <= clock.monotonic()) this.#skippedUntil.delete(other)
    if (this.#skippedUntil.has(peer)) return {}
    try {
      const text = await within(clock, TIMEOUT_MS, options, (to) => call(peer, JSON.stringify(asked), to))
      if (text !== '') return answer.parse(JSON.parse(text))
    } catch (err) {
      options.signal?.throwIfAborted()
      logger.debug('cannot ask a peer about webhooks', { peer, err })
    }
    this.#skippedUntil.set(peer, clock.monotonic() + SKIP_MS)
    return {}
  }
}
