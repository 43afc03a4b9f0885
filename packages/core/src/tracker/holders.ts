import type { AbortOptions, CidText, Clock, Logger, PeerId, Timer } from '@cluster/interface'
import type { Operation } from './operation.ts'
import { Ranked } from './ranked.ts'

/** How much of a DAG a peer has: nothing useful, at least the `root` block, or a complete `pin`. */
export const HOLDINGS = ['none', 'root', 'pin'] as const
export type Holding = (typeof HOLDINGS)[number]

/** Maximum number of CIDs in one request that asks a member which content it holds. */
export const HOLDINGS_MAX = 32
/**
 * Maximum number of CIDs that are waiting to be sent to one member, to ask whether it holds their content. Beyond this
 * limit, the oldest CIDs are dropped. IPFS still searches the network for those, and the member is asked again when the
 * pin is retried. The accounts that have waiting CIDs divide this number among them.
 */
const WAITING_MAX = 20_000
/** Delay before a member is queried again after a failure. */
const RETRY_MS = 5_000
/**
 * How many members are asked about a CID at first. The rest are asked after `ASK_ALL_AFTER_MS`, if the content is still
 * missing. Otherwise a pin with factor -1 would make every peer call every other.
 */
const ASKED_FIRST = 16
const ASK_ALL_AFTER_MS = 2_000
/** The rest are asked at most this often, so that pins share requests. */
const GATHER_MS = 500

/** The other members, as sources of content. */
export interface Sources {
  /** The members in the order in which to ask them. */
  members(): readonly PeerId[]
  /** Asks `peer` how much of each CID's DAG it has, and returns one answer per CID. Throws if the request times out. */
  holdings(peer: PeerId, cids: readonly CidText[], options: { signal: AbortSignal }): Promise<readonly Holding[]>
  /** Makes IPFS request blocks from the node of `peer`. Resolves to false if it already does. Never rejects. */
  connect?(peer: PeerId, options?: AbortOptions): Promise<boolean>
}

export interface HoldersDeps {
  sources: Sources
  clock: Clock
  logger: Logger
  /** Whether the pin operation would still benefit from learning that a member holds its content. */
  isOpen: (operation: Operation) => boolean
  onFound: (operation: Operation, holding: Exclude<Holding, 'none'>, peer: PeerId) => void
}

interface Waiting {
  readonly pins: Ranked<CidText, Operation>
  taken: number
}

interface Queries {
  /** The pins to ask about, by account. The first account has the next turn. */
  readonly waiting: Map<string, Waiting>
  readonly control: AbortController
  retry?: Timer
}

/**
 * Asks the other members whether they hold content that this peer lacks. No pin waits for the replies: the pin is
 * queued for a network search right away, and moves to a faster queue if a member turns out to hold its content. Each
 * member has its own queue of queries, so that a slow member does not delay the others.
 */
export class Holders {
  readonly #deps: HoldersDeps
  readonly #queries = new Map<PeerId, Queries>()
  /** The pins about which only the first members have been asked, oldest first. */
  readonly #partlyAsked = new Map<Operation, { readonly dueAt: number; readonly asked: readonly PeerId[] }>()
  #timer: Timer | undefined

  constructor(deps: HoldersDeps) {
    this.#deps = deps
  }

  find(operation: Operation): void {
    const { sources, clock } = this.#deps
    const members = sources.members()
    if (members.length <= ASKED_FIRST) {
      this.#ask(members, operation)
      return
    }
    const allocated = operation.allocations?.filter((peer) => members.includes(peer)) ?? []
    const asked = [...new Set([...allocated, ...members.slice(0, ASKED_FIRST)])].slice(0, ASKED_FIRST)
    this.#ask(asked, operation)
    this.#partlyAsked.delete(operation)
    this.#partlyAsked.set(operation, { dueAt: clock.monotonic() + ASK_ALL_AFTER_MS, asked })
    this.#timer ??= clock.schedule(ASK_ALL_AFTER_MS, () => this.#askTheRest())
  }

  #askTheRest(): void {
    const { sources, clock, isOpen } = this.#deps
    const members = sources.members()
    const now = clock.monotonic()
    this.#timer = undefined
    for (const [operation, { dueAt, asked }] of this.#partlyAsked) {
      if (dueAt > now) {
        this.#timer = clock.schedule(Math.max(dueAt - now, GATHER_MS), () => this.#askTheRest())
        return
      }
      this.#partlyAsked.delete(operation)
      if (isOpen(operation))
        this.#ask(
          members.filter((peer) => !asked.includes(peer)),
          operation,
        )
    }
  }

  #ask(peers: readonly PeerId[], operation: Operation): void {
    for (const peer of peers) {
      const { waiting } = this.#queries.get(peer) ?? this.#open(peer)
      const own = waiting.get(operation.account) ?? { pins: new Ranked(), taken: 0 }
      waiting.set(operation.account, own)
      own.pins.push(operation.cid, operation, operation.rank)
      if (own.pins.size > Math.ceil(WAITING_MAX / waiting.size)) own.pins.take('oldest')
    }
  }

  stop(): void {
    this.#timer?.cancel()
    for (const { control, retry } of this.#queries.values()) {
      control.abort()
      retry?.cancel()
    }
  }

  #open(peer: PeerId): Queries {
    const queries: Queries = { waiting: new Map(), control: new AbortController() }
    this.#queries.set(peer, queries)
    queueMicrotask(() => void this.#query(peer, queries))
    return queries
  }

  async #query(peer: PeerId, queries: Queries): Promise<void> {
    const { sources, clock, logger, onFound } = this.#deps
    const { waiting, control } = queries
    const { signal } = control
    while (!signal.aborted && sources.members().includes(peer)) {
      const batch = this.#nextBatch(waiting)
      if (batch.length === 0) break
      const cids = batch.map(({ cid }) => cid)
      try {
        const holdings = await sources.holdings(peer, cids, { signal })
        for (const [i, operation] of batch.entries()) {
          const holding = holdings[i] ?? 'none'
          if (holding !== 'none') onFound(operation, holding, peer)
        }
      } catch (err) {
        if (signal.aborted) return
        logger.debug('cannot ask another member which content it holds', { peer, err })
        for (const operation of batch) if (this.#deps.isOpen(operation)) this.#ask([peer], operation)
        queries.retry = clock.schedule(RETRY_MS, () => void this.#query(peer, queries))
        return
      }
    }
    this.#queries.delete(peer)
  }

  /**
   * Takes the next batch of pins to ask about, round-robin by account. Within an account, the newest and the oldest
   * alternate. That way, pins queued just before or after a burst do not wait for the whole burst.
   */
  #nextBatch(waiting: Queries['waiting']): readonly Operation[] {
    const batch: Operation[] = []
    // The iteration also reaches the accounts that it puts back at the end.
    for (const [account, own] of waiting) {
      if (batch.length === HOLDINGS_MAX) break
      const operation = own.pins.take(own.taken % 2 === 0 ? 'newest' : 'oldest')
      waiting.delete(account)
      if (own.pins.size > 0) waiting.set(account, own)
      if (operation === undefined || !this.#deps.isOpen(operation)) continue
      batch.push(operation)
      own.taken++
    }
    return batch
  }
}
