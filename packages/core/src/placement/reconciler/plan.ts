import { isEverywhere, type PeerId, type PeerState, type Pin } from '@cluster/interface'
import { confirmedOf, isConfirmed, mayHold, type ObservedPin } from '../../replicas/observed.ts'
import { cannotStore } from '../../tracker/deviations.ts'

/**
 * A peer's state for planning. `failed`: the peer has confirmed no replicas for the whole `repin_grace_period`.
 * `removed`: it is no longer a member.
 */
export type Disposition = PeerState | 'failed' | 'removed'

/** The inputs for planning a pin's allocations, other than the pin and its observed replicas. */
export interface Desired {
  readonly dispositionOf: (peer: PeerId) => Disposition
  /**
   * Returns up to `count` peers that can accept a replica, best first. If there is no such peer, returns the reason.
   */
  readonly choose: (pin: Pin, count: number, excluded: readonly PeerId[]) => readonly PeerId[] | { why: string }
  /**
   * Whether a peer can safely drop its replica of the pin, because enough of the allocated peers have confirmed theirs.
   */
  readonly isCovered: (observed: ObservedPin) => boolean
  /** Peers whose kind of IPFS node may reject this content. Others are preferred, and replace those that fail. */
  readonly unsuitable?: readonly PeerId[]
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
}

const NOTHING: Plan = { move: undefined, shortage: undefined }

/**
 * Computes the next change to one pin's allocations, purely from the desired and the observed state
 * (docs/replication.md#moves).
 *
 * A move first adds the new peer, and removes the old peer in a later step, once the pin has enough replicas without
 * it. In between, the pin may have more allocations than its maximum. The allocations are the only record of a move, so
 * any peer can resume the move.
 */
export function plan(observed: ObservedPin, desired: Desired): Plan {
  const preferred = step(observed, desired)
  if (preferred.move || !desired.unsuitable?.length) return preferred
  // A failure can have other causes, so avoiding the unsuitable peers must never stall a move. But a move that only
  // removes peers could undo the preferred one.
  const fallback = step(observed, { ...desired, unsuitable: [] })
  return fallback.move?.added.length ? fallback : { ...fallback, move: undefined }
}

function step(observed: ObservedPin, desired: Desired): Plan {
  const { pin } = observed
  if (isEverywhere(pin)) return NOTHING
  const { min, max } = factorsOf(pin)
  const reasons = new Map(pin.allocations.map((peer) => [peer, reasonToReplace(observed, peer, desired)]))
  const usable = pin.allocations.filter((peer) => reasons.get(peer) === undefined)
  // A failed peer may return, so it is replaced only if the pin is below its minimum replication factor. Any other
  // unusable peer is always replaced.
  const wantsMore = usable.length < min || [...reasons.values()].some((why) => why !== undefined && why !== 'failed')
  const { added, why } = targetsOf(observed, wantsMore ? max - usable.length : 0, desired)
  const staying = [...usable, ...added]
  const wanted = staying.slice(0, max)
  const isCovered = desired.isCovered({ ...observed, pin: { ...pin, allocations: wanted } }) && wanted.length > 0
  const hasArrived = wanted.every((peer) => observed.replicas.get(peer) === 'pinned')

  const canRemove = (peer: PeerId): boolean => {
    const reason = reasons.get(peer)
    if (reason === 'removed') return staying.length > 0
    if (reason === 'departing') return isCovered || (staying.length >= min && !mayHold(observed.replicas.get(peer)))
    // Keep a full peer in the allocations until its replacement has the content. Otherwise the full peer could be
    // chosen again, and the pin would bounce between full peers.
    if ((reason === 'cannot-store' || reason === 'unsuitable') && !hasArrived) return false
    // A peer that has failed, is full or has a corrupt replica keeps its allocation until another peer replaces it.
    if (reason !== undefined) return isCovered && staying.length >= max
    return !wanted.includes(peer) && hasArrived
  }
  const removed = pin.allocations.filter(canRemove)
  const allocations = [...new Set([...staying, ...pin.allocations])].filter((peer) => !removed.includes(peer))
  return {
    move: added.length + removed.length === 0 ? undefined : { observed, allocations, added, removed },
    shortage: staying.length >= min ? undefined : why || `only ${staying.length} of ${min} peers can hold it`,
  }
}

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

function reasonToReplace({ replicas }: ObservedPin, peer: PeerId, { dispositionOf, unsuitable }: Desired) {
  const disposition = dispositionOf(peer)
  if (disposition === 'removed' || disposition === 'failed') return disposition
  if (disposition === 'draining' || disposition === 'leaving') return 'departing'
  const state = replicas.get(peer)
  if (state === 'failed' && unsuitable?.includes(peer)) return 'unsuitable'
  if (cannotStore(state)) return 'cannot-store'
  return state === 'damaged' ? state : undefined
}

/**
 * Picks new peers for a pin. Peers that still have its content from an earlier allocation come first, since they need
 * no extra space and no download.
 */
function targetsOf({ pin, replicas }: ObservedPin, count: number, { dispositionOf, choose, unsuitable = [] }: Desired) {
  if (count <= 0) return { added: [], why: '' }
  const isStaying = (peer: PeerId) => ['active', 'full', 'maintenance'].includes(dispositionOf(peer))
  const holders = [...replicas]
    .flatMap(([peer, state]) =>
      isConfirmed(state) && !pin.allocations.includes(peer) && isStaying(peer) ? [peer] : [],
    )
    .slice(0, count)
  if (holders.length === count) return { added: holders, why: '' }
  const chosen = choose(pin, count - holders.length, [...pin.allocations, ...holders, ...unsuitable])
  return 'why' in chosen ? { added: holders, why: chosen.why } : { added: [...holders, ...chosen], why: '' }
}
