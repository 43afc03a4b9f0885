import { type CidText, type Pin, PinType } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { isPinned, isRootPinned } from '@cluster/peer-kit/ipfs'
import { confirms, hadReplica, isDamaged, type TrackerDeps } from '@cluster/replica'
import type { Cover } from '../../holdings/guard.ts'
import type { PinHoldsDeps } from '../pin-holds.ts'

export type FormerPinDeps = PinHoldsDeps & Pick<TrackerDeps, 'grace'>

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

export class FormerRetention {
  readonly #deps: FormerPinDeps

  constructor(deps: FormerPinDeps) {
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
}
