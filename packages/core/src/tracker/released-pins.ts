import { type AbortOptions, type CidText, ClusterError } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { isPinMark } from './ledger.ts'
import type { Operations } from './operations.ts'
import type { TrackerParts } from './parts.ts'

const POLL_MS = 20

interface Tracker {
  wake(): void
  sweep(options: AbortOptions): Promise<unknown>
  /** Set while IPFS does not answer. */
  away(): unknown
}

/** Unpins content in IPFS when its grace period has ended. */
export class ReleasedPins {
  readonly #parts: TrackerParts
  readonly #operations: Operations
  readonly #tracker: Tracker
  /** Queues everything that IPFS has beyond the pinset and the holds. */
  readonly unpinAll: (options: AbortOptions) => Promise<unknown>

  constructor(parts: TrackerParts, operations: Operations, tracker: Tracker) {
    this.#parts = parts
    this.#operations = operations
    this.#tracker = tracker
    this.unpinAll = tracker.sweep
  }

  async isInIpfs(cid: CidText): Promise<boolean> {
    return isPinMark(await this.#parts.ledger.get(cid))
  }

  /** Returns how many of the CIDs IPFS had. Throws IPFS_FAILED if an unpin has failed; the tracker retries it. */
  async unpin(cids: readonly CidText[], { signal }: AbortOptions): Promise<number> {
    const { state, clock, ipfs } = this.#parts
    const queued: CidText[] = []
    for (const cid of ipfs.keepsPins ? [] : cids) {
      if (!(await this.isInIpfs(cid)) || (await state.get(cid)) !== undefined) continue
      this.#operations.want(cid, undefined)
      queued.push(cid)
    }
    this.#tracker.wake()
    for (const cid of queued) {
      for (let run = this.#operations.get(cid); run?.kind === 'unpin'; run = this.#operations.get(cid)) {
        if (run.phase === 'error' || this.#tracker.away() !== undefined)
          throw new ClusterError('IPFS_FAILED', { why: `cannot unpin ${cid} yet: ${run.error || 'IPFS is down'}` })
        await pause(clock, POLL_MS, signal)
      }
    }
    return queued.length
  }
}
