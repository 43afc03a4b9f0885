import type { CidText, Clock, Logger, PeerId, Timer } from '@cluster/interface'
import type { Operation } from './operation.ts'
import { Ranked } from './ranked.ts'

/** What a peer has of some content: nothing of use, the `root` block and perhaps more, or a complete `pin`. */
export const HOLDINGS = ['none', 'root', 'pin'] as const
export type Holding = (typeof HOLDINGS)[number]

/** The most CIDs in one question. */
export const HOLDINGS_MAX = 32
/** CIDs that wait for one member. Beyond that the oldest are dropped: those pins are searched for, and asked about on retry. */
const WAITING_MAX = 20_000
/** Milliseconds until a member that has failed to answer is asked again. */
const RETRY_MS = 5_000

/** The other members, as sources of content. */
export interface Sources {
  members(): readonly PeerId[]
  /** One answer for each CID. Throws if the member does not answer in time. */
  holdings(peer: PeerId, cids: readonly CidText[], options: { signal: AbortSignal }): Promise<readonly Holding[]>
}

export interface HoldersDeps {
  sources: Sources
  clock: Clock
  logger: Logger
  /** Whether an answer could still change anything. */
  isOpen: (operation: Operation) => boolean
  onFound: (operation: Operation, holding: Exclude<Holding, 'none'>) => void
}

interface Questions {
  readonly waiting: Ranked<CidText, Operation>
  readonly control: AbortController
  retry?: Timer
}

/**
 * Asks the members for content that is not here. Nothing waits for the answers: a pin is queued as a search, and moves up
 * when a member turns out to hold it. Each member has a queue of its own, so that a slow one delays no other.
 */
export class Holders {
  readonly #deps: HoldersDeps
  readonly #questions = new Map<PeerId, Questions>()

  constructor(deps: HoldersDeps) {
    this.#deps = deps
  }

  find(operation: Operation): void {
    for (const peer of this.#deps.sources.members()) {
      const { waiting } = this.#questions.get(peer) ?? this.#open(peer)
      waiting.push(operation.cid, operation, operation.rank)
      if (waiting.size > WAITING_MAX) waiting.take('oldest')
    }
  }

  stop(): void {
    for (const { control, retry } of this.#questions.values()) {
      control.abort()
      retry?.cancel()
    }
  }

  #open(peer: PeerId): Questions {
    const questions = { waiting: new Ranked<CidText, Operation>(), control: new AbortController() }
    this.#questions.set(peer, questions)
    queueMicrotask(() => void this.#ask(peer, questions))
    return questions
  }

  async #ask(peer: PeerId, questions: Questions): Promise<void> {
    const { sources, clock, logger, onFound } = this.#deps
    const { waiting, control } = questions
    const { signal } = control
    while (!signal.aborted && sources.members().includes(peer)) {
      const batch = this.#nextBatch(waiting)
      if (batch.length === 0) break
      const cids = batch.map(({ cid }) => cid)
      try {
        const holdings = await sources.holdings(peer, cids, { signal })
        for (const [i, operation] of batch.entries()) {
          const holding = holdings[i] ?? 'none'
          if (holding !== 'none') onFound(operation, holding)
        }
      } catch (err) {
        if (signal.aborted) return
        logger.debug('a member does not say which content it holds', { peer, err })
        for (const operation of batch)
          if (!waiting.has(operation.cid)) waiting.push(operation.cid, operation, operation.rank)
        questions.retry = clock.schedule(RETRY_MS, () => void this.#ask(peer, questions))
        return
      }
    }
    this.#questions.delete(peer)
  }

  /** From both ends, so that neither the pin before a burst nor the one after it waits for the burst. */
  #nextBatch(waiting: Questions['waiting']): readonly Operation[] {
    const batch: Operation[] = []
    while (batch.length < HOLDINGS_MAX && waiting.size > 0) {
      const operation = waiting.take(batch.length % 2 === 0 ? 'newest' : 'oldest')
      if (operation !== undefined && this.#deps.isOpen(operation)) batch.push(operation)
    }
    return batch
  }
}
