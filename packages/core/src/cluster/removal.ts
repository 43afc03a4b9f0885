import { type AbortOptions, ClusterError, isClusterError, type PeerId, type PeerRemoval } from '@cluster/interface'
import { assessDeparture, type Departure, type DepartureOptions } from '../reconciler/departure.ts'
import { expel } from '../reconciler/leave.ts'
import { removalRefusal } from '../reconciler/obstacles.ts'
import type { Reconciler } from '../reconciler/reconciler.ts'
import { FOR_GOOD } from './admin-states.ts'
import type { ClusterDeps } from './deps.ts'
import { DepartureProgress, mustNotBeNeeded } from './drain.ts'
import { catchUp } from './pin.ts'
import { looks } from './watch.ts'

/** A forced removal waits no longer for the next pin to get its new peer. The reconciler goes on afterwards. */
const NO_PROGRESS_MS = 30_000
const LAST_STEP = 'uploads that the peer takes part in have to end, and then all members verify their replicas'
const LAST_STEP_NOTICE_MS = 5_000
/** `evict` outlives the membership, so that the remaining pins are moved even with `disable_repinning`. */
const NOTES = ['drain', 'leave', 'evict'] as const

export interface RemovalOptions extends AbortOptions {
  /** Removes the peer without waiting for replicas. */
  readonly isForced?: boolean
  /** Accepts that fewer peers remain than a pin's minimum, as Go does. All that remain must hold the pin. */
  readonly isLenient?: boolean
}

/** For the calls of Go, which report no progress. */
export async function removePeer(
  deps: ClusterDeps,
  reconciler: Reconciler,
  peer: PeerId,
  options: AbortOptions = {},
): Promise<void> {
  for await (const [progress] of removalOf(deps, reconciler, peer, { ...options, isLenient: true })) {
    const last = progress?.lastReplicas
    if (last?.count && !progress?.isRemoved)
      deps.logger.warn('the peer that is removed may have the last replica of pins', { peer, ...last })
  }
}

/**
 * Marks a peer as leaving, and watches until the reconciler has removed it, which it does even if this is interrupted. An
 * unreachable peer is removed at once. As in Go, it succeeds for a peer that is no member. Throws LAST_PEER, PEER_NEEDED,
 * QUORUM_NEEDED, CANCELLED.
 */
export async function* removalOf(
  deps: ClusterDeps,
  reconciler: Reconciler,
  peer: PeerId,
  { isForced = false, isLenient = false, ...options }: RemovalOptions = {},
): AsyncIterable<readonly PeerRemoval[]> {
  const { consensus, adminStates, logger } = deps
  if (consensus.peers().length === 1 && consensus.peers()[0] === peer) throw new ClusterError('LAST_PEER', {})
  const how = { ...options, isLenient }
  await catchUp(deps, options)
  if (!consensus.peers().includes(peer)) {
    // A former member may still have notes and addresses here.
    await expel(deps, peer, options)
    logger.warn('the peer to remove is not a member', { peer })
    yield [{ isRemoved: true, wasMember: false, moved: 0, pending: 0, short: 0, why: '' }]
    return
  }
  const first = await look(deps, peer, { ...how, readsAll: true })
  const isAbrupt = isForced || !first.isReachable
  // A graceful removal that is under way waits for what it lacks, and this call only watches it.
  const isWatching = !isAbrupt && adminStates.has('leave', peer)
  if (!isWatching && first.refusal !== undefined) throw first.refusal
  if (!isWatching && !isAbrupt && !isLenient) mustNotBeNeeded(peer, first.departure)
  const unsaid = NOTES.filter((what) => !adminStates.has(what, peer))
  try {
    yield* depart(deps, reconciler, peer, { first, isAbrupt, isLenient, ...options })
  } catch (err) {
    // Otherwise the peer would leave as soon as the quorum allows it, although the caller was told that it stays.
    if (isClusterError(err, 'QUORUM_NEEDED')) await withdraw(deps, peer, unsaid)
    throw err
  }
}

async function withdraw({ adminStates }: ClusterDeps, peer: PeerId, notes: readonly (typeof NOTES)[number][]) {
  for (const what of notes.toReversed()) if (adminStates.has(what, peer)) await adminStates.say(what, peer, 0)
}

