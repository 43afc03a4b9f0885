import {
  type AbortOptions,
  type BlockedPins,
  type CidText,
  isAllocatedTo,
  isEverywhere,
  type PeerId,
  type Pin,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { ClusterDeps } from '../cluster/deps.ts'
import { catchUp } from '../cluster/pin.ts'
import { isCovered } from '../replicas/guard.ts'
import { isConfirmed, mayHold, type ObservedPin } from '../replicas/observed.ts'
import type { Survey } from '../replicas/survey.ts'
import { PinTally } from './blocked-pins.ts'
import { obstacleOf } from './obstacles.ts'
import { Planner } from './planner.ts'
import { mayRetain, UnreportedContent } from './unreported.ts'

/** Pins that are looked at one by one: for their size, or to see whether their replicas have arrived meanwhile. */
const EXAMINED_MAX = 1_000
const SOURCES_SHOWN = 16
/** With a steady stream of new pins, some are always being replicated. They get this long to arrive. */
const SETTLE_ROUNDS = 6
const SETTLE_MS = 500

export interface DepartureOptions extends AbortOptions {
  readonly isLenient?: boolean
  /** Pins with too few other peers stay, and are not waited for. */
  readonly skipsShort?: boolean
  /** Reads every pin. Otherwise only the exceptions, which is complete only for a peer that is departing already. */
  readonly readsAll?: boolean
}

/** What it takes for the cluster to do without a peer's disk. */
export interface Departure {
  /** Pins that name the peer in their allocations. */
  readonly allocated: number
  /** Of these, the pins that have not got another peer. */
  readonly unplaced: number
  /** Of these, the pins for which the reconciler has yet to write a move. */
  readonly movable: number
  /** Pins with factor -1. */
  readonly everywhere: number
  /** Pins whose minimum exceeds the number of other peers. */
  readonly short: BlockedPins
  /** Pins that the peer may hold, and that are not covered without it. */
  readonly uncovered: BlockedPins
  /** The first of them. */
  readonly waiting: readonly CidText[]
  /** Uncovered pins that will stay so unless something changes. */
  readonly stuck: BlockedPins
  /** Pins that the peer may hold, and that no other peer has confirmed, apart from peers that are leaving. */
  readonly lastReplicas: BlockedPins
}

export async function assessDeparture(
  deps: ClusterDeps,
  survey: Survey,
  peer: PeerId,
  { readsAll = false, skipsShort = false, isLenient = false, ...options }: DepartureOptions,
): Promise<Departure> {
  const { replicas, adminStates } = deps
  const { guard } = replicas
  const planner = new Planner(deps, survey)
  const isThere = (other: PeerId) => survey.reports.get(other)?.isReachable || adminStates.has('maintenance', other)
  // A peer may have left since it reported its replicas.
  const isGoing = (other: PeerId) => adminStates.has('leave', other) || !deps.consensus.peers().includes(other)
  const others = guard.staying(peer).filter(isThere).length
  const counts = { allocated: 0, unplaced: 0, movable: 0, everywhere: 0 }
  const [short, uncovered, stuck, last] = [new PinTally(), new PinTally(), new PinTally(), new PinTally()]
  const waiting: CidText[] = []
  let examined = 0

  const assess = async (observed: ObservedPin) => {
    const { pin } = observed
    const isListed = pin.allocations.includes(peer)
    const holds = isOnDisk(observed, peer)
    if (isEverywhere(pin)) counts.everywhere++
    if (!isListed && !holds) return
    const cover = guard.observed(observed, { without: peer, isLenient })
    const isShort = others < cover.needed && (isListed || !isCovered(cover))
    if (isShort) short.add(pin, `not enough peers: it needs ${cover.needed}, and ${others} would be left`)
    const holders = otherHolders(observed, peer).filter((other) => !guard.sharesNode(other, peer))
    if (holds && holders.every(isGoing))
      last.add(pin, `no other peer ${holders.length > 0 ? 'that stays ' : ''}has a confirmed replica`)
    const draft = planner.draft(observed)
    const isSized = (draft.move?.added.length ?? 0) > 0 && examined++ < EXAMINED_MAX
    const { move, shortage } = isSized ? await planner.final(observed, options) : draft
    if (isListed) counts.allocated++
    if (isListed && move !== undefined) counts.movable++
    if (isListed && (shortage !== undefined || (move?.added.length ?? 0) > 0)) counts.unplaced++
    if (!holds || isCovered(cover) || (isShort && skipsShort)) return
    uncovered.add(pin, `other peers have confirmed ${cover.held} of ${cover.needed} replicas`)
    if (waiting.length < EXAMINED_MAX) waiting.push(pin.cid)
    const guarantors = guard.guarantors(pin, peer)
    const sharer = guarantors.find((other) => guard.sharesNode(other, peer))
    const obstacles = [
      sharer && `${sharer} uses the same IPFS node, so its replica is not another one`,
      move?.added.length ? undefined : obstacleOf(survey, observed, guarantors, cover.needed),
      shortage ?? (guarantors.length === 0 && isEverywhere(pin) ? 'all other peers are draining' : undefined),
    ].filter((why) => why !== undefined)
    if (obstacles.length > 0) stuck.add(pin, obstacles.join('; '))
  }
  // The assessments that decide read all pins; the others only show progress.
  const max = readsAll ? Number.POSITIVE_INFINITY : SOURCES_SHOWN
  const unreported = new UnreportedContent(deps, survey.reports.get(peer), max)
  for await (const chunk of readsAll ? survey.all() : survey.exceptions())
    await Promise.all((await unreported.mark(chunk, options)).map(assess))
  return {
    ...counts,
    short: short.result,
    uncovered: uncovered.result,
    waiting,
    stuck: stuck.result,
    lastReplicas: last.result,
  }
}

function isOnDisk(observed: ObservedPin, peer: PeerId): boolean {
  const state = observed.replicas.get(peer)
  return state === 'unknown' && !isAllocatedTo(observed.pin, peer) ? mayRetain(observed, peer) : mayHold(state)
}

const otherHolders = ({ replicas }: ObservedPin, peer: PeerId): readonly PeerId[] =>
  [...replicas].flatMap(([other, state]) => (other !== peer && isConfirmed(state) ? [other] : []))

/** A survey of the latest pinset, in which every member has compared it with the pins of its IPFS. */
export async function verifiedSurvey(deps: ClusterDeps, options: AbortOptions): Promise<Survey> {
  await catchUp(deps, options)
  return deps.replicas.survey({ ...options, isVerified: true })
}

/** Whether the uncovered pins of an assessment are covered now, or after a moment. */
export async function settles(
  deps: ClusterDeps,
  peer: PeerId,
  { uncovered, waiting, stuck }: Departure,
  options: DepartureOptions,
): Promise<boolean> {
  const { state, replicas, clock } = deps
  if (uncovered.count > waiting.length || stuck.count > 0) return false
  const isOpen = async (pin: Pin | undefined) =>
    pin !== undefined && !isCovered(await replicas.guard.confirm(pin, { ...options, without: peer }))
  // One at a time: the first pin that does not arrive decides.
  let rounds = SETTLE_ROUNDS
  for (const cid of waiting) {
    while (await isOpen(await state.get(cid))) {
      if (rounds-- === 0) return false
      await pause(clock, SETTLE_MS, options.signal)
    }
  }
  return true
}
