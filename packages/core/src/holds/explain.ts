import type { AbortOptions, CidText, HoldExplanation, PeerId, Pin } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { hasRoot, type IpfsPort, isRootPinned } from '@cluster/peer-kit/ipfs'
import type { HoldReason } from '@cluster/replica'
import type { HoldRegistry } from './registry.ts'

export interface ExplainHoldsDeps {
  readonly self: PeerId
  readonly holds: Pick<HoldRegistry, 'of'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'pinLsCid'>
}

type Text = readonly [cause: string, fix: string]

const GC = '`ipfs-cluster-ctl ipfs gc`'
const WAIT_FOR_REPLICA =
  'wait until a peer has pinned it, or unpin it. `ipfs-cluster-ctl ipfs gc --force` deletes it now'
const UNCONFIRMED: Text = ['no peer has confirmed a replica, so this may be the only copy', WAIT_FOR_REPLICA]
const UPLOAD: Text = ['an upload has stored it, and no pin has taken over here', `wait a minute, and then run ${GC}`]
const ALLOCATED: Text = ['it is allocated to this peer', 'unpin it']
const USERS_PIN = `run \`ipfs pin rm CID\` on this peer's IPFS node, and then ${GC}`

const TEXTS: Readonly<Record<HoldReason | 'unpin-pending' | 'collection-pending', Text>> = {
  allocated: ALLOCATED,
  'whole-shard': ALLOCATED,
  'unpin-disabled': ['unpin_disable is set, so it stays pinned', `unset that, restart the peer, and run ${GC}`],
  undo: [
    'it stays pinned so that its removal can be undone',
    `run \`ipfs-cluster-ctl history --purge\`, and then ${GC}`,
  ],
  handover: ['too few of the allocated peers have confirmed their replicas', 'wait for them, or unpin it'],
  orphan: [
    'it is an orphan: its pin may have been lost from the pinset',
    `if it is unwanted, pin it and unpin it, and then run ${GC}`,
  ],
  'foreign-pin': ['IPFS has a pin of it that the cluster has no record of', USERS_PIN],
  'taken-over': ['a user has pinned it in IPFS', USERS_PIN],
  unconfirmed: UNCONFIRMED,
  'new-pin': UNCONFIRMED,
  'partial-download': UNCONFIRMED,
  'lost-pin': [
    'it is kept for undo or as an orphan, although IPFS has lost its pin',
    'run `ipfs-cluster-ctl ipfs gc --force`',
  ],
  upload: UPLOAD,
  'interrupted-upload': UPLOAD,
  'grace-period': ['automatic collections spare it during its grace period', `run ${GC}`],
  'unknown-age': [
    'automatic collections wait, since this peer does not know when its blocks were removed',
    `run ${GC}`,
  ],
  'unpin-pending': ['nothing holds it, but this peer has yet to unpin it', `wait for that, and then run ${GC}`],
  'collection-pending': [
    'nothing holds it, but its blocks stay until the next garbage collection',
    `run ${GC}. It keeps the blocks that other pins share`,
  ],
}

/**
 * Says why this peer still stores a CID that is not allocated to it. Empty if it lacks the root block, and undefined if
 * the CID is allocated to it.
 */
export async function explainHolds(
  { self, holds, ipfs }: ExplainHoldsDeps,
  cid: CidText,
  pin: Pin | undefined,
  options: AbortOptions,
): Promise<readonly HoldExplanation[] | undefined> {
  if (pin !== undefined && pinnedHere(pin, self)) return undefined
  const isPinned = await isRootPinned(ipfs, cid, options)
  if (!isPinned && !(await hasRoot(ipfs, cid, options))) return []
  const found = await holds.of(cid, pin, { ...options, isPinned })
  const pending = { reason: isPinned ? 'unpin-pending' : 'collection-pending', until: undefined } as const
  return (found.length > 0 ? found : [pending]).map(({ reason, until }) => {
    const [cause, fix] = TEXTS[reason]
    return { reason, until, cause, fix }
  })
}
