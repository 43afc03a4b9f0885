import { targetOf } from '@cluster/accounts'
import { type CidText, type PeerId, type Pin, PinType, type StateReader } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { parseCid } from '@cluster/runtime/forms'
import * as raw from 'multiformats/codecs/raw'
import { confirms, type Ledger } from '../../tracker/ledger.ts'

/** A root of a finished upload, whose pin has yet to take over from the lease. */
export interface Root {
  /** The CIDs under which it may be pinned: its own, and that of an account's wrapper. */
  readonly cids: readonly CidText[]
  /**
   * `expected`: the sender will commit the pin, so one that exists now is another's, and may be removed before.
   * `reported`: the sender has committed it. `seen`: it has reached the local pinset.
   */
  commit: 'expected' | 'reported' | 'seen'
  /** Whether its pin had been removed again when it was last looked up. IPFS may then never have pinned it. */
  isRemoved?: boolean
}

export interface RootDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get'>
  readonly ledger: Pick<Ledger, 'get'>
  readonly operations: { has(cid: CidText): boolean }
}

export const rootOf = (cid: CidText, commit: Root['commit']): Root => ({
  cids: [cid, targetOf({ cid, mode: 'recursive', isWrapped: true }).cid],
  commit,
})

/** Whether a pin can be that of an upload. A user's direct pin of the same root would not protect the other blocks. */
export const coversUpload = ({ cid, maxDepth, type }: Pin): boolean =>
  maxDepth !== 0 || type === PinType.clusterDag || parseCid(cid).code === raw.code

export const isBeingPinned = ({ operations }: RootDeps, { cids }: Root): boolean =>
  cids.some((cid) => operations.has(cid))

/**
 * Whether a root needs its lease no more: IPFS has pinned it, or it has been unpinned since its commit. A pin that is
 * allocated only to other peers does not count, since they may still be fetching it from here.
 */
export async function isSettled(deps: RootDeps, root: Root): Promise<boolean> {
  if (root.commit === 'expected') return false
  const wasSeen = root.commit === 'seen'
  const pins = (await Promise.all(root.cids.map((cid) => deps.state.get(cid)))).filter((pin) => pin !== undefined)
  let isOver = wasSeen && pins.length === 0
  root.isRemoved = isOver
  for (const pin of pins.filter(coversUpload)) {
    root.commit = 'seen'
    isOver ||= pinnedHere(pin, deps.self) && confirms(await deps.ledger.get(pin.cid), pin)
  }
  return isOver && !isBeingPinned(deps, root)
}
