import { setMaxListeners } from 'node:events'
import { keyOf } from '@cluster/connector-kit'
import type { Clock, Logger, PeerId, PinCallOptions } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Exchange, WalkedBlock } from './exchange.ts'
import type { Network } from './network/network.ts'
import type { Search } from './network/search.ts'

/** A pin that has received no block for this long is stalled. */
const STALL_MS = 1_000
/** How long a refusal to search stands. */
const REFUSAL_MS = 4_000

export interface PinFetcherDeps {
  readonly exchange: Exchange
  readonly clock: Clock
  readonly logger: Logger
  /** Undefined if the node never searches. */
  readonly network: (() => Promise<Network | undefined>) | undefined
  /** Origins are slower to answer than members, and until a stall nobody else needs to learn the CID. */
  readonly hasOrigins?: boolean
  /** Called when more of the incomplete blocks has arrived. */
  readonly onBytes?: (() => void) | undefined
}

/** Fetches the missing blocks of one pin, and searches while it is stalled. Disposal ends the search. */
export class PinFetcher implements Disposable {
  /** The pin's providers and origins, and the connected nodes that have sent one of its blocks. */
  readonly strangers = new Set<PeerId>()
  readonly #root: CID
  readonly #options: PinCallOptions
  readonly #deps: PinFetcherDeps
  readonly #wanted = new Set<CID>()
  /** How many bytes of a wanted block have arrived over HTTP. */
  readonly #partial = new Map<CID, number>()
  #watching: AbortController | undefined
  #search: Search | undefined
  /** The last block for which all connected nodes were asked. */
  #broadcast: CID | undefined
  #received = 0

  constructor(root: CID, options: PinCallOptions, deps: PinFetcherDeps) {
    this.#root = root
    this.#options = options
    this.#deps = deps
  }

  /** The bytes that have arrived of the blocks that are still incomplete. */
  get partialBytes(): number {
    return this.#partial.values().reduce((sum, bytes) => sum + bytes, 0)
  }

  async fetch(cid: CID, isLeaf: boolean, signal: AbortSignal): Promise<WalkedBlock> {
    signal.throwIfAborted()
    const block = this.#deps.exchange.fetchForWalk(cid, isLeaf, signal, this.strangers)
    this.#wanted.add(cid)
    if (this.#watching === undefined && this.#deps.network && this.#options.maySearch) {
      this.#watching = new AbortController()
      setMaxListeners(0, this.#watching.signal)
      // The loop rejects when the pin ends. If the first step fails, the loop repeats it, and logs why.
      if (!this.#deps.hasOrigins) this.#askRecentProviders(cid, this.#watching.signal).catch(() => {})
      this.#watch(this.#watching.signal).catch(() => {})
    }
    this.#search?.onWant()
    try {
      return await block
    } finally {
      this.#wanted.delete(cid)
      this.#partial.delete(cid)
      this.#received++
      this.#search?.onBlock()
    }
  }

  [Symbol.dispose](): void {
    this.#watching?.abort()
  }

  /** The pins of an import usually share a provider. It need not wait for a stall once the members have all said no. */
  async #askRecentProviders(first: CID, signal: AbortSignal): Promise<void> {
    await this.#deps.exchange.whenMissing(first)
    if (!(await this.#options.maySearch?.(first.toString()))) return
    this.#deps.exchange.broadcast(first, this.strangers, 'recent')
    await this.#start(first, signal)
  }

  async #watch(signal: AbortSignal): Promise<never> {
    const { clock, logger } = this.#deps
    for (;;) {
      const received = this.#received
      await pause(clock, STALL_MS, signal)
      const [oldest] = this.#wanted
      if (oldest === undefined || this.#received !== received) continue
      if (oldest === this.#broadcast && this.#search?.isDue === false) continue
      try {
        if (await this.#options.maySearch?.(oldest.toString())) await this.#find(oldest, signal)
        else await pause(clock, REFUSAL_MS, signal)
      } catch (err) {
        signal.throwIfAborted()
        logger.debug('cannot search for providers', { cid: this.#root.toString(), err })
        await pause(clock, REFUSAL_MS, signal)
      }
    }
  }

  async #find(missing: CID, signal: AbortSignal): Promise<void> {
    if (!this.#wanted.has(missing)) return
    this.#deps.exchange.broadcast(missing, this.strangers)
    this.#broadcast = missing
    await this.#start(missing, signal)
    // Many providers announce only roots.
    this.#search?.find(missing.equals(this.#root) ? [missing] : [missing, this.#root])
  }

  /** Prepares the search, and asks the gateways that have served earlier pins. */
  async #start(missing: CID, signal: AbortSignal): Promise<void> {
    const { exchange } = this.#deps
    const network = await this.#deps.network?.()
    this.#search ??= network?.search({
      blocks: this.#wanted,
      signal,
      onBytes: (cid, bytes) => {
        if (bytes <= (this.#partial.get(cid) ?? 0)) return
        this.#partial.set(cid, bytes)
        this.#deps.onBytes?.()
      },
      // The pending want stores the block, as if Bitswap had brought it.
      deliver: (cid, data) => exchange.announce([{ key: keyOf(cid), data }]),
      ask: (node) => exchange.ask(this.strangers, node),
      report: (search) => this.#options.onSearch?.({ search }),
    })
    this.#search?.askRecentGateways(missing)
  }
}
