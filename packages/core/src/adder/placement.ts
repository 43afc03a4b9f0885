import { type AbortOptions, type AddOptions, type PeerId, type Pin, type PinOptions, pinOf } from '@cluster/interface'
import { allocatePin } from '../cluster/allocation.ts'
import type { ClusterDeps } from '../cluster/deps.ts'
import { livePeers } from '../cluster/liveness.ts'
import { assertWritable, withFactors } from '../cluster/pin.ts'

/** The peers that get the blocks of an add, and the pin of its root. */
export interface Placement {
  /** Peers that the blocks are sent to. */
  destinations: readonly PeerId[]
  /** The peers reported in the response. They are also the pin's allocations, unless it is pinned everywhere. */
  allocations: readonly PeerId[]
  pinFor: (root: string) => Pin
}

/** Called before the first byte is read, so that nothing is stored that cannot be pinned. */
export async function placementOf(
  deps: ClusterDeps,
  addOptions: AddOptions,
  options: AbortOptions,
): Promise<Placement> {
  assertWritable(deps)
  const { self, inFlight } = deps
  const pin = withFactors(deps, pinOf('', pinOptionsOf(addOptions)))
  const everywhere = pin.replicationFactorMin < 0
  const size = addOptions.sizeHint
  const chosen = everywhere ? eligiblePeers(deps) : await allocatePin(deps, pin, [], { ...options, size })
  // A local add is stored only on this peer. If the user has named other peers, this peer is allocated last, and the
  // reconciler drops it once they hold the pin.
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
const eligiblePeers = (deps: ClusterDeps): readonly PeerId[] =>
  livePeers(deps).filter((peer) => !deps.adminStates.has('leave', peer))

/** The pin options for an add. The pin is always recursive, and never an update. */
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
