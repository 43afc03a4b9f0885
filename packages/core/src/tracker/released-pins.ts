import { type AbortOptions, type CidText, ClusterError } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { TrackerDeps } from './deps.ts'
import { isDirectMark, isHeldMark, isPinMark } from './ledger.ts'
import type { Operation } from './operation.ts'
import type { Operations } from './operations.ts'
import { pinnedHere } from './pinned-here.ts'

const POLL_MS = 20
/** Covers one retry of a handover. The allocated peers cannot confirm a pin while they release its blocks too. */
const HANDOVER_MS = 40_000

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

  /**
   * Queues the removal of what IPFS has kept of the CIDs. For those that are in the pinset, that is a replica that has
   * moved to other peers, or the blocks below a direct pin.
   */
  async unpin(cids: readonly CidText[]): Promise<{ queued: number; inPinset: readonly CidText[] }> {
    const { state, self, ipfs, ledger } = this.#deps
    const inPinset: CidText[] = []
    let queued = 0
    for (const cid of ipfs.keepsPins ? [] : cids) {
      const mark = await ledger.get(cid)
      if (!isPinMark(mark)) continue
      const pin = await state.get(cid)
      const isKeptWhole = pin?.maxDepth === 0 && isHeldMark(mark) && !isDirectMark(mark)
      if (pin !== undefined && pinnedHere(pin, self) && !isKeptWhole) continue
      this.#operations.want(cid, pin)
      queued++
      if (pin !== undefined) inPinset.push(cid)
    }
    this.#tracker.wake()
    return { queued, inPinset }
  }

  /**
   * Resolves when all CIDs that have left the pinset are unpinned in IPFS, except those still in a grace period, and
   * `unpin` has taken effect for `inPinset`. Throws IPFS_FAILED if an unpin fails or IPFS is down; the tracker then keeps
   * retrying in the background.
   */
  async whenUnpinned(inPinset: readonly CidText[], options: AbortOptions): Promise<void> {
    const { clock, isHeld } = this.#deps
    const handoverEnd = clock.monotonic() + HANDOVER_MS
    const whenDone = async (cid: CidText, isAwaited: (operation: Operation) => boolean) => {
      for (let run = this.#operations.get(cid); run !== undefined && isAwaited(run); run = this.#operations.get(cid)) {
        const isHandingOver = run.errorCode === 'COPIES_PENDING' && clock.monotonic() < handoverEnd
        if ((run.phase === 'error' && !isHandingOver) || this.#tracker.outage() !== undefined)
          throw new ClusterError('IPFS_FAILED', { why: `cannot unpin ${cid} yet: ${run.error || 'IPFS is down'}` })
        await pause(clock, POLL_MS, options.signal)
      }
    }
    for await (const cid of this.unwanted(options))
      if (!isHeld?.(cid)) await whenDone(cid, ({ kind }) => kind === 'unpin')
    for (const cid of inPinset) await whenDone(cid, ({ isMissing }) => !isMissing)
  }
}
