import { type AbortOptions, type CidText, ClusterError } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { TrackerDeps } from './deps.ts'
import { isPinMark } from './ledger.ts'
import type { Operations } from './operations.ts'

const POLL_MS = 20

interface Tracker {
  wake(): void
  sweep(options: AbortOptions): Promise<unknown>
  /** Set while IPFS does not answer. */
  away(): unknown
}

/** Unpins content in IPFS when its grace period has ended. */
export class ReleasedPins {
  readonly #deps: TrackerDeps
  readonly #operations: Operations
  readonly #tracker: Tracker
  /** Queues everything that IPFS has beyond the pinset and the holds. */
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

  /** The CIDs that the cluster has pinned in IPFS, and that are not in the pinset. */
  async *unwanted(options: AbortOptions): AsyncGenerator<CidText> {
    const { ledger, state } = this.#deps
    for await (const chunk of ledger.list(options))
      for (const [cid, mark] of chunk) if (isPinMark(mark) && (await state.get(cid)) === undefined) yield cid
  }

  /** Queues the unpins, and returns how many of the CIDs IPFS has. */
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

  /** Resolves when IPFS has only held CIDs beyond the pinset. Throws IPFS_FAILED; the tracker retries by itself. */
  async whenUnpinned(options: AbortOptions): Promise<void> {
    const { clock, isHeld } = this.#deps
    for await (const cid of this.unwanted(options)) {
      if (isHeld?.(cid)) continue
      for (let run = this.#operations.get(cid); run?.kind === 'unpin'; run = this.#operations.get(cid)) {
        if (run.phase === 'error' || this.#tracker.away() !== undefined)
          throw new ClusterError('IPFS_FAILED', { why: `cannot unpin ${cid} yet: ${run.error || 'IPFS is down'}` })
        await pause(clock, POLL_MS, options.signal)
      }
    }
  }
}
