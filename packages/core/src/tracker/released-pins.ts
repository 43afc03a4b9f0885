import { type AbortOptions, type CidText, ClusterError } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { TrackerDeps } from './deps.ts'
import { isPinMark } from './ledger.ts'
import type { Operations } from './operations.ts'

const POLL_MS = 20

interface Tracker {
  wake(): void
  sweep(options: AbortOptions): Promise<unknown>
  /** Returns a value while IPFS is unreachable, and undefined otherwise. */
  outage(): unknown
}

/**
 * After a bulk removal, content stays pinned in IPFS for a grace period. This class unpins it when that period has
 * ended.
 */
export class ReleasedPins {
  readonly #deps: TrackerDeps
  readonly #operations: Operations
  readonly #tracker: Tracker
  /** Queues unpins for all cluster pins in IPFS that are neither in the pinset nor in a grace period. */
  readonly unpinAll: (options: AbortOptions) => Promise<unknown>

  constructor(deps: TrackerDeps, operations: Operations, tracker: Tracker) {
    this.#deps = deps
    this.#operations = operations
    this.#tracker = tracker
    this.unpinAll = tracker.sweep
  }

  async isInIpfs(cid: CidText): Promise<boolean> {
    return isPinMark(await this.#deps.ledger.get(cid))
  }

  /** Yields the CIDs that the cluster has pinned in IPFS but that are not in the pinset. */
  async *unwanted(options: AbortOptions): AsyncGenerator<CidText> {
    const { ledger, state } = this.#deps
    for await (const chunk of ledger.list(options))
      for (const [cid, mark] of chunk) if (isPinMark(mark) && (await state.get(cid)) === undefined) yield cid
  }

  /** Queues unpins for those of the CIDs that are pinned in IPFS, and returns their number. */
  async unpin(cids: readonly CidText[]): Promise<number> {
    const { state, ipfs } = this.#deps
    let queued = 0
    for (const cid of ipfs.keepsPins ? [] : cids) {
      if (!(await this.isInIpfs(cid)) || (await state.get(cid)) !== undefined) continue
      this.#operations.want(cid, undefined)
      queued++
    }
    this.#tracker.wake()
    return queued
  }

  /**
   * Resolves when all CIDs that have left the pinset are unpinned in IPFS, except those still in a grace period. Throws
   * IPFS_FAILED if an unpin fails or IPFS is down; the tracker then keeps retrying in the background.
   */
  async whenUnpinned(options: AbortOptions): Promise<void> {
    const { clock, isHeld } = this.#deps
    for await (const cid of this.unwanted(options)) {
      if (isHeld?.(cid)) continue
      for (let run = this.#operations.get(cid); run?.kind === 'unpin'; run = this.#operations.get(cid)) {
        if (run.phase === 'error' || this.#tracker.outage() !== undefined)
          throw new ClusterError('IPFS_FAILED', { why: `cannot unpin ${cid} yet: ${run.error || 'IPFS is down'}` })
        await pause(clock, POLL_MS, options.signal)
      }
    }
  }
}
