import { type AbortOptions, ClusterError, isOneOf, type PeerId, type PeerRemoval } from '@cluster/interface'
import { NEVER_EXPIRES } from '../membership/peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { assertNotNeeded, DepartureProgress } from './drain.ts'
import { assessDeparture, type Departure, type DepartureOptions } from './reconciler/departure.ts'
import { assertNoLastReplica, readAnyRemaining } from './reconciler/departure-check.ts'
import { expel } from './reconciler/leave.ts'
import { probeOtherVoters, removalRefusal } from './reconciler/obstacles.ts'
import type { Reconciler } from './reconciler/reconciler.ts'
import { polls } from './watch.ts'

/** A forced removal waits at most this long for reallocations, which may be limited. The reconciler continues afterwards. */
const FORCED_WAIT_MS = 10_000
const LAST_STEP =
  'uploads to or through the leaving peer must finish, and then the other members read the replicas that remain'
const LAST_STEP_NOTICE_MS = 5_000
/**
 * The admin states that a removal sets on the departing peer. `evict` stays set after the removal, so that pins still
 * allocated to that peer are reallocated even with `disable_repinning`.
 */
const LEAVE_STATES = ['drain', 'leave', 'evict'] as const

export interface RemovalOptions extends AbortOptions {
  /** Removes the peer without waiting until other peers have copied its pins, even if pins lose their last replica. */
  readonly isForced?: boolean
  /**
   * Allows the removal even if fewer peers remain than a pin's minimum replication factor, as Go does. All remaining
   * peers must then hold that pin.
   */
  readonly isLenient?: boolean
}

/** Removes a peer for the Go-compatible API calls, which report no progress. */
export async function removePeer(
  deps: PlacementDeps,
  reconciler: Reconciler,
  peer: PeerId,
  options: AbortOptions = {},
): Promise<void> {
  for await (const _ of removalOf(deps, reconciler, peer, { ...options, isLenient: true }));
}

/**
 * Marks a peer as leaving, and yields progress updates until the reconciler has removed the peer. The removal continues
 * even if this call is interrupted. An unreachable peer is removed without waiting for new replicas, unless it is leaving
 * already. As in Go, removing a non-member succeeds. Throws LAST_PEER, LAST_REPLICA, PEER_NEEDED, QUORUM_NEEDED,
 * CANCELLED, NO_MEMBERSHIP.
 */
export async function* removalOf(
  deps: PlacementDeps,
  reconciler: Reconciler,
  peer: PeerId,
  { isForced = false, isLenient = false, ...options }: RemovalOptions = {},
): AsyncIterable<readonly PeerRemoval[]> {
  const { peerSet, adminStates, logger } = deps
  if (!deps.policy.changesMembers) throw new ClusterError('NO_MEMBERSHIP', {})
  if (peerSet.storagePeers().length === 1 && peerSet.storagePeers()[0] === peer) throw new ClusterError('LAST_PEER', {})
  const how = { ...options, isLenient }
  await deps.policy.catchUp(options)
  if (!peerSet.storagePeers().includes(peer)) {
    // Clean up any admin records and addresses left from a former member.
    await expel(deps, peer, options)
    logger.warn('the peer to remove is not a member', { peer })
    yield [{ isRemoved: true, wasMember: false, moved: 0, pending: 0, short: 0, why: '' }]
    return
  }
  // If a removal of `peer` is already in progress, only report its progress. A removal that has begun does not fail on
  // the checks below: it waits until they pass.
  const isWatching = !isForced && adminStates.has('leave', peer)
  let first = await assess(deps, peer, { ...how, readsAll: true })
  if (!isWatching && first.refusal !== undefined) throw first.refusal
  if (!isForced && !first.isReachable) first = await untilDownOrReachable(deps, peer, first, how)
  if (!isForced && !first.isReachable) await assertNoLastReplica(deps, peer, first.departure, options)
  if (!isForced && !isWatching && !first.isReachable) first = yield* untilOthersAreRead(deps, peer, first, how)
  const isAbrupt = isForced || (!isWatching && !first.isReachable)
  if (!isWatching && !isAbrupt && !isLenient) assertNotNeeded(peer, first.departure)
  const unset = LEAVE_STATES.filter((what) => !adminStates.has(what, peer))
  try {
    yield* depart(deps, reconciler, peer, { first, isAbrupt, isForced, isLenient, ...options })
  } catch (err) {
    // Cancel the pending removal. Otherwise the peer would be removed later, as soon as the obstacle is gone, although
    // the caller got an error.
    if (isOneOf(err, ['QUORUM_NEEDED', 'LAST_REPLICA'])) await withdraw(deps, peer, unset)
    throw err
  }
}

