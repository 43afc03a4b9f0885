import { type CidText, ClusterError, errorText, type Pin, type WriteOptions } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { DAG_READ_TIMEOUT_MS, partsOf } from '../cluster/cluster-dag.ts'
import type { ClusterDeps } from '../cluster/deps.ts'
import { catchUp } from '../cluster/pin.ts'
import { formerPin } from '../history/entry.ts'
import { isPart, needsOf } from '../part-needs.ts'
import { restorePin } from './restore-pin.ts'

/**
 * Restores shards that are missing from the plan. Roots can share shards, so a shard may have stayed in the pinset for
 * another root and been unpinned later, with that root. Such a shard is found in the history.
 */
export class ShardCheck {
  readonly #deps: ClusterDeps
  readonly #plannedAt: number | undefined
  /** The shards and cluster DAG nodes found in the history, up to log index `#through`. */
  readonly #former = new Map<CidText, Pin>()
  #through: number

  /** `plannedAt` is the log index at which the plan contained every shard, or undefined if it never did. */
  constructor(deps: ClusterDeps, plannedAt: number | undefined) {
    this.#deps = deps
    this.#plannedAt = plannedAt
    this.#through = plannedAt ?? 0
  }

  /** Restores the missing parts of a root that was just pinned. Throws if a part is not in the history either. */
  async complete(root: Pin, options: WriteOptions): Promise<void> {
    const deps = this.#deps
    await this.#readHistory(options)
    // Nothing can be missing, so skip reading the cluster DAG, which IPFS may not have yet in a new cluster.
    if (this.#plannedAt !== undefined && this.#former.size === 0) return
    // Repeat, because a restored cluster DAG node can link to further missing parts.
    for (let hasRestored = true; hasRestored; ) {
      hasRestored = false
      for (const cid of await this.#partsOf(root, options)) {
        const stored = await deps.state.get(cid)
        if (stored !== undefined && (!isPart(stored) || needsOf(stored).isRooted)) continue
        const part = stored ?? this.#former.get(cid)
        if (part === undefined) throw incomplete(`its shard ${cid} is no longer in the history`)
        await restorePin(deps, part, options)
        hasRestored = true
      }
      await catchUp(deps, options)
    }
  }

  async #partsOf(root: Pin, options: WriteOptions): Promise<readonly CidText[]> {
    try {
      return await within(this.#deps.clock, DAG_READ_TIMEOUT_MS, options, (to) => partsOf(this.#deps, root, to))
    } catch (err) {
      options.signal?.throwIfAborted()
      throw incomplete(`its cluster DAG cannot be read: ${errorText(err)}`)
    }
  }

  async #readHistory(options: WriteOptions): Promise<void> {
    await catchUp(this.#deps, options)
    for await (const chunk of this.#deps.history.entries({ ...options, after: this.#through })) {
      for (const pin of chunk.map((entry) => formerPin(entry))) if (isPart(pin)) this.#former.set(pin.cid, pin)
      this.#through = Math.max(this.#through, chunk.at(-1)?.index ?? 0)
    }
  }
}

const incomplete = (why: string) =>
  new ClusterError('PIN_INVALID', {
    why: `the pin was restored but may be incomplete, so add its content again: ${why}`,
  })
