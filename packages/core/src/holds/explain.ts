import {
  type AbortOptions,
  type CidText,
  type HoldExplanation,
  type PeerId,
  type Pin,
  PinType,
} from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { hasRoot, type IpfsPort, isRootPinned } from '@cluster/peer-kit/ipfs'
import type { Hold, HoldReason } from '@cluster/replica'
import type { HoldRegistry } from './registry.ts'

export interface ExplainHoldsDeps {
  readonly self: PeerId
  readonly holds: Pick<HoldRegistry, 'of' | 'peek'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'pinLsCid'>
}

type Explained = Pick<Hold, 'until' | 'operations'> & { readonly reason: keyof typeof TEXTS }
type Text = readonly [cause: string, fix: string]

/** Every fix frees only this CID, or says what else it deletes. */
const GC = "`ipfs-cluster-ctl ipfs gc`, which deletes all peers' unpinned content"
const UNCONFIRMED: Text = [
  'no peer has confirmed a replica, so this may be the only copy',
  'wait until a peer has pinned it',
]
const UPLOAD: Text = ['an upload has stored it, and no pin has taken over here', `wait a minute, and then run ${GC}`]
const ALLOCATED: Text = ['it is allocated to this peer', 'unpin it']
const USERS_PIN = `run \`ipfs pin rm CID\` on this peer's IPFS node, and then ${GC}`
const UNWANTED_ORPHAN = `if it is unwanted, pin it and unpin it, and then run ${GC}`

const TEXTS: Readonly<Record<HoldReason | 'unpin-pending' | 'collection-pending', Text>> = {
  allocated: ALLOCATED,
  'whole-shard': ALLOCATED,
  'unpin-disabled': ['unpin_disable is set, so it stays pinned', `unset that, restart the peer, and run ${GC}`],
  undo: ['it stays pinned so that its removal can be undone', `wait for the grace period to end, and then run ${GC}`],
  handover: ['too few of the allocated peers have confirmed their replicas', 'wait for them'],
  orphan: ['it is an orphan: its pin may have been lost from the pinset', UNWANTED_ORPHAN],
  'foreign-pin': ['IPFS has a pin of it that the cluster has no record of', USERS_PIN],
  'taken-over': ['a user has pinned it in IPFS', USERS_PIN],
  unconfirmed: UNCONFIRMED,
  'new-pin': UNCONFIRMED,
  'partial-download': UNCONFIRMED,
  'lost-pin': ['it is kept for undo or as an orphan, although IPFS has lost its pin', UNWANTED_ORPHAN],
  upload: UPLOAD,
  'interrupted-upload': UPLOAD,
  download: ['a client is reading or copying it', `wait for that to end, and then run ${GC}`],
  'grace-period': ['automatic collections spare it during its grace period', `wait, or run ${GC}`],
  'unknown-age': [
    'automatic collections wait, since this peer does not know when its blocks were removed',
    `wait, or run ${GC}`,
  ],
  'unpin-pending': ['nothing holds it, but this peer has yet to unpin it', `wait for that, and then run ${GC}`],
  'collection-pending': [
    'no pin here has it as its root. It stays until the next garbage collection, or for as long as it is part of another pin',
    `remove the pins that contain it, if any, and run ${GC}`,
  ],
}

function explanationOf({ reason, until, operations = [] }: Explained): HoldExplanation {
  const [cause, fix] = TEXTS[reason]
  if (operations.length === 0) return { reason, until, cause, fix }
  const purges = operations.map((id) => `\`ipfs-cluster-ctl history --purge --operation ${id}\``).join(' and ')
  return { reason, until, cause, fix: `wait, or give up all that was removed with it: run ${purges}, and then ${GC}` }
}

/**
 * Says why this peer still stores a CID that is not allocated to it. Empty if it lacks the root block, and undefined if
 * the CID is allocated to it, or is the root of sharded content in the pinset.
 */
export async function explainHolds(
  { self, holds, ipfs }: ExplainHoldsDeps,
  cid: CidText,
  pin: Pin | undefined,
  options: AbortOptions,
): Promise<readonly HoldExplanation[] | undefined> {
  if (pin !== undefined && (pin.type === PinType.meta || pinnedHere(pin, self))) return undefined
  const ofShards = holds.peek(cid, pin, ({ isSharded }) => isSharded === true)
  if (ofShards !== undefined) return [explanationOf(ofShards)]
  const isPinned = await isRootPinned(ipfs, cid, options)
  if (!isPinned && !(await hasRoot(ipfs, cid, options))) return []
  const found = await holds.of(cid, pin, { ...options, isPinned })
  return (found.length > 0 ? found : [{ reason: isPinned ? 'unpin-pending' : 'collection-pending' } as const]).map(
    explanationOf,
  )
}
