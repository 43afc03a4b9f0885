import { isAllocatedTo, isEverywhere, type PeerId, type Pin, type ReplicaCount } from '@cluster/interface'
import type { Deviation } from '../tracker/deviations.ts'

/**
 * The state of a pin's replica on one member. `absent`: neither allocated nor held. `unknown`: the member or its IPFS
 * node is unreachable, or does not report this.
 */
export type ReplicaState = 'pinned' | 'absent' | 'unknown' | Deviation

/** A pin and what the members reported about it. */
export interface ObservedPin {
  readonly pin: Pin
  readonly replicas: ReadonlyMap<PeerId, ReplicaState>
}

/** Whether IPFS has confirmed a complete replica. */
export const isConfirmed = (state: ReplicaState | undefined): boolean => state === 'pinned' || state === 'retained'

/** States in which a peer certainly has nothing that another peer could need. */
const EMPTY: ReadonlySet<ReplicaState> = new Set(['absent', 'fetching', 'stalled', 'failed', 'no-space'])

export const mayHold = (state: ReplicaState | undefined): boolean => state !== undefined && !EMPTY.has(state)

export function confirmedOf({ replicas }: Pick<ObservedPin, 'replicas'>): number {
  let confirmed = 0
  for (const state of replicas.values()) if (isConfirmed(state)) confirmed++
  return confirmed
}

const MAY_COMPLETE: ReadonlySet<ReplicaState> = new Set(['unknown', 'unchecked', 'fetching', 'stalled'])

/**
 * Whether another allocated peer may still complete the pin. Until it has, even a partial copy may hold the only
 * missing blocks, for example after `pin update`.
 */
export const isAwaited = ({ pin, replicas }: ObservedPin, except: PeerId): boolean =>
  [...replicas].some(([peer, state]) => peer !== except && isAllocatedTo(pin, peer) && MAY_COMPLETE.has(state))

/**
 * Counts confirmed and required replicas, which defines under-replicated and unavailable. Replicas on peers that are
 * down for maintenance are expected back, so they lower the requirement.
 */
export function countOf(observed: ObservedPin, inMaintenance: readonly PeerId[]): ReplicaCount {
  const { pin, replicas } = observed
  const minimum = pin.replicationFactorMin <= 0 && isEverywhere(pin) ? replicas.size : pin.replicationFactorMin
  const excused = inMaintenance.filter((peer) => isAllocatedTo(pin, peer) && replicas.get(peer) === 'unknown')
  return { confirmed: confirmedOf(observed), required: Math.max(1, minimum - excused.length) }
}
