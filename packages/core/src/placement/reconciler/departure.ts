import {
  type AbortOptions,
  type BlockedPins,
  type CidText,
  isAllocatedTo,
  isEverywhere,
  type PeerId,
  type Stall,
} from '@cluster/interface'
import { type Cover, isCovered, type ReplicaGuard } from '../../holdings/guard.ts'
import { isConfirmed, mayHold, type ObservedPin } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import type { MoveDeps } from '../deps.ts'
import { PinTally } from './blocked-pins.ts'
import { allOf, obstacleOf } from './obstacles.ts'
import { ONE_COPY_FIX, OnlyCopies } from './only-copy.ts'
import { fetchersOf, PendingCopies } from './pending-copies.ts'
import type { Plan } from './plan.ts'
import { Planner } from './planner.ts'
import { mayRetain, UnreportedContent } from './unreported.ts'

/** Maximum number of pins examined individually, to recheck their replicas. */
export const EXAMINED_MAX = 1_000
const SOURCES_SHOWN = 16
const NO_PEER_FIX =
  'Add a peer, or let another one take the pins: start it, give it more space, or undo its drain. Or lower their replication factor.'

export interface DepartureOptions extends AbortOptions {
  readonly isLenient?: boolean
  /** See `CoverOptions`. */
  readonly needsTwo?: boolean
  /** Do not wait for a pin if there are too few other peers to take over its replicas. */
  readonly skipsShort?: boolean
  /**
   * Examines every pin. By default, only pins that may be under-replicated or on the wrong peers are examined. That
   * default includes the departing peer's pins only if the peer is already draining.
   */
  readonly readsAll?: boolean
}

/** What has to happen before the cluster can safely lose a peer's disk. */
export interface Departure {
  /** The number of pins allocated to the departing peer. */
  readonly allocated: number
  /** The number of the departing peer's pins that have no replacement peer yet. */
  readonly unplaced: number
  /** The number of the departing peer's pins whose allocations the reconciler has yet to change. */
  readonly movable: number
  /** The pins in `movable` that only wait for a replacement to finish fetching. */
  readonly arriving: number
  /** What other peers still have to copy. */
  readonly copies: PendingCopies
  /** Pins with replication factor -1. */
  readonly everywhere: number
  /** Pins whose minimum replication factor exceeds the number of other peers. */
  readonly short: BlockedPins
  /** Pins that the departing peer may hold, and that have too few confirmed replicas on other peers. */
  readonly uncovered: BlockedPins
  /** The CIDs of the first `EXAMINED_MAX` pins counted in `uncovered`. */
  readonly waiting: readonly CidText[]
  /** The pins in `uncovered` that cannot get enough replicas without an operator's intervention. */
  readonly stuck: BlockedPins
  /** What holds up the first pin in `stuck`. */
  readonly obstacle: Stall | undefined
  /**
   * Pins whose last replica may be on the departing peer: no peer that stays in the cluster has confirmed a replica.
   */
  readonly lastReplicas: BlockedPins
  /** Pins that should have several replicas, but that at most one of the other peers could keep. */
  readonly onlyCopies: BlockedPins
}

export async function assessDeparture(
  deps: MoveDeps,
  survey: Survey,
  peer: PeerId,
  { readsAll = false, skipsShort = false, isLenient = false, needsTwo = false, ...options }: DepartureOptions,
): Promise<Departure> {
  const { holdings, adminStates } = deps
  const { guard } = holdings
  const planner = new Planner(deps, survey)
  const isAvailable = (other: PeerId) => survey.reports.get(other)?.isReachable || adminStates.has('maintenance', other)
  const others = guard.staying(peer).filter(isAvailable).length
  const counts = { allocated: 0, unplaced: 0, movable: 0, arriving: 0, everywhere: 0 }
  const [short, uncovered, stuck, last] = [new PinTally(), new PinTally(), new PinTally(), new PinTally()]
  const waiting: CidText[] = []
  const copies = new PendingCopies(deps)
  const only = new OnlyCopies(deps, survey, [peer])
  let obstacle: Stall | undefined

  const countMove = (observed: ObservedPin, { move, shortage }: Plan, isAwaited: boolean) => {
    if (isAwaited || move !== undefined) copies.add(observed, move)
    if (!observed.pin.allocations.includes(peer)) return
    const isArriving = move === undefined && isAwaited && fetchersOf(observed).some((other) => other !== peer)
    counts.allocated++
    if (move !== undefined || isArriving) counts.movable++
    if (isArriving) counts.arriving++
    if (shortage !== undefined || (move?.added.length ?? 0) > 0) counts.unplaced++
  }
  const assess = (observed: ObservedPin) => {
    const { pin } = observed
    const isListed = pin.allocations.includes(peer)
    const holds = isOnDisk(guard, observed, peer)
    if (isEverywhere(pin)) counts.everywhere++
    only.examine(observed, holds)
    if (!isListed && !holds) return
    const minimum = guard.observed(observed, { without: peer, isLenient })
    const cover = needsTwo ? guard.observed(observed, { without: peer, needsTwo }) : minimum
    const isShort = others < minimum.needed && (isListed || !isCovered(minimum))
    if (isShort) short.add(pin, `not enough peers: it needs ${minimum.needed}, and ${others} would be left`)
    const whyLast = holds ? whyLastReplica(deps, observed, [peer]) : undefined
    if (whyLast !== undefined) last.add(pin, whyLast)
    const plan = planner.draft(observed)
    const isAwaited = holds && !(isShort && skipsShort)
    countMove(observed, plan, isAwaited)
    if (!isAwaited || isCovered(cover)) return
    uncovered.add(pin, whyUncovered(cover))
    if (waiting.length < EXAMINED_MAX) waiting.push(pin.cid)
    const found = obstaclesOf(deps, survey, observed, { peer, plan, needed: cover.needed })
    if (found !== undefined) stuck.add(pin, found.cause)
    obstacle ??= withOneCopyFix(found, minimum)
  }
  // With `readsAll`, the result decides whether the departing peer may be removed, so that peer is asked about every
  // pin that it might store. Without `readsAll`, the result only shows progress, so a few pins are enough.
  const max = readsAll ? Number.POSITIVE_INFINITY : SOURCES_SHOWN
  const unreported = new UnreportedContent(deps, survey.reports.get(peer), max)
  for await (const chunk of readsAll ? survey.all() : survey.exceptions()) {
    for (const observed of await unreported.mark(chunk, options)) assess(observed)
    await copies.flush(options)
  }
  return {
    ...counts,
    copies,
    obstacle,
    short: short.result,
    uncovered: uncovered.result,
    waiting,
    stuck: stuck.result,
    lastReplicas: last.result,
    onlyCopies: only.result,
  }
}

