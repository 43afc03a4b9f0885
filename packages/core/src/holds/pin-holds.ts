import { type AbortOptions, type CidText, type PeerId, type Pin, PinType } from '@cluster/interface'
import { type ConsensusPolicy, pinnedHere } from '@cluster/peer-kit'
import { type IpfsPort, isPinned, isRootPinned } from '@cluster/peer-kit/ipfs'
import type { Hold, HoldSource, Ledger, LookUpOptions, PinNeeds } from '@cluster/replica'
import { confirms, hadReplica, isDamaged } from '@cluster/replica'

type Cover = NonNullable<Hold['cover']>

export interface PinHoldsDeps {
  readonly self: PeerId
  readonly ledger: Ledger
  readonly needs: PinNeeds
  readonly grace: { holdOf(cid: CidText): Hold | undefined }
  readonly orphans?: { has(cid: CidText): boolean } | undefined
  readonly operations: { has(cid: CidText): boolean }
  readonly policy: Pick<ConsensusPolicy, 'confirmsBeforeDeleting'>
  readonly ipfs: Pick<IpfsPort, 'mayUnpin' | 'ownerOf' | 'pinLsCid'>
  /** Counts the other peers that hold a pin, or its root block, and how many must before this peer drops its replica. */
  readonly handover: (pin: Pin, options: { isRootOnly: boolean } & AbortOptions) => Promise<Cover>
}

/** The sources of the holds that keep an IPFS pin (docs/internals/content.md#which-pins-the-cluster-removes). */
export function pinHolds(deps: PinHoldsDeps): readonly HoldSource[] {
  const { self, ipfs, grace } = deps
  return [
    {
      reasons: ['allocated'],
      peek: (root, pin) =>
        pin && pinnedHere(pin, self) ? { root, depth: pin.maxDepth, reason: 'allocated' } : undefined,
    },
    {
      reasons: ['unpin-disabled'],
      peek: (root) => (ipfs.mayUnpin() ? undefined : { root, depth: -1, reason: 'unpin-disabled' }),
    },
    { reasons: ['undo'], peek: (root) => grace.holdOf(root) },
    { reasons: ['orphan', 'foreign-pin', 'taken-over', 'handover'], lookUp: (...args) => ledgerHold(deps, ...args) },
  ]
}

async function ledgerHold(
  deps: PinHoldsDeps,
  root: CidText,
  pin: Pin | undefined,
  { isDryRun, ...options }: LookUpOptions,
): Promise<Hold | undefined> {
  const { ledger, ipfs, orphans, operations, policy } = deps
  const entry = await ledger.get(root)
  if (entry === undefined) return { root, depth: -1, reason: orphans?.has(root) ? 'orphan' : 'foreign-pin' }
  const isOwned = await ledger.ownsPin(ipfs, root, options)
  const takenOver: Hold | undefined = isOwned ? undefined : { root, depth: -1, reason: 'taken-over' }
  // The shards hold the content of a meta pin.
  if (pin === undefined || pin.type === PinType.meta || !policy.confirmsBeforeDeleting) return takenOver
  const handover: Hold = { root, depth: pin.maxDepth, reason: 'handover' }
  // The tracker retries the unpin for as long as the handover is incomplete.
  if (isDryRun) return takenOver ?? (operations.has(root) ? handover : undefined)
  // If IPFS has lost the pin of a replica, only the ledger entry protects what is left, until another peer has a replica.
  if ((isOwned ? entry.wasPinned : hadReplica(entry)) && !(await isRootPinned(ipfs, root, options))) {
    // From now on, the entry must not count as a confirmed replica.
    await ledger.requested(root)
    const cover = await deps.handover(pin, { ...options, isRootOnly: false })
    if (cover.held === 0) return { ...handover, cover }
  }
  if (!isOwned) return takenOver
  const cover = await coverOf(deps, pin, options)
  return cover !== undefined && cover.held < cover.needed ? { ...handover, cover } : undefined
}

/** Asks the other peers for what this one has: the pin, or only its root. Undefined if it has nothing to hand over. */
async function coverOf(
  { ledger, ipfs, needs, handover }: PinHoldsDeps,
  pin: Pin,
  options: AbortOptions,
): Promise<Cover | undefined> {
  const entry = await ledger.get(pin.cid)
  if (confirms(entry, pin) || isDamaged(entry)) return handover(pin, { ...options, isRootOnly: false })
  // The outcome of the last pin request was not recorded, or the pin has become recursive since.
  if (await isPinned(ipfs, pin, options)) {
    await ledger.pinned(pin)
    return handover(pin, { ...options, isRootOnly: false })
  }
  const owed = needs.rootHandover(pin)
  if ((owed === 'nothing' && !entry?.isDirect) || !(await isRootPinned(ipfs, pin.cid, options))) return undefined
  return handover(pin, { ...options, isRootOnly: owed !== 'pin' })
}
