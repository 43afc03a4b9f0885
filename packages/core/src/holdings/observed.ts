import { isAllocatedTo, isEverywhere, type PeerId, type Pin, rulesOf } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { cannotStore } from '@cluster/peer-kit'
import type { Deviation } from '@cluster/peer-kit/rpc'

/**
 * The state of a pin's replica on one member. `absent`: the member is not allocated and has no replica. `unknown`: the
 * member or its IPFS node is unreachable, or its report does not cover this pin.
 */
export type ReplicaState = 'pinned' | 'absent' | 'unknown' | Deviation

/** A pin and what the members reported about it. */
export interface ObservedPin {
  readonly pin: Pin
  readonly replicas: ReadonlyMap<PeerId, ReplicaState>
  /** Without a membership: the trusted peers that are offline, and so have no report. */
  readonly offline?: readonly PeerId[]
  /** The peers in maintenance whose replica is known to exist. */
  readonly excused?: readonly PeerId[]
  /** The peers that share an IPFS node with another. */
  readonly sharing?: ReadonlyMap<PeerId, SharedReplica> | undefined
}

/** `replicas` counts a shared node for only one of its peers. For the others, `state` says what they have reported. */
export interface SharedReplica {
  readonly node: PeerId
  readonly state: ReplicaState | undefined
}

/** Builds `sharing` from the result of `Verdicts.sharedNodes`, which is usually empty. */
export const sharingOf = (
  nodes: ReadonlyMap<PeerId, PeerId>,
  stateOf: (peer: PeerId) => SharedReplica['state'],
): ObservedPin['sharing'] =>
  nodes.size === 0 ? undefined : new Map([...nodes].map(([peer, node]) => [peer, { node, state: stateOf(peer) }]))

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

export const minimumOf = (pin: Pin): number => rulesOf(pin).minReplicas ?? pin.replicationFactorMin