/** A pin that has its `minimum` waits only for a second copy, which the operator can waive. */
const withOneCopyFix = (obstacle: Stall | undefined, minimum: Cover): Stall | undefined =>
  obstacle && isCovered(minimum) ? { ...obstacle, fix: `${obstacle.fix} ${ONE_COPY_FIX}` } : obstacle

export const whyUncovered = ({ held, needed }: Cover): string =>
  `other peers have confirmed ${held} of ${needed} replicas`

/** If the last replica may be on the departing `peers`, returns the reason. */
export function whyLastReplica(deps: MoveDeps, observed: ObservedPin, peers: readonly PeerId[]): string | undefined {
  if (remainingHolders(deps, observed, peers).length > 0) return undefined
  return `no other peer ${otherHolders(deps, observed, peers).length > 0 ? 'that stays ' : ''}has a confirmed replica`
}

/** The other holders that stay members, even if they are draining or no longer allocated. */
export const remainingHolders = (deps: MoveDeps, observed: ObservedPin, peers: readonly PeerId[]): readonly PeerId[] =>
  // A peer may have left since it reported its replicas.
  otherHolders(deps, observed, peers).filter(
    (other) => !deps.adminStates.has('leave', other) && deps.peerSet.storagePeers().includes(other),
  )

/** Returns why a pin cannot get `needed` replicas on other peers without an operator's intervention. */
function obstaclesOf(
  { holdings: { guard } }: MoveDeps,
  survey: Survey,
  observed: ObservedPin,
  { peer, plan: { move, shortage }, needed }: { peer: PeerId; plan: Plan; needed: number },
): Stall | undefined {
  const guarantors = guard.guarantors(observed.pin, peer)
  const sharer = guarantors.find((other) => guard.sharesNode(other, peer))
  const stranger = observed.pin.allocations.find((other) => !guard.standsIn(other, peer))
  const isAdding = (move?.added.length ?? 0) > 0
  const noPeer = shortage ?? (guarantors.length === 0 && isEverywhere(observed.pin) && 'all other peers are draining')
  return allOf([
    sharer !== undefined && {
      cause: `${sharer} uses the same IPFS node, so it does not count as a separate replica`,
      fix: 'Give each peer its own IPFS node.',
    },
    stranger !== undefined &&
      guarantors.length < needed &&
      !isAdding && {
        cause: `${stranger} is not trusted, so its replica does not count`,
        fix: 'Add a trusted peer.',
      },
    !isAdding && obstacleOf(survey, observed, guarantors, needed),
    noPeer !== false && { cause: noPeer, fix: NO_PEER_FIX },
  ])
}

export function isOnDisk(guard: ReplicaGuard, observed: ObservedPin, peer: PeerId): boolean {
  const state = observed.replicas.get(peer)
  return state === 'unknown' && !isAllocatedTo(observed.pin, peer) ? mayRetain(guard, observed, peer) : mayHold(state)
}

const otherHolders = (
  { holdings: { guard } }: MoveDeps,
  { replicas }: ObservedPin,
  peers: readonly PeerId[],
): readonly PeerId[] =>
  [...replicas].flatMap(([other, state]) =>
    isConfirmed(state) &&
    peers.every((peer) => other !== peer && !guard.sharesNode(other, peer) && guard.standsIn(other, peer))
      ? [other]
      : [],
  )
