import { isAllocatedTo, isEverywhere, type PeerId, type Pin, type ReplicaCount } from '@cluster/interface'
import type { Deviation } from '../tracker/deviations.ts'

/**
 * The replica of a pin on one member. `absent`: not allocated and not held. `unknown`: the member or its IPFS does not
 * answer, or cannot tell.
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

const HOPEFUL: ReadonlySet<ReplicaState> = new Set(['unknown', 'unchecked', 'fetching', 'stalled'])

/**
 * Whether another allocated peer may still complete the pin. Until then even a part of its blocks may be all that is
 * missing, as after `pin update`.
 */
export const isAwaited = ({ pin, replicas }: ObservedPin, except: PeerId): boolean =>
  [...replicas].some(([peer, state]) => peer !== except && isAllocatedTo(pin, peer) && HOPEFUL.has(state))

/** The definition of under-replicated and unavailable. `inMaintenance` are expected back with their replicas. */
export function countOf(observed: ObservedPin, inMaintenance: readonly PeerId[]): ReplicaCount {
  const { pin, replicas } = observed
  const minimum = pin.replicationFactorMin <= 0 && isEverywhere(pin) ? replicas.size : pin.replicationFactorMin
  const excused = inMaintenance.filter((peer) => isAllocatedTo(pin, peer) && replicas.get(peer) === 'unknown')
  return { confirmed: confirmedOf(observed), required: Math.max(1, minimum - excused.length) }
}
