import { type AbortOptions, type CidText, ClusterError, type PeerId, type Pin } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { RoundOptions } from '../../holdings/departure-reads.ts'
import { type ConfirmOptions, isCovered } from '../../holdings/guard.ts'
import type { ObservedPin } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import type { MoveDeps } from '../deps.ts'
import { PinTally } from './blocked-pins.ts'
import { type Departure, type DepartureOptions, EXAMINED_MAX, isOnDisk, remainingHolders } from './departure.ts'

/**
 * While new pins keep arriving, some are always still replicating. `SETTLE_ROUNDS` and `SETTLE_MS` limit how long a
 * drain or removal waits for such pins in one check.
 */
const SETTLE_ROUNDS = 6
const SETTLE_MS = 500
const SETTLE_CONCURRENCY = 16

/**
 * Catches up with the raft log, and then asks every member to report its replicas. Before replying, each member
 * compares the pinset with the pins in its IPFS node.
 */
export async function verifiedSurvey(deps: MoveDeps, options: AbortOptions): Promise<Survey> {
  await deps.policy.catchUp(options)
  return deps.holdings.survey({ ...options, isVerified: true })
}

/**
 * Continues to read the replicas that would remain of a departing peer's pins. Pins with too few listed replicas are
 * skipped: `assessDeparture` counts those.
 */
export async function readRemaining({ holdings }: MoveDeps, survey: Survey, options: RoundOptions) {
  const gone = [options.without, ...(options.dropping ?? [])]
  async function* covered() {
    for await (const chunk of survey.all())
      yield chunk.filter(
        (each) =>
          gone.some((peer) => isOnDisk(holdings.guard, each, peer)) &&
          isCovered(holdings.guard.observed(each, options)),
      )
  }
  return holdings.departureReads.round(covered(), options)
}

/**
 * Continues to read one other replica of each pin of a peer that is down. Unlike `readRemaining`, it falls back to the
 * replicas on draining peers and from former allocations, and throws LAST_REPLICA if those cannot be read.
 */
export async function readAnyRemaining(deps: MoveDeps, survey: Survey, peer: PeerId, options: AbortOptions) {
  const { guard, keptContentReads } = deps.holdings
  const how = { ...options, without: peer, needsOne: true }
  const fallbackOf = (observed: ObservedPin): readonly ObservedPin[] => {
    if (!isOnDisk(guard, observed, peer) || isCovered(guard.observed(observed, how))) return []
    const allocations = remainingHolders(deps, observed, [peer])
    // A Go peer cannot be made to read, so its list is believed.
    if (allocations.length === 0 || allocations.some((holder) => survey.reports.get(holder)?.kind === 'go')) return []
    return [
      { pin: { ...observed.pin, allocations }, replicas: new Map(allocations.map((holder) => [holder, 'pinned'])) },
    ]
  }
  async function* fallbacks() {
    for await (const chunk of survey.exceptions()) yield chunk.flatMap(fallbackOf)
  }
  const unreadable = new PinTally()
  const rest = await keptContentReads.round(fallbacks(), {
    ...how,
    onFailed: (pin) => unreadable.add(pin, 'unreadable'),
  })
  const { count, examples } = unreadable.result
  if (count > 0) throw new ClusterError('LAST_REPLICA', { peer, pins: count, cids: examples.map(({ cid }) => cid) })
  const { left, failed } = await readRemaining(deps, survey, how)
  return { left: left + rest.left, failed }
}

/**
 * Whether the cluster can do without the peer's replicas, given the `Departure` that was assessed from `survey`. Each of
 * its pins must have enough replicas on other peers, and those must have been read.
 *
 * Pins that are still being fetched or read get a few seconds. Starting over instead would never end under steady
 * writes, because the next check would find newer pins in the same state.
 */
export async function settles(
  deps: MoveDeps,
  survey: Survey,
  peer: PeerId,
  { uncovered, waiting, stuck }: Departure,
  options: DepartureOptions,
): Promise<boolean> {
  const how = { ...options, without: peer }
  // The two waits share one limit, since a Go peer goes on accepting content that this check does not see.
  const budget = { rounds: SETTLE_ROUNDS }
  if (uncovered.count > waiting.length || stuck.count > 0) return false
  if (!(await becomeCovered(deps, waiting, how, budget))) return false
  const unconfirmed: CidText[] = []
  const recheck = ({ cid }: Pin) => {
    if (unconfirmed.length < EXAMINED_MAX) unconfirmed.push(cid)
  }
  const { left, failed } = await readRemaining(deps, survey, { ...how, onFailed: recheck, onReading: recheck })
  return left + failed === unconfirmed.length && becomeCovered(deps, unconfirmed, how, budget)
}

/** Throws LAST_REPLICA if the peer may have one. New pins get a few seconds to reach another peer. */
export async function assertNoLastReplica(
  deps: MoveDeps,
  peer: PeerId,
  { lastReplicas: { count, examples }, uncovered, waiting }: Departure,
  options: AbortOptions,
): Promise<void> {
  const cids = examples.map(({ cid }) => cid)
  const suspects = count === cids.length ? cids : uncovered.count === waiting.length ? waiting : undefined
  if (suspects === undefined || !(await becomeCovered(deps, suspects, { ...options, without: peer, needsOne: true })))
    throw new ClusterError('LAST_REPLICA', { peer, pins: count, cids })
}

async function becomeCovered(
  { state, holdings, clock }: MoveDeps,
  cids: readonly CidText[],
  options: ConfirmOptions,
  budget = { rounds: SETTLE_ROUNDS },
): Promise<boolean> {
  const ifOpen = async (cid: CidText) => {
    const pin = await state.get(cid)
    return pin === undefined || isCovered(await holdings.guard.confirm(pin, options)) ? [] : [cid]
  }
  const openOf = async (some: readonly CidText[]) => (await Promise.all(some.map(ifOpen))).flat()
  // Check a few pins at a time: the first that still lacks replicas after the last round makes the result false.
  for (let at = 0; at < cids.length; at += SETTLE_CONCURRENCY) {
    let open = await openOf(cids.slice(at, at + SETTLE_CONCURRENCY))
    while (open.length > 0) {
      if (budget.rounds-- === 0) return false
      await pause(clock, SETTLE_MS, options.signal)
      open = await openOf(open)
    }
  }
  return true
}
