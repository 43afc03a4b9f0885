import { type AbortOptions, type CidText, ClusterError, type Pin, type StateReader } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { type IpfsPort, type IpfsRemoval, isPinnedDirectly, isPinnedRecursively } from '@cluster/peer-kit/ipfs'
import type {
  BlockStore,
  Hold,
  Ledger,
  Outcome,
  PinNeeds,
  ReplicaChecker,
  Retention,
  UnpinOptions,
} from '@cluster/replica'
import { unlessAborted } from '@cluster/runtime'
import type { AutoGc } from './auto-gc.ts'
import type { HoldRegistry } from './registry.ts'

export interface ReplicaRetentionDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly ledger: Ledger
  readonly holds: Pick<HoldRegistry, 'peek' | 'lookUp'>
  readonly policy: Pick<ConsensusPolicy, 'sync' | 'catchUp'>
  readonly ipfs: Pick<IpfsPort, 'pinLsCid'> & Pick<IpfsRemoval, 'unpin'>
  readonly store: Pick<BlockStore, 'leaseNodes'>
  readonly autoGc?: Pick<AutoGc, 'removedAt' | 'spare' | 'whenSaved'> | undefined
}

/** Removes the IPFS pin of a replica once nothing holds it. */
export class ReplicaRetention implements Retention {
  readonly #deps: ReplicaRetentionDeps

  constructor(deps: ReplicaRetentionDeps) {
    this.#deps = deps
  }

  isNeeded(cid: CidText, pin: Pin | undefined): boolean {
    return this.#certainHold(cid, pin) !== undefined
  }

  keepsWhole(cid: CidText): boolean {
    return this.#deps.holds.peek(cid, undefined, ({ reason, depth }) => reason === 'undo' && depth !== 0) !== undefined
  }

  async unpin(cid: CidText, { signal, mayReappear, onUnpin }: UnpinOptions): Promise<Outcome> {
    const { holds, ledger, ipfs, store } = this.#deps
    const pin = await this.#syncedPin(cid, signal)
    const hold = await this.plan(cid, pin, signal)
    if (hold?.reason === 'allocated') return { type: 'outdated', pin }
    if (hold?.cover !== undefined)
      throw new ClusterError('COPIES_PENDING', { cid, held: hold.cover.held, needed: hold.cover.needed })
    // The cluster gives up a pin that a user has taken over, or that IPFS has lost. Its blocks may still be there.
    if (hold !== undefined && hold.reason !== 'taken-over') return { type: 'done' }
    await this.#spare(cid, pin === undefined, signal)
    if (hold === undefined) {
      await ledger.unpinning(cid)
      // The holds that can have arisen during that write. A change of the pinset aborts the signal.
      signal.throwIfAborted()
      if (holds.peek(cid, pin) !== undefined) return { type: 'done' }
      onUnpin()
      await ipfs.unpin(cid, { signal, onHold: store.leaseNodes })
    }
    if (!mayReappear) await ledger.forget(cid)
    return { type: 'done' }
  }

  /** Returns the hold that keeps the IPFS pin, if any. `pin` is the CID's entry in a synced pinset. */
  async plan(cid: CidText, pin: Pin | undefined, signal: AbortSignal): Promise<Hold | undefined> {
    const { holds } = this.#deps
    return this.#certainHold(cid, pin) ?? (await holds.lookUp(cid, pin, { signal })) ?? holds.peek(cid, pin)
  }

  /** A replica that has moved is handed over even if it then stays for undo, since it counts as one of the pin until then. */
  #certainHold(cid: CidText, pin: Pin | undefined): Hold | undefined {
    return this.#deps.holds.peek(cid, pin, ({ reason }) => pin === undefined || reason !== 'undo')
  }

  /**
   * IPFS rejects a direct pin while a recursive one exists. That happens if a CID is unpinned and then pinned directly
   * before the tracker has carried out the unpin.
   */
  async dropRecursive(cid: CidText, signal: AbortSignal): Promise<boolean> {
    const { holds, ipfs, policy, store } = this.#deps
    if (!(await isPinnedRecursively(ipfs, cid, { signal }))) return true
    if ((await holds.lookUp(cid, undefined, { signal })) !== undefined)
      throw new ClusterError('PINNED_BY_USER', { cid })
    await this.#spare(cid, false, signal)
    // A write that makes the pin recursive again aborts this attempt.
    if (!policy.sync.isSynced) await policy.catchUp({ signal }).then(() => signal.throwIfAborted())
    if (this.keepsWhole(cid)) return false
    await ipfs.unpin(cid, { signal, onHold: store.leaseNodes, keepsBlock: true })
    return true
  }

  /** A removal has started the grace period already, unless this peer has skipped it, and knows only an earlier one. */
  async #spare(cid: CidText, isRemoved: boolean, signal: AbortSignal): Promise<void> {
    const { autoGc, ledger } = this.#deps
    if (autoGc === undefined) return
    const removedAt = isRemoved ? autoGc.removedAt(cid) : undefined
    if (!removedAt || ledger.isRequestedAfter(cid, removedAt)) autoGc.spare(cid)
    await autoGc.whenSaved(cid)
    signal.throwIfAborted()
  }

  /**
   * Reads a pin at a moment when the pinset is synced. At other times, a write that is still being fetched may restore
   * the pin. Only unpins wait here, and they have their own workers.
   */
  async #syncedPin(cid: CidText, signal: AbortSignal): Promise<Pin | undefined> {
    const { state } = this.#deps
    const { sync } = this.#deps.policy
    for (;;) {
      // The provider stops before the tracker does, which is no failure of this attempt.
      await sync.whenSynced({ signal }).catch(() => unlessAborted(new Promise<never>(() => {}), signal))
      const wasSynced = sync.isSynced
      const pin = await state.get(cid)
      if (wasSynced && sync.isSynced) return pin
    }
  }
}

/** Whether a departing peer has anything to hand over: all blocks, or the root of a direct pin that became recursive. */
export async function hasContentToHandOver(
  {
    ipfs,
    checker,
    needs,
  }: {
    readonly ipfs: Pick<IpfsPort, 'pinLsCid'>
    readonly checker: Pick<ReplicaChecker, 'hasAllBlocks'>
    readonly needs: PinNeeds
  },
  pin: Pin,
  options: AbortOptions,
): Promise<boolean> {
  if (await checker.hasAllBlocks(pin, options)) return true
  // The caller has had a root that is needed on its own confirmed.
  if (pin.maxDepth >= 0 || needs.rootHandover(pin) === 'nothing' || needs.needsRoot(pin)) return false
  return isPinnedDirectly(ipfs, pin.cid, options)
}
