import {
  type AbortOptions,
  ClusterError,
  isEverywhere,
  type PeerId,
  type Rebalance,
  type UnixNanos,
} from '@cluster/interface'
import { catchUp } from '../common/consensus.ts'
import { now } from '../common/time.ts'
import { NEVER_EXPIRES, WHOLE_CLUSTER } from '../peers/index.ts'
import { confirmedOf } from '../replicas/observed.ts'
import type { MoveDeps } from './deps.ts'
import { PinTally } from './reconciler/blocked-pins.ts'
import { obstacleOf } from './reconciler/obstacles.ts'
import { factorsOf } from './reconciler/plan.ts'
import { REBALANCE_PER_SECOND, REPLAN_MS } from './reconciler/rebalancer.ts'
import { isExpectedBack, pinsPerPeer, planRebalance } from './reconciler/rebalancing.ts'
import { polls } from './watch.ts'

export interface RebalanceOptions extends AbortOptions {
  /** Only reports the planned moves. */
  readonly isDryRun?: boolean
  /** Maximum number of pins that are moved per second. */
  readonly perSecond?: number
}

/**
 * Asks the reconciler to move pins to underloaded peers (those with few pins relative to their capacity), and reports
 * progress until the new replicas exist. If this call is interrupted, the reconciler continues.
 */
export async function* rebalance(
  deps: MoveDeps,
  { isDryRun = false, perSecond = REBALANCE_PER_SECOND, ...options }: RebalanceOptions = {},
): AsyncIterable<readonly Rebalance[]> {
  const { adminStates, clock } = deps
  await catchUp(deps, options)
  const startedAt = now(clock)
  const { count, peers } = await plan(deps, options)
  if (isDryRun || count > 0) yield [{ moved: 0, left: count, peers }]
  if (isDryRun) return
  if (count > 0) await adminStates.set('rebalance', WHOLE_CLUSTER, NEVER_EXPIRES, { perSecond })

  const receivers = peers.filter(({ pins, planned }) => planned > pins)
  const sources = peers.flatMap(({ peer, pins, planned }) => (planned < pins ? [peer] : []))
  let last = { moved: 0, at: clock.monotonic(), unfit: new PinTally().result }
  for await (const _ of polls(deps, options)) {
    const isMoving = adminStates.has('rebalance', WHOLE_CLUSTER)
    const isCancelled = adminStates.records.some((record) => record.what === 'rebalance' && record.isCancelled)
    if (count > 0 && isCancelled) throw new ClusterError('CANCELLED', { what: 'the rebalance' })
    await catchUp(deps, options)
    const pinsNow = await pinsPerPeer(
      deps,
      receivers.map(({ peer }) => peer),
      options,
    )
    const gained = receivers.reduce((sum, { peer, pins }) => sum + Math.max(0, (pinsNow.get(peer) ?? 0) - pins), 0)
    const moved = Math.min(count, gained)
    if (!isMoving || moved !== last.moved) last = { moved, at: clock.monotonic(), unfit: new PinTally().result }
    else if (clock.monotonic() - last.at >= REPLAN_MS)
      last = { moved, unfit: (await plan(deps, { ...options, checksRoom: true })).stuck, at: clock.monotonic() }
    const { copying, stuck } = await transfersOf(deps, { startedAt, sources }, new PinTally(last.unfit), options)
    const left = (isMoving ? Math.max(1, count - moved) : 0) + copying
    yield [{ moved, left, peers, ...(stuck.count > 0 && { stuck }) }]
    if (left === 0) return
  }
}

async function plan(deps: MoveDeps, options: AbortOptions & { checksRoom?: boolean }) {
  using survey = await deps.replicas.survey(options)
  return await planRebalance(deps, survey, options)
}

/**
 * Counts the pins that are still being copied to a new peer. Such a pin existed before the rebalance, and its new peer
 * has not confirmed a replica yet.
 */
async function transfersOf(
  deps: MoveDeps,
  { startedAt, sources }: { startedAt: UnixNanos; sources: readonly PeerId[] },
  stuck: PinTally,
  options: AbortOptions,
) {
  using survey = await deps.replicas.survey(options)
  // The peer that a pin is moving away from keeps its replica until the move completes. While that peer is down, it
  // cannot report the replica.
  const isSourceDown = [...survey.reports.values()].some(
    ({ peer, confirms }) => !confirms && (sources.includes(peer) || isExpectedBack(deps, peer)),
  )
  let copying = 0
  for await (const chunk of survey.exceptions()) {
    for (const observed of chunk) {
      const { pin, replicas } = observed
      if (isEverywhere(pin) || (pin.timestamp ?? 0n) > startedAt) continue
      if (confirmedOf(observed) === 0 && !isSourceDown) continue
      const targets = pin.allocations.slice(0, factorsOf(pin).max)
      const isRetained = [...replicas.values()].includes('retained')
      const isOpen = (peer: string) => {
        const state = replicas.get(peer) ?? 'unknown'
        // If an allocated peer is down, its state is unknown. Assume that the pin is still moving to that peer only if
        // a previously allocated peer still keeps a replica.
        return state === 'unknown' ? isRetained : state !== 'pinned'
      }
      if (!targets.some(isOpen)) continue
      copying++
      const obstacle = obstacleOf(survey, observed, targets, targets.length)
      if (obstacle !== undefined) stuck.add(pin, obstacle)
    }
  }
  return { copying, stuck: stuck.result }
}
