import type { CidText, PinLocalOptions } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import * as z from 'zod'
import type { ReleaseDeps } from './release.ts'

/** In Kubo 0.43, one pipelined lookup takes as long as reading this many list entries. */
const ENTRIES_PER_LOOKUP = 8
/**
 * Kubo's full pin list is read only if at least this many CIDs must be checked. With fewer CIDs, each one is looked up
 * individually.
 */
const MIN_CIDS = 10
/** Maximum number of pins read from Kubo's list. Longer lists take too much time and memory. */
const LIST_MAX = 100_000
/** How long a list is cached. */
const CACHE_TTL_MS = 5_000

const pinned = z.object({ Cid: z.string() })

interface List {
  readonly startedAt: number
  /** Resolves to undefined if the list is too long. */
  readonly cids: Promise<ReadonlySet<CidText> | undefined>
  /** The CIDs that the cluster may have pinned since the list was started. */
  readonly added: Set<CidText>
}

/**
 * Reads Kubo's pin list once to find the unpinned CIDs among thousands. Without the list, each CID would need its own
 * request, because Kubo ends a multi-CID lookup at the first CID that is not pinned.
 */
export class PinList {
  readonly #deps: Pick<ReleaseDeps, 'rpc' | 'timeoutMs'>
  readonly #kind: 'recursive' | 'direct'
  #list: List | undefined
  /**
   * The estimated number of pins in Kubo: the length of the pin list when it was last read, plus the pins that the
   * cluster has added since.
   */
  #length = 0
  /** The number of CIDs that callers have asked about since the list was last read. */
  #asked = 0

  constructor(deps: Pick<ReleaseDeps, 'rpc' | 'timeoutMs'>, kind: 'recursive' | 'direct') {
    this.#deps = deps
    this.#kind = kind
  }

  /**
   * Filters out CIDs that are known not to be pinned; the caller must look up the rest in Kubo. Returns all CIDs if
   * individual lookups are faster than reading the list.
   */
  async mayHave(cids: readonly CidText[], options: PinLocalOptions): Promise<readonly CidText[]> {
    const { wantedAt, waiting = 0, signal } = options
    if (wantedAt === undefined) return cids
    this.#asked += cids.length
    const now = this.#deps.rpc.clock.monotonic()
    if (this.#list === undefined || this.#list.startedAt < wantedAt || now > this.#list.startedAt + CACHE_TTL_MS) {
      if (!this.#isWorthReading(cids.length, waiting)) return cids
      this.#asked = 0
      this.#list = { startedAt: now, cids: this.#read(), added: new Set() }
    }
    const list = this.#list
    try {
      const listed = await unlessAborted(list.cids, signal)
      return listed === undefined ? cids : cids.filter((cid) => listed.has(cid) || list.added.has(cid))
    } catch (err) {
      if (this.#list === list && !signal?.aborted) this.#list = undefined
      throw err
    }
  }

  #isWorthReading(cids: number, waiting: number): boolean {
    // Pins that are fetched come one by one, and may be so slow that a list expires before it has served many. So a
    // list is read for them only as often as it would have paid off for the earlier ones.
    const served = cids < MIN_CIDS ? Math.min(cids + waiting, this.#asked) : cids + waiting
    return served >= MIN_CIDS && served * ENTRIES_PER_LOOKUP >= this.#length
  }

  /** Call when a request to pin the CIDs has ended. Even one that failed may have pinned them. */
  requested(cids: readonly CidText[]): void {
    const list = this.#list
    if (list === undefined || this.#deps.rpc.clock.monotonic() > list.startedAt + CACHE_TTL_MS) return
    for (const cid of cids) list.added.add(cid)
  }

  /** Records that the cluster has added `count` pins. */
  grown(count: number): void {
    this.#length += count
  }

  /** Reads Kubo's pin list. The read cannot be cancelled, because several callers may be waiting for it. */
  async #read(): Promise<ReadonlySet<CidText> | undefined> {
    const { rpc, timeoutMs } = this.#deps
    const path = `pin/ls?stream=true&type=${this.#kind}`
    using deadline = rpc.deadline(path, timeoutMs)
    const cids = new Set<CidText>()
    for await (const batch of rpc.objects(pinned, { path, deadline, kind: 'short' })) {
      for (const { Cid } of batch) cids.add(Cid)
      if (cids.size > LIST_MAX) {
        this.#length = Number.POSITIVE_INFINITY
        return undefined
      }
      deadline.restart()
    }
    this.#length = cids.size
    return cids
  }
}
