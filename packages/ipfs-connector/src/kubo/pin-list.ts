import type { CidText, PinLocalOptions } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import * as z from 'zod'
import type { ReleaseDeps } from './release.ts'

/** In Kubo 0.43, one question of a burst takes as long as reading so many entries of a list. */
const ENTRIES_PER_QUESTION = 8
/** For fewer CIDs than this, the list is not read. */
const MANY = 10
/** Longer lists take too long, and too much memory. */
const LIST_MAX = 100_000
/** A list is used for so many milliseconds. */
const SERVES_MS = 5_000

const pinned = z.object({ Cid: z.string() })

interface List {
  readonly began: number
  /** Undefined if it is too long. */
  readonly cids: Promise<ReadonlySet<CidText> | undefined>
}

/**
 * Finds out for thousands of CIDs which have no pin in Kubo, with a single list of all pins. Otherwise each CID would
 * need its own request: asked for several, Kubo stops at the first one without a pin.
 */
export class PinList {
  readonly #deps: Pick<ReleaseDeps, 'rpc' | 'timeoutMs'>
  readonly #kind: 'recursive' | 'direct'
  #list: List | undefined
  /** How long a list would be now: the entries of the last one, and the pins that the cluster has made since. */
  #length = 0

  constructor(deps: Pick<ReleaseDeps, 'rpc' | 'timeoutMs'>, kind: 'recursive' | 'direct') {
    this.#deps = deps
    this.#kind = kind
  }

  /**
   * Leaves out CIDs that are known to have no pin. Kubo must be asked about the others. If that is faster than reading
   * the list, all CIDs are returned.
   */
  async mayHave(cids: readonly CidText[], options: PinLocalOptions): Promise<readonly CidText[]> {
    const { wantedAt, waiting = 0, signal } = options
    if (wantedAt === undefined) return cids
    const now = this.#deps.rpc.clock.monotonic()
    if (this.#list === undefined || this.#list.began < wantedAt || now > this.#list.began + SERVES_MS) {
      if (cids.length < MANY || (cids.length + waiting) * ENTRIES_PER_QUESTION < this.#length) return cids
      this.#list = { began: now, cids: this.#read() }
    }
    const list = this.#list
    try {
      const listed = await unlessAborted(list.cids, signal)
      return listed === undefined ? cids : cids.filter((cid) => listed.has(cid))
    } catch (err) {
      if (this.#list === list && !signal?.aborted) this.#list = undefined
      throw err
    }
  }

  /** The cluster has made so many pins. */
  grown(count: number): void {
    this.#length += count
  }

  /** The list is always read to its end, because several callers may wait for it. */
  async #read(): Promise<ReadonlySet<CidText> | undefined> {
    const { rpc, timeoutMs } = this.#deps
    const path = `pin/ls?stream=true&type=${this.#kind}`
    using deadline = rpc.deadline(path, timeoutMs)
    const cids = new Set<CidText>()
    for await (const answers of rpc.objects(pinned, { path, deadline, kind: 'short' })) {
      for (const { Cid } of answers) cids.add(Cid)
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
