import { type CidText, ClusterError, errorText, type Pin, type WriteOptions } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { partsOf, READ_MS } from '../cluster/cluster-dag.ts'
import type { ClusterDeps } from '../cluster/deps.ts'
import { catchUp } from '../cluster/pin.ts'
import { formerPin } from '../history/entry.ts'
import { isPart, needsOf } from '../part-needs.ts'
import { restorePin } from './restore-pin.ts'

/**
 * Roots share shards. A shard that a restored root needs may be missing from the plan, because another root kept it
 * in the pinset then and has been unpinned since. The history has such a shard.
 */
export class ShardCheck {
  readonly #deps: ClusterDeps
  readonly #plannedAt: number | undefined
  /** The parts that the history has, up to `#through`. */
  readonly #former = new Map<CidText, Pin>()
  #through: number

  /** `plannedAt`: the log index at which the plan had every shard. Undefined if it may lack some anyway. */
  constructor(deps: ClusterDeps, plannedAt: number | undefined) {
    this.#deps = deps
    this.#plannedAt = plannedAt
    this.#through = plannedAt ?? 0
  }

  /** Call it once the root is pinned. Throws if one of its parts is missing. */
  async complete(root: Pin, options: WriteOptions): Promise<void> {
    const deps = this.#deps
    await this.#readHistory(options)
    // In a new cluster, IPFS may not have the cluster DAG yet.
    if (this.#plannedAt !== undefined && this.#former.size === 0) return
    // A node of the cluster DAG that is restored leads to further parts.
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
      return await within(this.#deps.clock, READ_MS, options, (to) => partsOf(this.#deps, root, to))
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
    why: `it is pinned again, but may be incomplete, so add its content again: ${why}`,
  })
