import { CONDITIONS } from '@cluster/health'
import type { AbortOptions, BlockedPins, PeerId, Rebalance, Stall } from '@cluster/interface'
import type { FailureDomains } from '../../holdings/domains.ts'
import { confirmedOf, type ObservedPin } from '../../holdings/observed.ts'
import { NEVER_EXPIRES, WHOLE_CLUSTER } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'
import { PinTally } from '../reconciler/blocked-pins.ts'
import { obstacleOf, outageOf } from '../reconciler/obstacles.ts'
import { hasSurplus, PendingCopies } from '../reconciler/pending-copies.ts'
import { Planner } from '../reconciler/planner.ts'
import { REBALANCE_PER_SECOND, REPLAN_MS } from '../reconciler/rebalancer.ts'
import { isExpectedBack, planRebalance, type RebalancePlan, stayingOf } from '../reconciler/rebalancing.ts'
import { Estimator } from './estimator.ts'
import { watchJob } from './job.ts'
import { type Count, PAUSED } from './progress.ts'
import { StartedMoves } from './started-moves.ts'

export interface RebalanceOptions extends AbortOptions {
  /** Only reports the planned moves. */
  readonly isDryRun?: boolean
  /** Maximum number of pins that are moved per second. By default, a running rebalance keeps its rate. */
  readonly perSecond?: number | undefined
}

const REPAIRS_HELD: Stall = { cause: 'too many peers are down', fix: CONDITIONS.ClusterRepairsHeld.fix }
const NO_ROOM_FIX = 'Give that peer more space, or end the rebalance with `ipfs-cluster-ctl rebalance --stop`.'

/**
 * Asks the reconciler to move pins to underloaded peers (those with few bytes relative to their capacity), and yields
 * progress updates until the new replicas exist. Throws CANCELLED.
 */
export async function* rebalance(
  deps: PlacementDeps,
  { isDryRun = false, perSecond, ...options }: RebalanceOptions = {},
): AsyncIterable<readonly Rebalance[]> {
  const { adminStates, clock } = deps
  await deps.policy.catchUp(options)
  const planned = await plan(deps, options)
  const { count, bytes, peers } = planned
  const sample = { ...new PendingCopies(deps).sample, bytes }
  const stall = sample.isPaused && !isDryRun && { stall: PAUSED }
  const isEverywhere =
    deps.settings.replicationFactorMin < 0 && peers.length > 1 && peers.every(({ pins }) => pins === 0)
  const shares = { peers, ...(isEverywhere && { isEverywhere }) }
  if (isDryRun || count > 0) yield [{ moved: 0, left: count, ...shares, ...new Estimator().fieldOf(sample), ...stall }]
  if (isDryRun) return
  using moves = new StartedMoves(deps)
  await moves.start(options)
  const wasRunning = adminStates.has('rebalance', WHOLE_CLUSTER)
  // Even without moves of its own, the request makes the reconciler top pins up and restore their spread.
  if (perSecond !== undefined || !wasRunning)
    await adminStates.set('rebalance', WHOLE_CLUSTER, NEVER_EXPIRES, { perSecond: perSecond ?? REBALANCE_PER_SECOND })

  let unfit: { readonly pins: BlockedPins; readonly at: number } | undefined
  const isCancelled = () => adminStates.records.some((record) => record.what === 'rebalance' && record.isCancelled)
  for await (const { idleMs, progressOf } of watchJob(deps, { ...options, name: 'the rebalance', isCancelled })) {
    // Read before catching up, so that a rebalance that has ended has all its moves in this peer's pinset.
    const isRunning = adminStates.has('rebalance', WHOLE_CLUSTER)
    await deps.policy.catchUp(options)
    // Finding the pins that do not fit takes a slow plan.
    if (!isRunning || idleMs < REPLAN_MS) unfit = undefined
    else if (unfit === undefined || clock.monotonic() - unfit.at >= REPLAN_MS)
      unfit = { pins: (await plan(deps, { ...options, checksRoom: true })).stuck, at: clock.monotonic() }
    const counted = await countMoves(deps, { planned, moves, isRunning, unfit: unfit?.pins }, options)
    // The coordinator has a plan of its own, which may be longer than the one made here.
    const left = Math.max(counted.left, isRunning && (count > 0 || wasRunning) ? 1 : 0)
    const { reverted } = moves
    yield [{ moved: counted.completed, left, ...shares, ...(reverted > 0 && { reverted }), ...progressOf(counted) }]
    if (left === 0) return
  }
}

