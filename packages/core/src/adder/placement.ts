import { type AbortOptions, type AddOptions, type PeerId, type Pin, type PinOptions, pinOf } from '@cluster/interface'
import { allocatePin } from '../cluster/allocation.ts'
import type { ClusterDeps } from '../cluster/deps.ts'
import { livePeers } from '../cluster/liveness.ts'
import { refuseFollower, withFactors } from '../cluster/pin.ts'

/** The peers that get the blocks of an add, and the pin of its root. */
export interface Placement {
  /** Peers that the blocks are sent to. */
  destinations: readonly PeerId[]
  /** The peers that the answer names. They are also the allocations of the pin, unless it is pinned on all peers. */
  allocations: readonly PeerId[]
  pinFor: (root: string) => Pin
}

/** Is called before the first byte is read, so that nothing is stored that cannot be pinned. */
export async function placementOf(
  deps: ClusterDeps,
  addOptions: AddOptions,
  options: AbortOptions,
): Promise<Placement> {
  refuseFollower(deps)
  const { self, inFlight } = deps
  const pin = withFactors(deps, pinOf('', pinOptionsOf(addOptions)))
  const everywhere = pin.replicationFactorMin < 0
  const size = addOptions.sizeHint
  const chosen = everywhere ? takersOf(deps) : await allocatePin(deps, pin, [], { ...options, size })
  // A local add is stored here alone. If the user has named other peers, this one comes last, and the reconciler drops it
  // when they hold the pin.
  const others = addOptions.userAllocations.length === 0 ? chosen.slice(0, -1) : chosen
  const allocations = addOptions.local && !chosen.includes(self) ? [...others, self] : chosen
  if (!everywhere) inFlight.add(allocations, size)
  return {
    destinations: addOptions.local ? [self] : allocations,
    allocations,
    pinFor: (root) => ({ ...pin, cid: root, allocations: everywhere ? [] : allocations }),
  }
}

/** A leaving peer stores no uploads. */
const takersOf = (deps: ClusterDeps): readonly PeerId[] =>
  livePeers(deps).filter((peer) => !deps.adminStates.has('leave', peer))

/** The options of the pin of an add. It is always recursive, and never an update. */
export const pinOptionsOf = (options: AddOptions): PinOptions => ({
  replicationFactorMin: options.replicationFactorMin,
  replicationFactorMax: options.replicationFactorMax,
  name: options.name,
  mode: 'recursive',
  shardSize: options.shardSize,
  userAllocations: options.userAllocations,
  expireAt: options.expireAt,
  metadata: options.metadata,
  pinUpdate: undefined,
  origins: options.origins,
})
