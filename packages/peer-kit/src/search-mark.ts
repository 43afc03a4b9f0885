/**
 * The mark that tells a pin by CID from an upload (docs/reference/ipfs-network.md#which-pins-are-searched-for). It
 * permits searches instead of forbidding them, so whatever loses it, or has never set it, reveals nothing.
 */

import { queryRequests, Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  type ConsensusSession,
  holdsOnlyObjects,
  type PeerId,
  type Pin,
  PinKey,
  PinType,
  pinMarks,
  type ResolveNameOptions,
  type StateReader,
} from '@cluster/interface'
import { catchUpBriefly } from './catch-up.ts'
import type { ConsensusPolicy } from './consensus-policy.ts'
import type { IpfsPort } from './ipfs/port.ts'
import { isRequested } from './own-pins.ts'

export interface MarkDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly ipfs: Pick<IpfsPort, 'needsSearchMarks'>
}

/** Where the CID of a pin comes from, unless a user has named it. */
export interface Provenance {
  readonly isUpload?: boolean
}

/** The cluster sets `auto`, and a user `always`. Both allow a search. */
export const hasOwnMark = (pin: Pick<Pin, 'metadata'>): boolean =>
  ['auto', 'always'].includes(pinMarks(pin).search ?? '')

/** Whether an effective pin, or a request behind it, has the mark. */
export async function isMarked({ consensus }: Pick<MarkDeps, 'consensus'>, pin: Pin): Promise<boolean> {
  const rows = consensus.accountLog?.rows
  if (hasOwnMark(pin)) return true
  if (rows === undefined || !isRequested(pin) || holdsOnlyObjects(pin)) return false
  const accounts = new Set(new Tables(rows).needs(pin.cid).map(([account]) => account))
  const { requests } = await queryRequests(rows, [...accounts].sort(), { cids: [pin.cid] })
  return requests.some(hasOwnMark)
}

/**
 * Returns the metadata to store for a pin or a request. `stored` is the effective pin of its CID. `asked` is what the
 * client has sent, whereas the metadata of `pin` may be copied from another pin.
 */
export async function markedMetadata(
  deps: MarkDeps,
  pin: Pin,
  { stored, asked }: { readonly stored: Pin | undefined; readonly asked: Pin['metadata'] },
  { isUpload }: Provenance,
): Promise<Pin['metadata']> {
  const { [PinKey.search]: _, ...others } = pin.metadata
  if (pinMarks(pin).search === 'never') return others
  const plain = hasOwnMark(pin) ? others : pin.metadata
  if (isUpload || pin.type !== PinType.data) return plain
  if (pinMarks({ metadata: asked }).search === 'always') return { ...plain, [PinKey.search]: 'always' }
  // A pin without the mark may be an upload, so pinning its CID again must not add one.
  const getsMark = stored === undefined ? deps.ipfs.needsSearchMarks() : await isMarked(deps, stored)
  return getsMark ? { [PinKey.search]: 'auto', ...plain } : plain
}

interface CatchUpDeps extends Omit<MarkDeps, 'consensus'> {
  readonly self: PeerId
  readonly consensus: Pick<ConsensusSession, 'status'>
  readonly policy: Pick<ConsensusPolicy, 'catchUp'>
  readonly clock: Clock
}

/** Call this before a user's pin. A follower would take an upload that it has yet to apply for a new CID, and mark it. */
export async function catchUpIfNew(deps: CatchUpDeps, cid: CidText, options: AbortOptions): Promise<void> {
  if (!deps.ipfs.needsSearchMarks()) return
  const { leader = deps.self } = deps.consensus.status()
  if (leader === deps.self || (await deps.state.get(cid)) !== undefined) return
  await catchUpBriefly(deps, options)
}

/** The options that let IPFS search for the directories of a path. Its root is a pin like any other, if it is pinned. */
export const pathSearch = (deps: Pick<MarkDeps, 'state' | 'consensus'>): ResolveNameOptions => ({
  async maySearch(root) {
    const pin = await deps.state.get(root)
    return pin === undefined || isMarked(deps, pin)
  },
})