async function* depart(
  deps: ClusterDeps,
  { left }: Reconciler,
  peer: PeerId,
  { first, isAbrupt, isLenient, ...options }: { first: Look; isAbrupt: boolean; isLenient: boolean } & AbortOptions,
): AsyncIterable<readonly PeerRemoval[]> {
  const { adminStates, self } = deps
  const how = { ...options, isLenient }
  const progress = new DepartureProgress(first.departure)
  let warning = isAbrupt ? { lastReplicas: first.departure.lastReplicas } : {}
  if (isAbrupt) yield [{ ...progress.of(first.departure), moved: 0, isRemoved: false, ...warning }]

  for (const what of NOTES) await adminStates.say(what, peer, FOR_GOOD, { isLenient })
  if (!first.isReachable) {
    // This survey exchanges the notes. So of two removals at once, at least one does not count on the other peer.
    await catchUp(deps, options)
    const { departure } = await look(deps, peer, { ...how, readsAll: true })
    warning = { lastReplicas: departure.lastReplicas }
    yield [{ ...progress.of(departure), isRemoved: false, ...warning }]
    await expel(deps, peer, options)
  }
  const steps = isAbrupt ? abruptly(deps, peer, how) : gracefully(deps, peer, how)
  for await (const { departure, waitingFor } of peer === self ? until(left, steps) : steps) {
    const isRemoved = !first.isReachable
    // Pins may have arrived since the first warning, or the other holders may be leaving by now.
    if (isAbrupt && !isRemoved) warning = { lastReplicas: departure.lastReplicas }
    yield [{ ...progress.of(departure), isRemoved, ...warning, ...(waitingFor !== undefined && { waitingFor }) }]
  }
  const { short, why } = progress.of(first.departure)
  const moved = Math.max(0, progress.allocated - short)
  yield [{ isRemoved: true, moved, pending: isAbrupt ? moved : 0, short, why, ...warning }]
}

/** For a peer that leaves when it is stopped. If it cannot leave in time, it remains a member as it was. */
export async function leaveOrStay(deps: ClusterDeps, reconciler: Reconciler, options: AbortOptions): Promise<void> {
  const { self, adminStates } = deps
  const unsaid = NOTES.filter((what) => !adminStates.has(what, self))
  let last: PeerRemoval | undefined
  try {
    for await ([last] of removalOf(deps, reconciler, self, { ...options, isLenient: true }));
  } catch (err) {
    await withdraw(deps, self, unsaid)
    if (last === undefined || !options.signal?.aborted) throw err
    const why = last.waitingFor ?? `the others have not confirmed ${last.pending} of its pins in time`
    throw new ClusterError(
      'BAD_REQUEST',
      { why: `${why}. Start it again and run \`ipfs-cluster-ctl peers rm\`` },
      { cause: err },
    )
  }
}

interface Look {
  readonly departure: Departure
  readonly isReachable: boolean
  /** Set if the cluster would have no quorum without the peer. */
  readonly refusal: ClusterError | undefined
  readonly waitingFor: string | undefined
}

async function look(deps: ClusterDeps, peer: PeerId, options: DepartureOptions): Promise<Look> {
  using survey = await deps.replicas.survey(options)
  const departure = await assessDeparture(deps, survey, peer, options)
  const report = survey.reports.get(peer)
  const silence = report?.confirms === false ? `${peer} confirms no replicas: ${report.error}` : undefined
  const refusal = removalRefusal(deps.consensus, survey, peer)
  return { departure, isReachable: report?.isReachable === true, refusal, waitingFor: refusal?.message ?? silence }
}

async function* gracefully(deps: ClusterDeps, peer: PeerId, options: DepartureOptions): AsyncIterable<Look> {
  const { consensus, adminStates, clock } = deps
  let busyAt = clock.monotonic()
  for await (const _ of looks(deps, options)) {
    if (consensus.peers().includes(peer)) {
      const seen = await look(deps, peer, options)
      if (seen.departure.uncovered.count + seen.departure.movable > 0) busyAt = clock.monotonic()
      const lastStep = clock.monotonic() - busyAt >= LAST_STEP_NOTICE_MS ? LAST_STEP : undefined
      yield { ...seen, waitingFor: seen.waitingFor ?? lastStep }
    }
    // This peer stops when it has left, so it learns of its own removal from the reconciler.
    if (peer === deps.self && !consensus.peers().includes(peer)) continue
    // The peerset may have changed in an entry that is not committed yet.
    await catchUp(deps, options)
    if (!consensus.peers().includes(peer)) return await expel(deps, peer, options)
    if (!adminStates.has('leave', peer)) throw new ClusterError('CANCELLED', { what: `the removal of ${peer}` })
  }
}

/** Waits only until the pins have their new peers, as far as there are any. */
async function* abruptly(deps: ClusterDeps, peer: PeerId, options: DepartureOptions): AsyncIterable<Look> {
  let fewest = { movable: Number.POSITIVE_INFINITY, at: 0 }
  for await (const _ of looks(deps, options)) {
    const seen = await look(deps, peer, options)
    const { departure, refusal } = seen
    if (refusal !== undefined) throw refusal
    yield { ...seen, waitingFor: undefined }
    const now = deps.clock.monotonic()
    if (departure.movable < fewest.movable) fewest = { movable: departure.movable, at: now }
    if (departure.movable === 0 || now - fewest.at >= NO_PROGRESS_MS) return await expel(deps, peer, options)
    await catchUp(deps, options)
  }
}

/** Ends the iteration as soon as `done` resolves, even in the middle of a step. */
async function* until<T>(done: Promise<void>, steps: AsyncIterable<T>): AsyncIterable<T> {
  const iterator = steps[Symbol.asyncIterator]()
  const ended = done.then((): IteratorResult<T> => ({ done: true, value: undefined }))
  for (;;) {
    const step = await Promise.race([ended, iterator.next()])
    if (step.done) return
    yield step.value
  }
}
