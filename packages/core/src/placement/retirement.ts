import { type AbortOptions, ClusterError, type PeerId, type PeerRemoval } from '@cluster/interface'
import { NEVER_EXPIRES } from '../membership/peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { assessDeparture, type Departure } from './reconciler/departure.ts'
import { assertNoLastReplica, readAnyRemaining } from './reconciler/departure-check.ts'
import { polls } from './watch.ts'

const DONE = { isRemoved: true, moved: 0, pending: 0, short: 0, why: '' }

/**
 * Without a membership: tells all peers that an absent trusted peer is gone for good. They stop dialing it and waiting
 * for it, and move its pins. Throws NO_MEMBERSHIP if it is online, LAST_REPLICA, NOT_SYNCED.
 */
export async function* retire(
  deps: PlacementDeps,
  peer: PeerId,
  { isForced = false, ...options }: { readonly isForced?: boolean } & AbortOptions,
): AsyncIterable<readonly PeerRemoval[]> {
  const { policy, adminStates } = deps
  assertOffline(deps, peer)
  if (!policy.sync.offlinePeers?.().includes(peer)) {
    yield [{ ...DONE, wasMember: false }]
    return
  }
  if (!isForced) {
    await policy.catchUp(options)
    yield* readOtherReplicas(deps, peer, options)
  }
  const departure = await assess(deps, peer, options)
  if (!isForced) await assertNoLastReplica(deps, peer, departure, options)
  await adminStates.set('evict', peer, NEVER_EXPIRES, { isRetired: true })
  const moving = Math.max(0, departure.allocated - departure.short.count)
  const short = { short: departure.short.count, why: departure.short.examples[0]?.why ?? '' }
  const warning = isForced && { lastReplicas: departure.lastReplicas }
  yield [{ ...DONE, moved: moving, pending: moving, ...short, ...warning }]
}

function assertOffline(deps: PlacementDeps, peer: PeerId): void {
  if (deps.peerSet.storagePeers().includes(peer) || deps.isConnected(peer)) throw new ClusterError('NO_MEMBERSHIP', {})
}

async function assess(deps: PlacementDeps, peer: PeerId, options: AbortOptions): Promise<Departure> {
  using survey = await deps.replicas.survey({ ...options, offlinePeer: peer })
  return await assessDeparture(deps, survey, peer, options)
}

/** Has one other replica of each of the peer's pins read, since the operator may discard its disk afterwards. */
async function* readOtherReplicas(
  deps: PlacementDeps,
  peer: PeerId,
  options: AbortOptions,
): AsyncIterable<readonly PeerRemoval[]> {
  let mayBeLast = true
  for await (const _ of polls(deps, options)) {
    if (mayBeLast) await assertNoLastReplica(deps, peer, await assess(deps, peer, options), options)
    using survey = await deps.replicas.survey({ ...options, offlinePeer: peer })
    const { left, failed } = await readAnyRemaining(deps, survey, peer, options)
    assertOffline(deps, peer)
    const reading = left + failed
    if (reading === 0) return
    mayBeLast = failed > 0
    yield [{ ...DONE, isRemoved: false, pending: reading, reading }]
  }
}