/** Waits until a second peer agrees that `peer` is down, or its ping expires. Throws if only a link is broken. */
async function untilDownOrReachable(
  deps: PlacementDeps,
  peer: PeerId,
  first: Assessment,
  options: DepartureOptions,
): Promise<Assessment> {
  const { connectivity } = deps
  let hasWaited = false
  for await (const _ of polls(deps, options)) {
    if (connectivity.isUpBehindBrokenLink(peer)) {
      const why = `peer ${peer} is up, but this peer cannot reach it. Repair that link, or send the command to a peer that reaches it`
      throw new ClusterError('BAD_REQUEST', { why })
    }
    if (!connectivity.mayBeBehindBrokenLink(peer)) break
    hasWaited = true
  }
  return hasWaited ? assess(deps, peer, { ...options, readsAll: true }) : first
}

/** Has one other replica of each pin of an unreachable peer read, and returns the assessment after that. */
async function* untilOthersAreRead(
  deps: PlacementDeps,
  peer: PeerId,
  first: Assessment,
  options: DepartureOptions,
): AsyncGenerator<readonly PeerRemoval[], Assessment> {
  let seen = first
  for await (const _ of polls(deps, options)) {
    using survey = await deps.replicas.survey(options)
    const { left, failed } = await readAnyRemaining(deps, survey, peer, options)
    const reading = left + failed
    // A failed read may have shown that the peer has a last replica after all.
    if (failed > 0 || left === 0) seen = await assess(deps, peer, { ...options, readsAll: true })
    if (!seen.isReachable) await assertNoLastReplica(deps, peer, seen.departure, options)
    if (reading === 0 || seen.isReachable) break
    yield [{ isRemoved: false, moved: 0, pending: reading, reading, short: 0, why: '' }]
  }
  return seen
}

async function withdraw(
  { adminStates }: PlacementDeps,
  peer: PeerId,
  states: readonly (typeof LEAVE_STATES)[number][],
) {
  for (const what of states.toReversed()) if (adminStates.has(what, peer)) await adminStates.set(what, peer, 0)
}

async function* depart(
  deps: PlacementDeps,
  { left }: Reconciler,
  peer: PeerId,
  {
    first,
    isAbrupt,
    isForced,
    isLenient,
    ...options
  }: { first: Assessment; isAbrupt: boolean; isForced: boolean; isLenient: boolean } & AbortOptions,
): AsyncIterable<readonly PeerRemoval[]> {
  const { adminStates, self } = deps
  const how = { ...options, isLenient }
  const progress = new DepartureProgress(first.departure)
  let warning = isAbrupt ? { lastReplicas: first.departure.lastReplicas } : {}
  if (isAbrupt) yield [{ ...progress.of(first.departure), moved: 0, isRemoved: false, ...warning }]

  for (const what of LEAVE_STATES) await adminStates.set(what, peer, NEVER_EXPIRES, { isLenient })
  const isRemoved = isAbrupt && !first.isReachable
  if (isRemoved) {
    // `assess` also exchanges admin records with the other members. So if two peers are being removed concurrently, at
    // least one of the removals learns about the other.
    await deps.policy.catchUp(options)
    const { departure } = await assess(deps, peer, { ...how, readsAll: true })
    if (!isForced) await assertNoLastReplica(deps, peer, departure, options)
    warning = { lastReplicas: departure.lastReplicas }
    yield [{ ...progress.of(departure), isRemoved: false, ...warning }]
    await expel(deps, peer, options)
  }
  const steps = isAbrupt ? abruptly(deps, peer, how) : gracefully(deps, peer, how)
  for await (const { departure, waitingFor } of peer === self ? until(left, steps) : steps) {
    // Refresh the warning about last replicas: the departing peer may have received more pins, or the other peers that
    // hold its pins may now be leaving too.
    if (isAbrupt && !isRemoved) warning = { lastReplicas: departure.lastReplicas }
    const unread = isAbrupt ? 0 : deps.replicas.departureReads.left(peer)
    yield [
      { ...progress.of(departure, unread), isRemoved, ...warning, ...(waitingFor !== undefined && { waitingFor }) },
    ]
  }
  const { short, why } = progress.of(first.departure)
  const moved = Math.max(0, progress.allocated - short)
  yield [{ isRemoved: true, moved, pending: isAbrupt ? moved : 0, short, why, ...warning }]
}

