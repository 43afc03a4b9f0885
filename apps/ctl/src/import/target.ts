import {
  type CidText,
  type Pin,
  type PinOptions,
  PinType,
  pinMarks,
  pinOf,
  pinViews,
  withoutSearchMark,
} from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { lru } from '@cluster/runtime/lru'
import { PinBatcher } from './pin-batcher.ts'

/**
 * Number of recently pinned CIDs to remember. These CIDs are looked up with a consistent read, in case the contacted
 * peer is a lagging follower. A responsive follower never lags by this many writes.
 */
const RECENT_MAX = 10_000
const URL_TOO_LONG = 431

export type TargetClient = Pick<RestClient, 'allocation' | 'allocations' | 'bulk' | 'pinDryRun' | 'unpin'>

const isMissing = (err: unknown): boolean => err instanceof RestError && err.code === 'PIN_NOT_FOUND'

/** The cluster that pins are imported into. A dry run leaves it unchanged. */
export class Target {
  readonly #client: TargetClient
  readonly #batcher: PinBatcher
  readonly #dryRun: boolean
  /** The most recently pinned CIDs. If the contacted peer is a follower, it may not have applied them yet. */
  readonly #recent = lru<true>(RECENT_MAX)
  /** Whether the contacted peer has applied everything that was pinned before the import. */
  #isCaughtUp = false

  constructor(client: TargetClient, dryRun: boolean) {
    this.#client = client
    this.#batcher = new PinBatcher(client)
    this.#dryRun = dryRun
  }

  /** A version of a named pin does not count, since a later version releases it. */
  async get(cid: CidText): Promise<Pin | undefined> {
    // A consistent read takes as long as a write, so use it only when necessary.
    const consistent = !this.#isCaughtUp || this.#recent.has(cid)
    const pin = await this.#read(cid, consistent).catch((err: unknown) => {
      // A Go leader does not support consistent reads, so retry with an ordinary read.
      const code = err instanceof RestError ? err.code : undefined
      if (consistent && (code === 'NO_CONSISTENT_READ' || code === 'CONSENSUS_UNSUPPORTED'))
        return this.#read(cid, false)
      throw err
    })
    this.#isCaughtUp = true
    return pin && pinMarks(pin).versionOf === undefined ? pin : undefined
  }

  /** Resolves to the resulting pin in a dry run, and otherwise to the requested pin once it is committed. */
  async pin(cid: CidText, options: PinOptions): Promise<Pin> {
    try {
      const pin = await (this.#dryRun ? this.#client.pinDryRun(cid, options) : this.#batcher.pin(pinOf(cid, options)))
      this.remember(cid)
      return { ...pin, metadata: withoutSearchMark(pin.metadata) }
    } catch (err) {
      if (!(err instanceof RestError) || err.status !== URL_TOO_LONG) throw err
      // The URL is too long. The preferred allocations are only a hint, so retry without them.
      if (options.userAllocations.length > 0) return this.pin(cid, { ...options, userAllocations: [] })
      const fix = 'increase `max_header_bytes` under `restapi` in the service.json of the contacted peer'
      throw new RestError(err.status, `the metadata exceeds the request size limit: ${fix}`, err.code, { cause: err })
    }
  }

  async unpin(cid: CidText): Promise<void> {
    if (this.#dryRun) return
    await this.#client.unpin(cid).catch((err: unknown) => {
      if (!isMissing(err)) throw err
    })
  }

  /**
   * Yields the pins whose CID is not in `known`. Shards and cluster DAGs are omitted, because unpinning the root of the
   * sharded content removes them too. So are the pins that only accounts request, and named pins.
   */
  async *others(known: ReadonlyMap<CidText, unknown>): AsyncGenerator<Pin> {
    for await (const pin of this.#client.allocations(PinType.data | PinType.meta)) {
      const own = known.has(pin.cid) ? undefined : pinViews(pin).own
      // The listed name may be that of a named pin, by which the user knows the content.
      if (own !== undefined && pinMarks(own).versionOf === undefined) yield { ...own, name: pin.name }
    }
  }

  async #read(cid: CidText, consistent: boolean): Promise<Pin | undefined> {
    try {
      return await this.#client.allocation(cid, { consistent })
    } catch (err) {
      if (isMissing(err)) return undefined
      throw err
    }
  }

  /** Makes the next lookup of this CID a consistent read. */
  remember(cid: CidText): void {
    this.#recent.set(cid, true)
  }
}
