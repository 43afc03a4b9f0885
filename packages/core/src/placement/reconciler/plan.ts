import { isEverywhere, type PeerId, type PeerState, type Pin } from '@cluster/interface'
import { cannotStore } from '@cluster/peer-kit'
import { type FailureDomains, isPlacedByUser, ONE_DOMAIN } from '../../holdings/domains.ts'
import { confirmedOf, isConfirmed, mayHold, type ObservedPin } from '../../holdings/observed.ts'

/**
 * A peer's state for planning. `failed`: the peer has confirmed no replicas for the whole `repin_grace_period`.
 * `removed`: it is no longer a member.
 */
export type Disposition = PeerState | 'failed' | 'removed'

/** The inputs for planning a pin's allocations, other than the pin and its observed replicas. */
export interface Desired {
  readonly dispositionOf: (peer: PeerId) => Disposition
  /** Returns up to `count` peers that can accept a replica, best first, or the reason why there is none. */
  readonly choose: (pin: Pin, request: TargetRequest) => readonly PeerId[] | { why: string }
  /**
   * Whether a peer can safely drop its replica of the pin, because enough of the allocated peers have confirmed theirs.
   */
  readonly isCovered: (observed: ObservedPin) => boolean
  /** Whether two peers run the same kind of IPFS node, and so reject the same content. */
  readonly areAlike: (peer: PeerId, other: PeerId) => boolean
  readonly domains: FailureDomains
  /** Whether to bring a pin that has its minimum back to its maximum, and to its best spread over the domains. */
  readonly restores: boolean
}

interface TargetRequest {
  readonly count: number
  readonly excluded: readonly PeerId[]
  /** The peers that keep the pin. */
  readonly holders: readonly PeerId[]
}

/** New allocations for one pin. */
export interface Move {
  readonly observed: ObservedPin
  readonly allocations: readonly PeerId[]
  readonly added: readonly PeerId[]
  readonly removed: readonly PeerId[]
}

export interface Plan {
  /** Undefined if the allocations stay as they are. */
  readonly move: Move | undefined
  /** Set if the pin has fewer usable peers than its minimum even after the move. */
  readonly shortage: string | undefined
  /** Whether the pin would get more peers, if a suitable one could accept it. */
  readonly lacksTarget: boolean
}

const NOTHING: Plan = { move: undefined, shortage: undefined, lacksTarget: false }

/**
 * Computes the next change to one pin's allocations, purely from the desired and the observed state
 * (docs/internals/replication.md#moves).
 *
 * A move first adds the new peer, and removes the old peer in a later step, once the pin has enough replicas without
 * it. In between, the pin may have more allocations than its maximum. The allocations are the only record of a move, so
 * any peer can resume the move.
 */
export function plan(observed: ObservedPin, desired: Desired): Plan {
  const { pin, replicas } = observed
  if (isEverywhere(pin)) return NOTHING
  const { min, max } = factorsOf(pin)
  const domains = isPlacedByUser(pin) ? ONE_DOMAIN : desired.domains
  const reasons = new Map(pin.allocations.map((peer) => [peer, reasonToReplace(observed, peer, desired)]))
  const usable = pin.allocations.filter((peer) => reasons.get(peer) === undefined)
  const improves = (peers: readonly PeerId[], peer: PeerId) =>
    domains.spreadOf(domains.trim([...peers, peer], max)) > domains.spreadOf(peers)
  const restores = desired.restores && pin.replicationFactorMax > 0 && confirmedOf(observed) > 0
  const wantsMore = restores || usable.length < min || reasons.values().some((why) => why && why !== 'failed')
  const isSettled = usable.length === max && usable.every((peer) => replicas.get(peer) === 'pinned')
  // A misplaced pin gets one peer more than its maximum. The surplus is then trimmed from the crowded domain.
  const respreads = restores && isSettled && domains.areConcentrated(usable)
  const count = respreads ? 1 : wantsMore ? max - usable.length : 0
  const targets = targetsOf(observed, usable, count, desired)
  const added = targets.added.filter((peer) => !respreads || improves(usable, peer))
  const staying = [...usable, ...added]
  const wanted = domains.trim(staying, max)
  const isCovered = desired.isCovered({ ...observed, pin: { ...pin, allocations: wanted } }) && wanted.length > 0
  const hasArrived = wanted.every((peer) => replicas.get(peer) === 'pinned')

  const canRemove = (peer: PeerId): boolean => {
    const reason = reasons.get(peer)
    if (reason === undefined) return !wanted.includes(peer) && hasArrived
    if (reason === 'removed') return staying.length > 0
    if (reason === 'departing')
      return mayHold(replicas.get(peer))
        ? isCovered && !isCopying(observed, wanted, max)
        : isCovered || staying.length >= min
    // Any other peer stays until it is replaced, also in its domain. It may recover, and its allocation is the record
    // that keeps it from being chosen again, so that a pin cannot bounce between peers that cannot store it.
    return isCovered && staying.length >= max && !improves(wanted, peer) && !isCopying(observed, wanted, max)
  }
  const removed = pin.allocations.filter(canRemove)
  const allocations = [...new Set([...staying, ...pin.allocations])].filter((peer) => !removed.includes(peer))
  return {
    move: added.length + removed.length === 0 ? undefined : { observed, allocations, added, removed },
    shortage: staying.length >= min ? undefined : targets.why || `only ${staying.length} of ${min} peers can hold it`,
    lacksTarget: added.length < count,
  }
}

