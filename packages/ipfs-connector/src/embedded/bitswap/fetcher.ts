import type { Clock } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import { type BlockKey, keyOf } from '../../dag/block-key.ts'
import type { Message } from './message.ts'
import type { Source, Wanted } from './source.ts'

/** Milliseconds until a block is asked for again: a message may be lost, and nodes drop wants if they have too many. */
const FIRST_TRY_MS = 1_000
const LAST_TRY_MS = 30_000
/** Milliseconds for which the bytes that a node sends are taken as a sign that a certain block will come. */
const PATIENCE_MS = 30_000

interface Search extends Wanted {
  /** The nodes that have said that they have the block. */
  readonly holders: Set<Source>
  readonly found: (data: Uint8Array) => void
  /** The node that was asked for the block itself. If it lacked the block, it sends it when it gets it. */
  chosen?: Source | undefined
  timer?: ReturnType<Clock['schedule']>
}

/**
 * Decides which node is asked for which block. One node is asked for the block itself, and all others whether they have
 * it. One of those takes over if the first lacks it, goes away, or is much slower.
 */
export class Fetcher {
  readonly #clock: Clock
  readonly #sources = new Set<Source>()
  readonly #searches = new Map<BlockKey, Search>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Waits until a node has sent the block. There may be only one call for a block at a time. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    const abort = () => {
      this.#end(search)
      reject(signal.reason)
    }
    const found = (data: Uint8Array) => {
      signal.removeEventListener('abort', abort)
      this.#end(search)
      resolve(data)
    }
    signal.addEventListener('abort', abort, { once: true })
    // A guess saves the round trip of asking which node has the block.
    const chosen = quickest(this.#sources.values().filter((source) => source.isPromising))
    const search: Search = { cid, key: keyOf(cid), holders: new Set(), found, chosen }
    this.#searches.set(search.key, search)
    for (const source of this.#sources) source.ask(search, source === chosen ? 'block' : 'have')
    this.#repeatAfter(FIRST_TRY_MS, search)
    return promise
  }

  /** Call this for each new connection: a node that has restarted knows no wants. */
  add(source: Source): void {
    this.#sources.add(source)
    for (const search of this.#searches.values()) remind(source, search)
  }

  remove(source: Source): void {
    this.#sources.delete(source)
    for (const search of this.#searches.values()) {
      search.holders.delete(source)
      if (search.chosen !== source) continue
      search.chosen = undefined
      choose(quickest(search.holders), search)
    }
  }

  receive(source: Source, { blocks, presences }: Pick<Message, 'blocks' | 'presences'>): void {
    for (const { cid, data } of blocks) {
      const search = this.#searches.get(keyOf(cid))
      if (search === undefined) continue
      source.delivered(search.key)
      search.found(data)
    }
    for (const { cid, has } of presences) {
      const key = keyOf(cid)
      source.answered(key, has)
      const search = this.#searches.get(key)
      if (search === undefined) continue
      if (has) search.holders.add(source)
      else search.holders.delete(source)
      if (!search.chosen?.expects(key)) choose(quickest(search.holders), search)
    }
  }

  /** Call this when a block was stored: it may have been added here while it was searched for. */
  offer(key: BlockKey, data: Uint8Array): void {
    this.#searches.get(key)?.found(data)
  }

  #repeatAfter(ms: number, search: Search): void {
    search.timer = this.#clock.schedule(ms, () => {
      for (const source of this.#sources) remind(source, search)
      // This comes second, or a reminder would replace the cancel for the node that is left.
      choose(betterHolder(search), search)
      this.#repeatAfter(Math.min(2 * ms, LAST_TRY_MS), search)
    })
  }

  #end(search: Search): void {
    search.timer?.cancel()
    this.#searches.delete(search.key)
    for (const source of this.#sources) source.cancel(search)
  }
}

function choose(source: Source | undefined, search: Search): void {
  if (source === undefined) return
  search.chosen?.cancel(search)
  search.chosen = source
  source.ask(search, 'block')
}

function remind(source: Source, search: Search): void {
  if (source.expects(search.key)) {
    // A request that crosses the block on its way would bring a second copy.
    if (!isComing(source, search.key)) source.ask(search, 'block')
  } else if (!search.holders.has(source)) source.ask(search, 'have')
}

/** A node that would probably have sent the block twice in the time for which the chosen one has been waited for. */
function betterHolder({ key, chosen, holders }: Search): Source | undefined {
  if (chosen === undefined || (chosen.next === key && isComing(chosen, key))) return undefined
  const other = quickest(holders.values().filter((holder) => holder !== chosen))
  if (other === undefined) return undefined
  // Even the slowest node is better than a node that sends nothing.
  const limitMs = chosen.isSending ? 2 * other.delayMs : Math.min(2 * other.delayMs, PATIENCE_MS)
  return chosen.waitedMs(key) > limitMs ? other : undefined
}

const isComing = (source: Source, key: BlockKey): boolean => source.isSending && source.waitedMs(key) < PATIENCE_MS

const quickest = (sources: Iterable<Source>): Source | undefined =>
  [...sources].sort((a, b) => a.delayMs - b.delayMs)[0]
