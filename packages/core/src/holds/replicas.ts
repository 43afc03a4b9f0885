import { type AbortOptions, type CidText, ClusterError, type Pin, PinType } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { pinnedHere } from '@cluster/peer-kit'
import {
  type IpfsPort,
  type IpfsRemoval,
  isPinned,
  isPinnedDirectly,
  isPinnedRecursively,
  isRootPinned,
} from '@cluster/peer-kit/ipfs'
import type {
  BlockStore,
  Outcome,
  PinNeeds,
  ReplicaChecker,
  Retention,
  TrackerDeps,
  UnpinOptions,
} from '@cluster/replica'
import { confirms, hadReplica, isDamaged } from '@cluster/replica'
import { unlessAborted } from '@cluster/runtime'
import type { Cover } from '../holdings/guard.ts'
import type { AutoGc } from './auto-gc.ts'

export interface ReplicaRetentionDeps extends Pick<TrackerDeps, 'self' | 'state' | 'ledger' | 'grace' | 'needs'> {
  readonly policy: Pick<ConsensusPolicy, 'sync' | 'catchUp' | 'confirmsBeforeDeleting'>
  readonly ipfs: Pick<IpfsPort, 'mayUnpin' | 'ownerOf' | 'pinLsCid'> & Pick<IpfsRemoval, 'unpin'>
  readonly store: Pick<BlockStore, 'hold'>
  readonly autoGc?: Pick<AutoGc, 'removedAt' | 'spare' | 'whenSaved'> | undefined
  /** Counts the other peers that hold a pin, or its root block, and how many must before this peer drops its replica. */
  readonly handover: (pin: Pin, options: { isRootOnly: boolean } & AbortOptions) => Promise<Cover>
}

/** Why an IPFS pin stays. */
export type Reason =
  /** The pinset allocates the CID to this peer. */
  | 'allocated'
  /** `unpin_disable` is set. */
  | 'unpin-disabled'
  /** A pin of the CID was removed, and that can still be undone. */
  | 'grace-period'
  /** The ledger has no entry, so the cluster has not created the pin. */
  | 'unrecorded'
  /** A user has pinned the CID in IPFS since, or IPFS has no pin of it at all. */
  | 'not-owned'
  /** The CID is allocated to other peers, and too few of them have confirmed their replicas. */
  | { readonly handover: Cover }

/** Removes this peer's replicas from IPFS once nothing retains them (docs/internals/content.md#which-pins-the-cluster-removes). */
export class ReplicaRetention implements Retention {
  readonly #deps: ReplicaRetentionDeps

  constructor(deps: ReplicaRetentionDeps) {
    this.#deps = deps
  }

  /** Returns undefined if the IPFS pin may be removed. `pin` is the CID's entry in a synced pinset. */
  async whyRetained(cid: CidText, pin: Pin | undefined, signal: AbortSignal): Promise<Reason | undefined> {
    const { ledger, ipfs, grace } = this.#deps
    const needed = this.#whyNeeded(cid, pin)
    if (needed !== undefined) return needed
    const entry = await ledger.get(cid)
    if (entry === undefined) return 'unrecorded'
    const isOwned = await ledger.ownsPin(ipfs, cid, { signal })
    const mayBeLost = pin !== undefined && (isOwned ? entry.wasPinned : hadReplica(entry))
    const lost = mayBeLost ? await this.#whyLostIsKept(pin, signal) : undefined
    if (lost !== undefined) return lost
    if (!isOwned) return 'not-owned'
    // The shards hold the content of a meta pin.
    const handover = pin === undefined || pin.type === PinType.meta ? undefined : await this.#handover(pin, signal)
    if (handover !== undefined && handover.held < handover.needed) return { handover }
    // Checked after the handover, since this replica counts as one of the pin until that is complete.
    return grace.isInGracePeriod(cid) ? 'grace-period' : undefined
  }