/**
 * Implements `leave_on_shutdown`. If this peer cannot leave in time, it stays a member, and returns to the admin state
 * (such as drained or active) that it had before.
 */
export async function leaveOrStay(deps: PlacementDeps, reconciler: Reconciler, options: AbortOptions): Promise<void> {
  const { self, adminStates } = deps
  const unset = LEAVE_STATES.filter((what) => !adminStates.has(what, self))
  let last: PeerRemoval | undefined
  try {
    for await ([last] of removalOf(deps, reconciler, self, { ...options, isLenient: true }));
  } catch (err) {
    await withdraw(deps, self, unset)
    if (last === undefined || !options.signal?.aborted) throw err
    const why = last.waitingFor ?? `other peers have not confirmed ${last.pending} of its pins in time`
    throw new ClusterError(
      'BAD_REQUEST',
      { why: `${why}. Start this peer again, then remove it with \`ipfs-cluster-ctl peers rm\`` },
      { cause: err },
    )
  }
}

interface Assessment {
  readonly departure: Departure
  readonly isReachable: boolean
  /** The error to throw if the cluster would have no quorum without the departing peer. */
  readonly refusal: ClusterError | undefined
  readonly waitingFor: string | undefined
}

async function assess(deps: PlacementDeps, peer: PeerId, options: DepartureOptions): Promise<Assessment> {
  using survey = await deps.replicas.survey(options)
  const departure = await assessDeparture(deps, survey, peer, options)
  const report = survey.reports.get(peer)
  const notConfirming = report?.confirms === false ? `${peer} confirms no replicas: ${report.error}` : undefined
  const indirect = options.readsAll ? await probeOtherVoters(deps, survey, peer, options) : []
  const refusal = removalRefusal(deps, survey, peer, indirect)
  const unreached = deps.connectivity
    .reportOf(peer)
    ?.unreachable?.find((other) => survey.reports.get(other)?.isReachable)
  const brokenLink = unreached && `${peer} cannot reach ${unreached}, whose replicas it may have to confirm`
  return {
    departure,
    isReachable: report?.isReachable === true,
    refusal,
    waitingFor: refusal?.message ?? notConfirming ?? brokenLink,
  }
}

async function* gracefully(deps: PlacementDeps, peer: PeerId, options: DepartureOptions): AsyncIterable<Assessment> {
  const { peerSet, adminStates, clock } = deps
  let busyAt = clock.monotonic()
  for await (const _ of polls(deps, options)) {
    if (peerSet.storagePeers().includes(peer)) {
      const seen = await assess(deps, peer, options)
      if (seen.departure.uncovered.count + seen.departure.movable > 0) busyAt = clock.monotonic()
      const lastStep = clock.monotonic() - busyAt >= LAST_STEP_NOTICE_MS ? LAST_STEP : undefined
      yield { ...seen, waitingFor: seen.waitingFor ?? lastStep }
    }
    // If this peer is removing itself, it can no longer catch up with the log once it has left. Skip that step and keep
    // polling until the reconciler's `left` promise ends this loop.
    if (peer === deps.self && !peerSet.storagePeers().includes(peer)) continue
    // Catch up first, because the local peerset may reflect a log entry that is not committed yet.
    await deps.policy.catchUp(options)
    if (!peerSet.storagePeers().includes(peer)) return await expel(deps, peer, options)
    if (!adminStates.has('leave', peer)) throw new ClusterError('CANCELLED', { what: `the removal of ${peer}` })
  }
}

/** Removes a peer as soon as its pins have been reallocated where possible, without waiting for the new replicas. */
async function* abruptly(deps: PlacementDeps, peer: PeerId, options: DepartureOptions): AsyncIterable<Assessment> {
  const until = deps.clock.monotonic() + FORCED_WAIT_MS
  for await (const _ of polls(deps, options)) {
    const seen = await assess(deps, peer, options)
    const { departure, refusal } = seen
    if (refusal !== undefined) throw refusal
    yield { ...seen, waitingFor: undefined }
    const isDone = departure.movable === departure.arriving || departure.backlog.isPaused
    if (isDone || deps.clock.monotonic() >= until) return await expel(deps, peer, options)
    await deps.policy.catchUp(options)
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