async function plan(deps: PlacementDeps, options: AbortOptions & { checksRoom?: boolean }) {
  using survey = await deps.holdings.survey(options)
  const { transfers: _, ...summary } = await planRebalance(deps, survey, options)
  return summary
}

interface Scope {
  readonly planned: Omit<RebalancePlan, 'transfers'>
  readonly moves: StartedMoves
  readonly isRunning: boolean
  /** The planned pins that their targets have no room for. */
  readonly unfit: BlockedPins | undefined
}

/**
 * A pin is left if it existed before the rebalance, and its new peer has not confirmed a replica yet. While the
 * rebalance is running, so are the rest of the plan, and the other copies that the reconciler plans.
 */
async function countMoves(deps: PlacementDeps, scope: Scope, options: AbortOptions): Promise<Count> {
  const { planned, moves, isRunning, unfit } = scope
  using survey = await deps.holdings.survey(options)
  const { reports, domains } = survey
  const changing = planned.peers.filter(({ bytes, plannedBytes }) => bytes !== plannedBytes)
  const isSource = (peer: PeerId) => changing.some((share) => share.peer === peer && share.plannedBytes < share.bytes)
  // The peer that a pin is moving away from keeps its replica until the move completes. While that peer is down, it
  // cannot report the replica.
  const isSourceDown = reports
    .values()
    .some(({ peer, confirms }) => !confirms && (isSource(peer) || isExpectedBack(deps, peer)))
  // A move rewrites the pin, so its holders check their replicas again, and confirm none meanwhile.
  const isBeingChecked = ({ pin, replicas }: ObservedPin) =>
    (hasSurplus(pin) || moves.hasNewPeer(pin)) && [...replicas.values()].includes('unchecked')
  const mayHaveSource = (observed: ObservedPin) => confirmedOf(observed) > 0 || isSourceDown || isBeingChecked(observed)

  const planner = new Planner(deps, survey)
  const copies = new PendingCopies(deps)
  const stuck = new PinTally(unfit)
  let obstacle: Stall | undefined = unfit?.examples[0] && { cause: unfit.examples[0].why, fix: NO_ROOM_FIX }
  const { started } = moves
  await moves.measure(options)
  let [underWay, ownUnderWay] = [0, 0]
  for await (const chunk of survey.exceptions()) {
    const old = chunk.filter((observed) => moves.isOld(observed.pin) && mayHaveSource(observed))
    await copies.addPlanned(old, isRunning ? planner : undefined, options)
    for (const observed of old.filter((each) => isUnderWay(each, planner, domains))) {
      underWay++
      if (moves.hasNewPeer(observed.pin)) ownUnderWay++
      const targets = stayingOf(observed.pin, domains)
      const found = obstacleOf(survey, observed, targets, targets.length)
      if (found !== undefined) stuck.add(observed.pin, found.cause)
      obstacle ??= found
    }
  }
  if (isRunning) {
    copies.waiting.pins += Math.max(0, planned.count - started)
    copies.waiting.bytes += Math.max(0, planned.bytes - moves.bytes)
  }
  const outage = changing.map(({ peer }) => outageOf(reports, peer)).find((found) => found !== undefined)
  return {
    completed: Math.max(0, started - moves.reverted - ownUnderWay),
    left: underWay + copies.waiting.pins,
    copies,
    stuck: stuck.result,
    obstacle,
    suspect: outage ?? (planner.dispositions.isMassFailure ? REPAIRS_HELD : undefined),
  }
}

function isUnderWay(observed: ObservedPin, planner: Planner, domains: FailureDomains): boolean {
  const { pin, replicas } = observed
  // If an allocated peer is down, its state is unknown. Assume that the pin is still moving to that peer only if the
  // source is still allocated. It also counts if it has been deallocated, and retains the replica.
  const hasSource = hasSurplus(pin) || [...replicas.values()].includes('retained')
  const isOpen = (peer: PeerId) => {
    const state = replicas.get(peer) ?? 'unknown'
    return state === 'unknown' ? hasSource : state !== 'pinned'
  }
  return stayingOf(pin, domains).some(isOpen) || (hasSurplus(pin) && planner.draft(observed).move !== undefined)
}