/**
 * Whether one of a pin's `wanted` peers has yet to get its replica. A peer that is down may have had one all along,
 * unless it is the replacement, which is the last of a complete list.
 */
const isCopying = ({ replicas }: ObservedPin, wanted: readonly PeerId[], max: number): boolean =>
  wanted.some((peer, at) => replicas.get(peer) !== 'pinned' && (replicas.get(peer) !== 'unknown' || at === max - 1))

/** Sort key: moves that add a replica come first, starting with the pins that have the fewest replicas. */
export const urgencyOf = ({ observed, added }: Move): number =>
  added.length === 0 ? Number.MAX_SAFE_INTEGER : confirmedOf(observed)

/** Returns a pin's effective replication factors. Imported pins can have allocations without positive factors. */
export function factorsOf({ replicationFactorMin, replicationFactorMax, allocations }: Pin): {
  min: number
  max: number
} {
  const min = Math.max(1, replicationFactorMin)
  return { min, max: Math.max(min, replicationFactorMax > 0 ? replicationFactorMax : allocations.length) }
}

function reasonToReplace(observed: ObservedPin, peer: PeerId, { dispositionOf }: Desired) {
  const disposition = dispositionOf(peer)
  if (disposition === 'removed' || disposition === 'failed') return disposition
  if (disposition === 'draining' || disposition === 'leaving') return 'departing'
  const state = observed.replicas.get(peer)
  if (cannotStore(state)) return 'cannot-store'
  // Without a source, no other peer would do better.
  if ((state === 'failed' || state === 'failing') && confirmedOf(observed) > 0) return 'failing'
  return state === 'damaged' ? state : undefined
}

/**
 * Picks new peers for a pin, in the failure domains that it lacks. Among equals, peers that still have its content
 * from an earlier allocation come first, since they need no extra space and no download.
 */
function targetsOf({ pin, replicas }: ObservedPin, holders: readonly PeerId[], count: number, desired: Desired) {
  if (count <= 0) return { added: [], why: '' }
  const { dispositionOf, choose, areAlike, domains } = desired
  const others = [...replicas.keys()].filter((peer) => !pin.allocations.includes(peer))
  const isStaying = (peer: PeerId) => ['active', 'full', 'maintenance'].includes(dispositionOf(peer))
  const former = others.filter((peer) => isConfirmed(replicas.get(peer)) && isStaying(peer))
  const rejecting = pin.allocations.filter((peer) => replicas.get(peer) === 'rejected')
  const unsuitable = others.filter((peer) => rejecting.some((other) => areAlike(peer, other)))
  const chosen = choose(pin, { count, excluded: [...pin.allocations, ...former, ...unsuitable], holders })
  const [fresh, why] = 'why' in chosen ? [[], chosen.why] : [chosen, '']
  return { added: domains.pick([...former, ...fresh], count, holders), why }
}
