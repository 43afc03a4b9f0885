import { type CidText, ClusterError, errorText, type Pin, type WriteOptions } from '@cluster/interface'
import { DAG_READ_TIMEOUT_MS, partsOf } from '@cluster/peer-kit'
import { isPart, needsOf } from '@cluster/pinset'
import { formerPin } from '@cluster/replica'
import { within } from '@cluster/runtime'
import type { WriteDeps } from '../deps.ts'
import { restorePin } from './restore-pin.ts'

/**
 * Restores the shards that a restored root needs, if the bulk change does not include them. This can happen when two
 * roots share a shard. Removing the first root leaves the shard pinned, and removing the second root unpins it. To
 * restore only the first root, the shard has to be looked up in the undo history.
 */
export class ShardCheck {
  readonly #deps: WriteDeps
  readonly #plannedAt: number | undefined
  /** The shards and cluster DAG nodes found in the history, up to log index `#through`. */
  readonly #former = new Map<CidText, Pin>()
  #through: number

  /**
   * `plannedAt` is the log index at which the bulk change was planned. Pass undefined if the input of the bulk change
   * may itself lack shards.
   */
  constructor(deps: WriteDeps, plannedAt: number | undefined) {
    this.#deps = deps
    this.#plannedAt = plannedAt
    this.#through = plannedAt ?? 0
  }

  /**
   * Restores the missing shards and cluster DAG nodes of a root that was just pinned. Throws if one of them is in
   * neither the pinset nor the history.
   */
  async complete(root: Pin, options: WriteOptions): Promise<void> {
    const deps = this.#deps
    await this.#readHistory(options)
    // No shard was unpinned since the plan was made, so none can be missing. Skip reading the cluster DAG, which IPFS
    // may not have yet in a new cluster.
    if (this.#plannedAt !== undefined && this.#former.size === 0) return
    // Repeat, because a restored cluster DAG node can link to further missing shards or nodes.
    for (let hasRestored = true; hasRestored;) {
      hasRestored = false
      for (const cid of await this.#partsOf(root, options)) {
        const stored = await deps.state.get(cid)
        if (stored !== undefined && (!isPart(stored) || needsOf(stored).isRooted)) continue
        const part = stored ?? this.#former.get(cid)
        if (part === undefined) throw incomplete(`its shard ${cid} is no longer in the history`)
        await restorePin(deps, part, options)
        hasRestored = true
      }
      await deps.policy.catchUp(options)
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
    await this.#deps.policy.catchUp(options)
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
