import { isAllocatedTo, isEverywhere, type PeerId, type Pin, type ReplicaCount } from '@cluster/interface'
import type { ConsensusPolicy } from '../common/consensus-policy.ts'
import { isRecord } from '../common/record-pins.ts'
import { cannotStore } from '../tracker/cannot-store.ts'
import type { Deviation } from '../tracker/deviations.ts'

/**
 * The state of a pin's replica on one member. `absent`: the member is not allocated and has no replica. `unknown`: the
 * member or its IPFS node is unreachable, or its report does not cover this pin.
 */
export type ReplicaState = 'pinned' | 'absent' | 'unknown' | Deviation

/** A pin and what the members reported about it. */
export interface ObservedPin {
  readonly pin: Pin
  readonly replicas: ReadonlyMap<PeerId, ReplicaState>
}

/** Whether IPFS has confirmed a complete replica. */
export const isConfirmed = (state: ReplicaState | undefined): boolean => state === 'pinned' || state === 'retained'

/** The replica states in which a peer certainly has no content of the pin that another peer could need. */
const EMPTY: ReadonlySet<ReplicaState> = new Set(['absent', 'fetching', 'stalled', 'failed'])

export const mayHold = (state: ReplicaState | undefined): boolean =>
  state !== undefined && !EMPTY.has(state) && !cannotStore(state)

/**
 * Adjusts a pin's replicas for peers of unknown membership. An allocated peer that is offline has no report, but may
 * still have its replica. And a pin for all peers does not require a replica on those that the cluster does not rely on.
 */
export function adjustForUnknownMembers(
  policy: Pick<ConsensusPolicy, 'membershipOf'>,
  pin: Pin,
  replicas: Map<PeerId, ReplicaState>,
  reports: ReadonlyMap<PeerId, { readonly isReliedOn: boolean }>,
): void {
  const isUnknown = (peer: PeerId) => policy.membershipOf(peer) === 'unknown'
  for (const peer of pin.allocations) if (!replicas.has(peer) && isUnknown(peer)) replicas.set(peer, 'unknown')
  if (!isEverywhere(pin)) return
  for (const [peer, state] of replicas)
    if (!isConfirmed(state) && !reports.get(peer)?.isReliedOn && isUnknown(peer)) replicas.delete(peer)
}

export function confirmedOf({ replicas }: Pick<ObservedPin, 'replicas'>): number {
  let confirmed = 0
  for (const state of replicas.values()) if (isConfirmed(state)) confirmed++
  return confirmed
}

const MAY_COMPLETE: ReadonlySet<ReplicaState> = new Set(['unknown', 'unchecked', 'failing', 'fetching', 'stalled'])

/**
 * Whether an allocated peer other than `except` may still finish fetching the pin. If so, `except` must keep even a
 * partial copy. That copy may be the only source of some blocks, for example after `pin update`.
 */
export const isAwaited = ({ pin, replicas }: ObservedPin, except: PeerId): boolean =>
  [...replicas].some(([peer, state]) => peer !== except && isAllocatedTo(pin, peer) && MAY_COMPLETE.has(state))

/**
 * Counts a pin's confirmed and required replicas, which determine whether it is under-replicated or unavailable.
 * Replicas on peers that are down for maintenance are expected back, so they lower the required number.
 */
export function countOf(observed: ObservedPin, inMaintenance: readonly PeerId[]): ReplicaCount {
  const { pin, replicas } = observed
  const wanted = pin.replicationFactorMin <= 0 && isEverywhere(pin) ? replicas.size : pin.replicationFactorMin
  // A denylist is pinned on all peers only so that gateways need not fetch it. One replica serves them all.
  const minimum = isRecord(pin) ? 1 : wanted
  const excused = inMaintenance.filter((peer) => isAllocatedTo(pin, peer) && replicas.get(peer) === 'unknown')
  return { confirmed: confirmedOf(observed), required: Math.max(1, minimum - excused.length) }
}
