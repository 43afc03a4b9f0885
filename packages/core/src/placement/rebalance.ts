import { type AbortOptions, ClusterError, isEverywhere, type PeerId, type Rebalance } from '@cluster/interface'
import type { FailureDomains } from '../holdings/domains.ts'
import { confirmedOf, type ObservedPin } from '../holdings/observed.ts'
import { NEVER_EXPIRES, WHOLE_CLUSTER } from '../membership/peers/index.ts'
import { Arrivals } from './arrivals.ts'
import type { MoveDeps, PlacementDeps } from './deps.ts'
import { Estimator } from './estimator.ts'
import { PinTally } from './reconciler/blocked-pins.ts'
import { obstacleOf } from './reconciler/obstacles.ts'
import { hasSurplus, PendingCopies } from './reconciler/pending-copies.ts'
import { Planner } from './reconciler/planner.ts'
import { REBALANCE_PER_SECOND, REPLAN_MS } from './reconciler/rebalancer.ts'
import { isExpectedBack, planRebalance, stayingOf } from './reconciler/rebalancing.ts'
import { polls } from './watch.ts'

export interface RebalanceOptions extends AbortOptions {
  /** Only reports the planned moves. */
  readonly isDryRun?: boolean
  /** Maximum number of pins that are moved per second. By default, a running rebalance keeps its rate. */
  readonly perSecond?: number | undefined
}

/**
 * Asks the reconciler to move pins to underloaded peers (those with few bytes relative to their capacity), and reports
 * progress until the new replicas exist. If this call is interrupted, the reconciler continues.
 */
export async function* rebalance(
  deps: PlacementDeps,
  { isDryRun = false, perSecond, ...options }: RebalanceOptions = {},
): AsyncIterable<readonly Rebalance[]> {
  const { adminStates, clock } = deps
  await deps.policy.catchUp(options)
  const { count, bytes, peers } = await plan(deps, options)
  const estimator = new Estimator()
  const first = { moved: 0, left: count, peers, ...estimator.fieldOf({ ...new PendingCopies(deps).sample, bytes }) }
  if (isDryRun || count > 0) yield [first]
  if (isDryRun) return
  using arrivals = new Arrivals(deps)
  await arrivals.start(options)
  const isRunning = adminStates.has('rebalance', WHOLE_CLUSTER)
  // Even without moves of its own, the request makes the reconciler top pins up and restore their spread.
  if (perSecond !== undefined || !isRunning)
    await adminStates.set('rebalance', WHOLE_CLUSTER, NEVER_EXPIRES, { perSecond: perSecond ?? REBALANCE_PER_SECOND })

  const sources = peers.flatMap(({ peer, bytes, plannedBytes }) => (plannedBytes < bytes ? [peer] : []))
  let last = { moved: 0, at: clock.monotonic(), unfit: new PinTally().result }
  for await (const _ of polls(deps, options)) {
    const isMoving = adminStates.has('rebalance', WHOLE_CLUSTER)
    const isCancelled = adminStates.records.some((record) => record.what === 'rebalance' && record.isCancelled)
    if (isCancelled) throw new ClusterError('CANCELLED', { what: 'the rebalance' })
    await deps.policy.catchUp(options)
    const counts = await arrivals.count(options)
    const { moved, reverted = 0 } = counts
    if (!isMoving || moved !== last.moved) last = { moved, at: clock.monotonic(), unfit: new PinTally().result }
    else if (clock.monotonic() - last.at >= REPLAN_MS)
      last = { moved, unfit: (await plan(deps, { ...options, checksRoom: true })).stuck, at: clock.monotonic() }
    const scope = { arrivals, sources, isMoving }
    const { pending, sample, stuck } = await transfersOf(deps, scope, new PinTally(last.unfit), options)
    // The coordinator has a plan of its own, which may be longer than the one made here.
    const left =
      isMoving && (count > 0 || isRunning) ? Math.max(1, Math.max(0, count - moved - reverted) + pending) : pending
    const progress = estimator.fieldOf({
      ...sample,
      bytes: sample.bytes + (isMoving ? Math.max(0, bytes - arrivals.bytes) : 0),
    })
    // A move may have been reverted since the count above.
    const outcome = left === 0 ? await arrivals.count(options) : counts
    yield [{ ...outcome, left, peers, ...progress, ...(stuck.count > 0 && { stuck }) }]
    if (left === 0) return
  }
}

async function plan(deps: MoveDeps, options: AbortOptions & { checksRoom?: boolean }) {
  using survey = await deps.replicas.survey(options)
  return await planRebalance(deps, survey, options)
}

/**
 * Counts the pins whose move is not complete. Such a pin existed before the rebalance, and its new peer has not
 * confirmed a replica yet. While the rebalance is running, the other copies that the reconciler plans count too.
 */
async function transfersOf(
  deps: MoveDeps,
  { arrivals, sources, isMoving }: { arrivals: Arrivals; sources: readonly PeerId[]; isMoving: boolean },
  stuck: PinTally,
  options: AbortOptions,
) {
  using survey = await deps.replicas.survey(options)
  // The peer that a pin is moving away from keeps its replica until the move completes. While that peer is down, it
  // cannot report the replica.
  const isSourceDown = [...survey.reports.values()].some(
    ({ peer, confirms }) => !confirms && (sources.includes(peer) || isExpectedBack(deps, peer)),
  )
  const planner = new Planner(deps, survey)
  const backlog = new PendingCopies(deps)
  const isOld = ({ pin }: ObservedPin) => !isEverywhere(pin) && arrivals.isOld(pin)
  // A move rewrites the pin, so its holders check their replicas again, and confirm none meanwhile.
  const isBeingChecked = ({ pin, replicas }: ObservedPin) =>
    (hasSurplus(pin) || arrivals.hasNewPeer(pin)) && [...replicas.values()].includes('unchecked')
  const mayHaveSource = (observed: ObservedPin) => confirmedOf(observed) > 0 || isSourceDown || isBeingChecked(observed)
  let started = 0
  for await (const chunk of survey.exceptions()) {
    const old = chunk.filter((observed) => isOld(observed) && mayHaveSource(observed))
    await backlog.addPlanned(old, isMoving ? planner : undefined, options)
    for (const observed of old) {
      if (!isUnderWay(observed, planner, survey.domains)) continue
      started++
      const targets = stayingOf(observed.pin, survey.domains)
      const obstacle = obstacleOf(survey, observed, targets, targets.length)
      if (obstacle !== undefined) stuck.add(observed.pin, obstacle)
    }
  }
  return { pending: started + backlog.waiting.pins, sample: backlog.sample, stuck: stuck.result }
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
