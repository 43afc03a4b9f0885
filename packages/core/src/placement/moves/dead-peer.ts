/** Giving up a peer that is down, and so cannot hand over its pins. */

import { type AbortOptions, ClusterError, type PeerId, type PeerRemoval, type Stall } from '@cluster/interface'
import { NEVER_EXPIRES } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'
import { assessDeparture } from '../reconciler/departure.ts'
import { assertNoLastReplica, readAnyRemaining } from '../reconciler/departure-check.ts'
import { assertNoOnlyCopy } from '../reconciler/only-copy.ts'
import { PendingCopies } from '../reconciler/pending-copies.ts'
import { shortageOf } from './departure-count.ts'
import { watchJob } from './job.ts'

export const NOTHING_MOVED = { moved: 0, pending: 0, short: 0, why: '' }

const UNREADABLE: Stall = {
  cause: 'other peers list replicas of its pins that they cannot read',
  fix: 'Start the peer again if you can, so that they are repaired from it. `ipfs-cluster-ctl peers check` names the pins.',
}

/**
 * Has one other replica of each of the peer's pins read, since the operator may discard its disk afterwards. `recheck`
 * is called after each round, and ends the reading early if it returns true. `mayBeLast` says that the peer may have
 * turned out to hold a last replica.
 */
export async function* readOtherReplicas(
  deps: PlacementDeps,
  peer: PeerId,
  recheck: (mayBeLast: boolean) => Promise<boolean>,
  options: AbortOptions & { readonly offlinePeer?: PeerId },
): AsyncIterable<readonly PeerRemoval[]> {
  for await (const { progressOf } of watchJob(deps, { ...options, name: `the removal of ${peer}` })) {
    using survey = await deps.holdings.survey(options)
    const { left, failed } = await readAnyRemaining(deps, survey, peer, options)
    const reading = left + failed
    if ((await recheck(failed > 0 || left === 0)) || reading === 0) return
    const suspect = failed > 0 ? UNREADABLE : undefined
    const progress = progressOf({ completed: 0, left: reading, reading, copies: new PendingCopies(deps), suspect })
    yield [{ ...NOTHING_MOVED, isRemoved: false, pending: reading, reading, ...progress }]
  }
}

interface RetireOptions extends AbortOptions {
  readonly isForced?: boolean
  readonly allowsOneCopy?: boolean
}

/**
 * Without a membership: tells all peers that an absent trusted peer is gone for good. They stop dialing it and waiting
 * for it, and move its pins. Throws NO_MEMBERSHIP if it is online, LAST_REPLICA, ONLY_COPY, NOT_SYNCED.
 */
export async function* retire(
  deps: PlacementDeps,
  peer: PeerId,
  { isForced = false, allowsOneCopy = false, ...options }: RetireOptions,
): AsyncIterable<readonly PeerRemoval[]> {
  const { policy, adminStates, peerSet } = deps
  const assertOffline = () => {
    if (peerSet.storagePeers().includes(peer) || deps.isConnected(peer)) throw new ClusterError('NO_MEMBERSHIP', {})
  }
  const assess = async () => {
    using survey = await deps.holdings.survey({ ...options, offlinePeer: peer })
    const departure = await assessDeparture(deps, survey, peer, { ...options, readsAll: true })
    if (!isForced) await assertNoLastReplica(deps, peer, departure, options)
    if (!isForced && !allowsOneCopy) assertNoOnlyCopy(peer, departure)
    return departure
  }
  assertOffline()
  if (!policy.sync.offlinePeers?.().includes(peer)) {
    yield [{ ...NOTHING_MOVED, isRemoved: true, wasMember: false }]
    return
  }
  if (!isForced) await policy.catchUp(options)
  let departure = await assess()
  const recheck = async (mayBeLast: boolean) => {
    assertOffline()
    if (mayBeLast) departure = await assess()
    return false
  }
  if (!isForced) yield* readOtherReplicas(deps, peer, recheck, { ...options, offlinePeer: peer })
  await adminStates.set('evict', peer, NEVER_EXPIRES, { isRetired: true })
  const moving = Math.max(0, departure.allocated - departure.short.count)
  const warning = isForced && { lastReplicas: departure.lastReplicas }
  yield [{ isRemoved: true, moved: moving, pending: moving, ...shortageOf(departure), ...warning }]
}
