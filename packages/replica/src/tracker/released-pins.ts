import { type AbortOptions, type CidText, ClusterError } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { pause } from '@cluster/runtime'
import type { Comparison } from './comparison.ts'
import type { TrackerDeps } from './deps.ts'
import type { IpfsWatch } from './ipfs-watch.ts'
import { isPin, mayBeRecursive } from './ledger.ts'
import { hasFailed, type Operation } from './operation.ts'
import type { Operations } from './operations.ts'

const POLL_MS = 20
/** Covers one retry of a handover. The allocated peers cannot confirm a pin while they release its blocks too. */
const HANDOVER_MS = 40_000

interface Deps extends Pick<TrackerDeps, 'self' | 'state' | 'ipfs' | 'ledger' | 'grace' | 'clock'> {
  readonly operations: Operations
  readonly comparison: Comparison
  readonly watch: IpfsWatch
}

/**
 * After a bulk removal, content stays pinned in IPFS for a grace period. This class unpins it when that period has
 * ended.
 */
export class ReleasedPins {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Queues unpins for all cluster pins in IPFS that are neither in the pinset nor in a grace period. */
  async unpinAll(options: AbortOptions): Promise<void> {
    await this.#deps.comparison.run('ledger', options)
  }

  /** Whether a CID has left the pinset, and has yet to be unpinned in IPFS. */
  async isPending(cid: CidText): Promise<boolean> {
    const { ipfs, ledger, state } = this.#deps
    return ipfs.mayUnpin() && isPin(await ledger.get(cid)) && (await state.get(cid)) === undefined
  }

  /** Yields the CIDs that the cluster has pinned in IPFS but that are not in the pinset. */
  async *unwanted(options: AbortOptions): AsyncGenerator<CidText> {
    const { ledger, state } = this.#deps
    for await (const chunk of ledger.list(isPin, options))
      for (const [cid] of chunk) if ((await state.get(cid)) === undefined) yield cid
  }

  /**
   * Queues the removal of what IPFS has kept of the CIDs. For those that are in the pinset, that is a replica that has
   * moved to other peers, or the blocks below a direct pin.
   */
  async unpin(cids: readonly CidText[]): Promise<{ queued: number; inPinset: readonly CidText[] }> {
    const { state, self, ipfs, ledger, operations } = this.#deps
    const inPinset: CidText[] = []
    let queued = 0
    for (const cid of ipfs.mayUnpin() ? cids : []) {
      const entry = await ledger.get(cid)
      if (!isPin(entry)) continue
      const pin = await state.get(cid)
      if (pin !== undefined && pinnedHere(pin, self) && !mayBeRecursive(entry, pin)) continue
      operations.want(cid, pin)
      queued++
      if (pin !== undefined) inPinset.push(cid)
    }
    operations.wake()
    return { queued, inPinset }
  }

  /**
   * Resolves when all CIDs that have left the pinset are unpinned in IPFS, except those still in a grace period, and
   * `unpin` has taken effect for `inPinset`. Throws IPFS_FAILED if an unpin fails or IPFS is down; the tracker then keeps
   * retrying in the background.
   */
  async whenUnpinned(inPinset: readonly CidText[], options: AbortOptions): Promise<void> {
    const { operations, watch, grace, clock } = this.#deps
    const handoverEnd = clock.monotonic() + HANDOVER_MS
    const whenDone = async (cid: CidText, isAwaited: (operation: Operation) => boolean) => {
      for (let next = operations.get(cid); next !== undefined && isAwaited(next); next = operations.get(cid)) {
        const { error } = next.state
        const isHandingOver = error?.code === 'COPIES_PENDING' && clock.monotonic() < handoverEnd
        if ((hasFailed(next.state) && !isHandingOver) || watch.outage !== undefined)
          throw new ClusterError('IPFS_FAILED', { why: `cannot unpin ${cid} yet: ${error?.text ?? 'IPFS is down'}` })
        await pause(clock, POLL_MS, options.signal)
      }
    }
    for await (const cid of this.unwanted(options))
      if (!grace.isInGracePeriod(cid)) await whenDone(cid, ({ target }) => target.kind === 'unpin')
    for (const cid of inPinset) await whenDone(cid, ({ findings }) => !findings.isMissing)
  }
}
