import type { PeerId, Timer } from '@cluster/interface'
import { HOLDINGS_MAX } from '@cluster/peer-kit/rpc'
import { OrderedMap } from '@js-sdsl/ordered-map'
import type { TrackerDeps } from './deps.ts'
import { hasFailed, type Operation, runOf } from './operation.ts'
import type { Operations } from './operations.ts'
import { isSearching } from './run.ts'
import { needsHolder } from './step.ts'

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
/** A member is asked about this many pins at a time, which is enough to fill the batches that fetch small ones. */
const ASKED_AT_ONCE = 8 * HOLDINGS_MAX

export interface HoldersDeps extends Pick<TrackerDeps, 'sources' | 'clock' | 'logger'> {
  readonly operations: Operations
}

interface Waiting {
  /** By rank. */
  readonly pins: OrderedMap<number, Operation>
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
    deps.operations.on('search', (operation) => this.#find(operation))
  }

  #find(operation: Operation): void {
    const { sources, clock } = this.#deps
    const members = sources.members()
    if (members.length <= ASKED_FIRST) {
      this.#ask(members, operation)
      return
    }
    const { target } = operation
    const allocated = target.kind === 'pin' ? target.allocations.filter((peer) => members.includes(peer)) : []
    const asked = [...new Set([...allocated, ...members.slice(0, ASKED_FIRST)])].slice(0, ASKED_FIRST)
    this.#ask(asked, operation)
    this.#partlyAsked.delete(operation)
    this.#partlyAsked.set(operation, { dueAt: clock.monotonic() + ASK_ALL_AFTER_MS, asked })
    this.#timer ??= clock.schedule(ASK_ALL_AFTER_MS, () => this.#askTheRest())
  }

  #askTheRest(): void {
    const { sources, clock } = this.#deps
    const members = sources.members()
    const now = clock.monotonic()
    this.#timer = undefined
    for (const [operation, { dueAt, asked }] of this.#partlyAsked) {
      if (dueAt > now) {
        this.#timer = clock.schedule(Math.max(dueAt - now, GATHER_MS), () => this.#askTheRest())
        return
      }
      this.#partlyAsked.delete(operation)
      if (this.#isOpen(operation))
        this.#ask(
          members.filter((peer) => !asked.includes(peer)),
          operation,
        )
    }
  }

  #ask(peers: readonly PeerId[], operation: Operation): void {
    for (const peer of peers) {
      const { waiting } = this.#queries.get(peer) ?? this.#open(peer)
      const own = waiting.get(operation.target.account) ?? { pins: new OrderedMap(), taken: 0 }
      waiting.set(operation.target.account, own)
      own.pins.setElement(operation.rank, operation)
      if (own.pins.size() > Math.ceil(WAITING_MAX / waiting.size)) own.pins.eraseElementByIterator(own.pins.begin())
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
    const { sources, clock, logger } = this.#deps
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
          if (holding !== 'none' && this.#isFetched(operation)) this.#found(operation, holding, peer)
        }
        // Only now, so that the pins of one reply can be fetched together.
        this.#deps.operations.wake()
      } catch (err) {
        if (signal.aborted) return
        logger.debug('cannot ask another member which content it holds', { peer, err })
        for (const operation of batch) if (this.#isOpen(operation)) this.#ask([peer], operation)
        queries.retry = clock.schedule(RETRY_MS, () => void this.#query(peer, queries))
        return
      }
    }
    this.#queries.delete(peer)
  }

  /** Whether the pin would still benefit from learning that a member holds its content. */
  #isOpen(operation: Operation): boolean {
    return this.#deps.operations.isCurrent(operation) && needsHolder(operation)
  }

  /** Whether the pin is open, or has a holder with which another could share the download. */
  #isFetched(operation: Operation): boolean {
    const hasHolder = operation.findings.holder !== undefined && !hasFailed(operation.state)
    return this.#deps.operations.isCurrent(operation) && (hasHolder || needsHolder(operation))
  }

  #found(operation: Operation, holding: 'root' | 'pin', holder: PeerId): void {
    const { operations, sources } = this.#deps
    const run = runOf(operation)
    const isKnown = !needsHolder(operation) || (holding === 'root' && operation.findings.holder !== undefined)
    operations.dispatch(operation, { type: 'found', holding, holder })
    if (isKnown || run === undefined || run.isOffline) return
    // Kubo does not ask a newly connected node for content that it is already searching for, so restart the attempt.
    void sources.connect(holder).then((isNew) => {
      if (isNew && runOf(operation) === run && isSearching(run)) run.request.abort()
    })
  }

  /**
   * Takes the next batch of pins to ask about, round-robin by account. Within an account, the newest and the oldest
   * alternate. That way, pins queued just before or after a burst do not wait for the whole burst.
   */
  #nextBatch(waiting: Queries['waiting']): readonly Operation[] {
    const batch: Operation[] = []
    // The iteration also reaches the accounts that it puts back at the end.
    for (const [account, own] of waiting) {
      if (batch.length === ASKED_AT_ONCE) break
      const [rank = 0, operation] = (own.taken % 2 === 0 ? own.pins.back() : own.pins.front()) ?? []
      own.pins.eraseElementByKey(rank)
      waiting.delete(account)
      if (own.pins.size() > 0) waiting.set(account, own)
      if (operation === undefined || !this.#isFetched(operation)) continue
      batch.push(operation)
      own.taken++
    }
    return batch
  }
}
