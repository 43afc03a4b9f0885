import { type BlockKey, keyOf } from '@cluster/connector-kit'
import type { Clock } from '@cluster/interface'
import { keepable } from '@cluster/runtime/buffers'
import type { CID } from 'multiformats/cid'
import type { Message } from './message.ts'
import type { Source, Wanted } from './source.ts'

/**
 * Backoff for resending a block request (a "want"). Resending is needed because messages can be lost, and an overloaded
 * node may drop requests.
 */
const MIN_RETRY_MS = 1_000
const MAX_RETRY_MS = 30_000
/**
 * A requested block is assumed to be in transit for at most this long, provided that bytes keep arriving from the
 * remote node.
 */
const TRANSFER_TIMEOUT_MS = 30_000

/** Whether a want may go to an untrusted node. */
type AsksStranger = (node: string) => boolean

interface PendingFetch extends Wanted {
  readonly mayAsk: (source: Source) => boolean
  /** The nodes that reported having the block. */
  readonly holders: Set<Source>
  readonly found: (data: Uint8Array, sender?: string) => void
  /**
   * The remote node that received the want-block request. If that node does not have the block yet, it will send the
   * block once the block becomes available there.
   */
  chosen?: Source | undefined
  timer?: ReturnType<Clock['schedule']>
  /** Called for each node that answers that it lacks the block. */
  onLacking?: (source: Source) => void
}

/**
 * Decides which node to request each block from. One node gets a want-block and all others get a want-have. Another
 * node that has the block takes over if the first lacks it, disconnects or is much slower.
 */
export class Fetcher {
  readonly #clock: Clock
  readonly #sources = new Set<Source>()
  readonly #fetches = new Map<BlockKey, PendingFetch>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Waits until a node sends the block. Only one call per block may be in flight. */
  fetch<T>(
    cid: CID,
    signal: AbortSignal,
    use: (data: Uint8Array, sender?: string) => Promise<T>,
    asks?: AsksStranger,
  ): Promise<T> {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const abort = () => {
      this.#end(pending)
      reject(signal.reason)
    }
    const found = (data: Uint8Array, sender?: string) => {
      signal.removeEventListener('abort', abort)
      this.#end(pending)
      resolve(Promise.resolve(data).then((block) => use(block, sender)))
    }
    signal.addEventListener('abort', abort, { once: true })
    const mayAsk = (source: Source) => source.getsAllWants || asks?.(source.id) === true
    const sources = [...this.#sources].filter(mayAsk)
    // Request the block directly from the fastest node that probably has it. This saves a want-have round trip.
    const chosen = fastest(sources.filter((source) => source.isPromising))
    const pending: PendingFetch = { cid, key: keyOf(cid), holders: new Set(), found, chosen, mayAsk }
    this.#fetches.set(pending.key, pending)
    for (const source of sources) source.ask(pending, source === chosen ? 'block' : 'have')
    this.#repeatAfter(MIN_RETRY_MS, pending)
    return promise
  }

  /** See `Bitswap.whenMissing`. */
  whenMissing(cid: CID): Promise<void> {
    return new Promise((resolve) => {
      const pending = this.#fetches.get(keyOf(cid))
      if (pending === undefined) return
      const unanswered = new Set(this.#sources.values().filter((source) => source.getsAllWants))
      if (unanswered.size === 0) return resolve()
      pending.onLacking = (source) => {
        if (unanswered.delete(source) && unanswered.size === 0) resolve()
      }
    })
  }

  /**
   * Adds a node and sends it the pending wants. Call this for each new connection, because a node that has restarted
   * has lost the wants that it was sent before.
   */
  add(source: Source): void {
    this.#sources.add(source)
    for (const pending of this.#fetches.values()) resend(source, pending)
  }

  /** Sends a node the pending wants that it may get by now, and has not got yet. */
  catchUp(source: Source): void {
    for (const pending of this.#fetches.values()) if (!source.wasAsked(pending.key)) resend(source, pending)
  }

  remove(source: Source): void {
    this.#sources.delete(source)
    for (const pending of this.#fetches.values()) {
      pending.holders.delete(source)
      if (pending.chosen !== source) continue
      pending.chosen = undefined
      choose(fastest(pending.holders), pending)
    }
  }

  receive(source: Source, { blocks, presences }: Pick<Message, 'blocks' | 'presences'>): void {
    for (const { cid, data } of blocks) {
      const pending = this.#fetches.get(keyOf(cid))
      if (pending === undefined) continue
      source.delivered(pending.key)
      pending.found(data, source.id)
    }
    for (const { cid, has } of presences) {
      const key = keyOf(cid)
      source.answered(key, has)
      const pending = this.#fetches.get(key)
      if (pending === undefined) continue
      // A stranger must not learn what is wanted by claiming to have it.
      if (has && pending.mayAsk(source)) pending.holders.add(source)
      else pending.holders.delete(source)
      if (!has) pending.onLacking?.(source)
      if (!pending.chosen?.expects(key)) choose(fastest(pending.holders), pending)
    }
  }

  /** Call when a block is stored: it may have been added locally while a fetch was in flight. */
  offer(key: BlockKey, data: Uint8Array): void {
    this.#fetches.get(key)?.found(keepable(data))
  }

  #repeatAfter(ms: number, pending: PendingFetch): void {
    const repeat = () => {
      for (const source of this.#sources) resend(source, pending)
      // Resend the requests before switching to another remote node. Switching queues a cancellation for the previous
      // node, and a request that is resent afterwards would overwrite that cancellation.
      choose(betterHolder(pending), pending)
      this.#repeatAfter(Math.min(2 * ms, MAX_RETRY_MS), pending)
    }
    pending.timer = this.#clock.schedule(ms, repeat, { ref: true })
  }

  #end(pending: PendingFetch): void {
    pending.timer?.cancel()
    this.#fetches.delete(pending.key)
    for (const source of this.#sources) source.cancel(pending)
  }
}

function choose(source: Source | undefined, pending: PendingFetch): void {
  if (source === undefined) return
  pending.chosen?.cancel(pending)
  pending.chosen = source
  source.ask(pending, 'block')
}

function resend(source: Source, pending: PendingFetch): void {
  if (!pending.mayAsk(source)) return
  if (source.expects(pending.key)) {
    // Do not resend the want while the block is in transit, because the node would send the block twice.
    if (!isInTransit(source, pending.key)) source.ask(pending, 'block')
  } else if (!pending.holders.has(source)) source.ask(pending, 'have')
}

/**
 * Returns a faster remote node to request the block from, or undefined to keep waiting for the `chosen` node. Another
 * node is preferred once the wait for `chosen` has lasted more than twice the other node's estimated latency.
 */
function betterHolder({ key, chosen, holders }: PendingFetch): Source | undefined {
  if (chosen === undefined || (chosen.next === key && isInTransit(chosen, key))) return undefined
  const other = fastest(holders.values().filter((holder) => holder !== chosen))
  if (other === undefined) return undefined
  // If the chosen node is sending nothing, switch after `TRANSFER_TIMEOUT_MS` at the latest, even to a very slow node.
  const limitMs = chosen.isSending ? 2 * other.delayMs : Math.min(2 * other.delayMs, TRANSFER_TIMEOUT_MS)
  return chosen.waitedMs(key) > limitMs ? other : undefined
}

const isInTransit = (source: Source, key: BlockKey): boolean =>
  source.isSending && source.waitedMs(key) < TRANSFER_TIMEOUT_MS

const fastest = (sources: Iterable<Source>): Source | undefined => [...sources].sort((a, b) => a.delayMs - b.delayMs)[0]