  /** The part of `whyRetained` that asks nobody. */
  #whyNeeded(cid: CidText, pin: Pin | undefined): Reason | undefined {
    const { self, ipfs, grace } = this.#deps
    if (pin !== undefined && pinnedHere(pin, self)) return 'allocated'
    if (!ipfs.mayUnpin()) return 'unpin-disabled'
    return pin === undefined && grace.isInGracePeriod(cid) ? 'grace-period' : undefined
  }

  /** If IPFS has lost the pin of a replica, only the ledger entry protects what is left, until another peer has a replica. */
  async #whyLostIsKept(pin: Pin, signal: AbortSignal): Promise<Reason | undefined> {
    const { ledger, ipfs, policy, handover } = this.#deps
    if (!policy.confirmsBeforeDeleting || pin.type === PinType.meta) return undefined
    if (await isRootPinned(ipfs, pin.cid, { signal })) return undefined
    // From now on, the entry must not count as a confirmed replica.
    await ledger.requested(pin.cid)
    const cover = await handover(pin, { signal, isRootOnly: false })
    return cover.held === 0 ? { handover: cover } : undefined
  }

  /** Asks the other peers for what this one has: the pin, or only its root. Undefined if it has nothing to hand over. */
  async #handover(pin: Pin, signal: AbortSignal): Promise<Cover | undefined> {
    const { ledger, ipfs, needs, policy, handover } = this.#deps
    if (!policy.confirmsBeforeDeleting) return undefined
    const entry = await ledger.get(pin.cid)
    if (confirms(entry, pin) || isDamaged(entry)) return handover(pin, { signal, isRootOnly: false })
    // The outcome of the last pin request was not recorded, or the pin has become recursive since.
    if (await isPinned(ipfs, pin, { signal })) {
      await ledger.pinned(pin)
      return handover(pin, { signal, isRootOnly: false })
    }
    const owed = needs.rootHandover(pin)
    if ((owed === 'nothing' && !entry?.isDirect) || !(await isRootPinned(ipfs, pin.cid, { signal }))) return undefined
    return handover(pin, { signal, isRootOnly: owed !== 'pin' })
  }

  isNeeded(cid: CidText, pin: Pin | undefined): boolean {
    return this.#whyNeeded(cid, pin) !== undefined
  }

  keepsWhole(cid: CidText): boolean {
    const { grace } = this.#deps
    return grace.isInGracePeriod(cid) && grace.formerPin(cid)?.maxDepth !== 0
  }

  async unpin(cid: CidText, { signal, mayReappear, onUnpin }: UnpinOptions): Promise<Outcome> {
    const { ledger, ipfs, grace, store } = this.#deps
    const pin = await this.#syncedPin(cid, signal)
    const reason = await this.whyRetained(cid, pin, signal)
    if (reason === 'allocated') return { type: 'outdated', pin }
    if (typeof reason === 'object')
      throw new ClusterError('COPIES_PENDING', { cid, held: reason.handover.held, needed: reason.handover.needed })
    // If IPFS has lost the pin, its blocks may still be there.
    if (reason === undefined || reason === 'not-owned') await this.#spare(cid, pin === undefined, signal)
    if (reason === undefined) {
      await ledger.unpinning(cid)
      // The reasons that can have arisen during that write. A change of the pinset aborts the signal.
      signal.throwIfAborted()
      if (grace.isInGracePeriod(cid)) return { type: 'done' }
      onUnpin()
      await ipfs.unpin(cid, { signal, onHold: store.hold })
    }
    if ((reason === undefined || reason === 'not-owned') && !mayReappear) await ledger.forget(cid)
    return { type: 'done' }
  }

  /**
   * IPFS rejects a direct pin while a recursive one exists. That happens if a CID is unpinned and then pinned directly
   * before the tracker has carried out the unpin.
   */
  async dropRecursive(cid: CidText, signal: AbortSignal): Promise<boolean> {
    const { ledger, ipfs, policy, store } = this.#deps
    if (!(await isPinnedRecursively(ipfs, cid, { signal }))) return true
    if (!(await ledger.ownsPin(ipfs, cid, { signal }))) throw new ClusterError('PINNED_BY_USER', { cid })
    await this.#spare(cid, false, signal)
    // A write that makes the pin recursive again aborts this attempt.
    if (!policy.sync.isSynced) await policy.catchUp({ signal }).then(() => signal.throwIfAborted())
    if (this.keepsWhole(cid)) return false
    await ipfs.unpin(cid, { signal, onHold: store.hold, keepsBlock: true })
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
