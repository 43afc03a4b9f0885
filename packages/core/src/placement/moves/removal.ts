import { type AbortOptions, ClusterError, isOneOf, type PeerId, type PeerRemoval, type Stall } from '@cluster/interface'
import type { Survey } from '../../holdings/survey.ts'
import { NEVER_EXPIRES } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'
import { assessDeparture, type Departure, type DepartureOptions } from '../reconciler/departure.ts'
import { assertNoLastReplica } from '../reconciler/departure-check.ts'
import { expel, handoverOf } from '../reconciler/leave.ts'
import { outageOf, probeOtherVoters, removalRefusal } from '../reconciler/obstacles.ts'
import { assertNoOnlyCopy, ONE_COPY_FIX } from '../reconciler/only-copy.ts'
import type { Reconciler } from '../reconciler/reconciler.ts'
import { polls } from '../watch.ts'
import { NOTHING_MOVED, readOtherReplicas } from './dead-peer.ts'
import { assertNotNeeded, DepartureCounter, isUndone, shortageOf } from './departure-count.ts'
import { watchJob } from './job.ts'

/** A forced removal waits at most this long for reallocations, which may be limited. The reconciler continues afterwards. */
const FORCED_WAIT_MS = 10_000
const QUORUM_FIX = 'The removal continues by itself once the other voters can form a quorum.'
const ONLY_COPY: Stall = {
  cause: 'only one of the other peers could keep some of the pins',
  fix: `Add a peer, or let another one take the pins: start it, give it more space, or undo its drain. ${ONE_COPY_FIX}`,
}
/**
 * The admin states that a removal sets on the departing peer. `evict` stays set after the removal, so that pins still
 * allocated to that peer are reallocated even with `disable_repinning`.
 */
const LEAVE_STATES = ['drain', 'leave', 'evict'] as const

interface RemovalOptions extends AbortOptions {
  /** Removes the peer without waiting until other peers have copied its pins, even if pins lose their last replica. */
  readonly isForced?: boolean
  /**
   * Allows the removal even if fewer peers remain than a pin's minimum replication factor, as Go does. All remaining
   * peers must then hold that pin.
   */
  readonly ignoresMinimum?: boolean
  /** Like `ignoresMinimum`, but even if pins are left with a single copy. That copy is still confirmed and read. */
  readonly allowsOneCopy?: boolean
  /** This peer leaves of its own accord, and so may return. */
  readonly isVoluntary?: boolean
}

interface Removal extends RemovalOptions {
  /** Whether the peer was leaving already. */
  readonly hasBegun: boolean
  /** Whether the removal is refused if it would leave a pin with a single copy. */
  readonly keepsTwo: boolean
}

interface Assessment extends Departure {
  readonly isReachable: boolean
  /** The error to throw if the cluster would have no quorum without the departing peer. */
  readonly refusal: ClusterError | undefined
}

/**
 * Marks a peer as leaving, and yields progress updates until it is removed. An unreachable peer is removed without
 * waiting for new replicas, unless it is leaving already. As in Go, removing a non-member succeeds. Throws LAST_PEER,
 * LAST_REPLICA, ONLY_COPY, PEER_NEEDED, QUORUM_NEEDED, CANCELLED, NO_MEMBERSHIP.
 */
export async function* removePeer(
  deps: PlacementDeps,
  { left }: Reconciler,
  peer: PeerId,
  options: RemovalOptions,
): AsyncIterable<readonly PeerRemoval[]> {
  const { adminStates, policy } = deps
  const { isForced = false, allowsOneCopy = false, ignoresMinimum = allowsOneCopy } = options
  assertRemovable(deps, peer)
  await policy.catchUp(options)
  if (!isMember(deps, peer)) {
    yield [await removeNonMember(deps, peer, options)]
    return
  }
  // A removal that has begun does not fail on the checks below: it waits until they pass.
  const hasBegun = !isForced && adminStates.has('leave', peer)
  const keepsTwo = !hasBegun && !isForced && !allowsOneCopy
  const checked = { ...options, hasBegun, keepsTwo }
  let first = await assess(deps, peer, { ...options, readsAll: true })
  if (!hasBegun && first.refusal !== undefined) throw first.refusal
  if (!isForced && !first.isReachable) first = yield* checkUnreachable(deps, peer, first, checked)
  if (keepsTwo) assertNoOnlyCopy(peer, first)
  const isAbrupt = isForced || (!hasBegun && !first.isReachable)
  if (!hasBegun && !isAbrupt && !ignoresMinimum) assertNotNeeded(peer, first)
  const isLenient = needsLeniency(deps, peer, first, options)

  const withdraw = withdrawalOf(deps, peer, options)
  const counter = new DepartureCounter(deps, peer, first)
  let warning = isAbrupt && { lastReplicas: first.lastReplicas }
  try {
    if (warning) yield [{ ...counter.updateOf(first), moved: 0, isRemoved: false, ...warning }]
    await recordDeparture(deps, peer, options)
    for (const what of LEAVE_STATES) await adminStates.set(what, peer, NEVER_EXPIRES, { isLenient })
    const steps: AsyncIterable<PeerRemoval> = isAbrupt
      ? abruptly(deps, peer, counter, first, checked)
      : gracefully(deps, peer, counter, checked)
    for await (const update of peer === deps.self ? until(left, steps) : steps) {
      if (update.lastReplicas) warning = { lastReplicas: update.lastReplicas }
      yield [update]
    }
  } catch (err) {
    // Otherwise the peer would be removed later, as soon as the obstacle is gone, although the caller got an error.
    if (isOneOf(err, ['QUORUM_NEEDED', 'LAST_REPLICA', 'ONLY_COPY'])) await withdraw()
    throw err
  }
  const moved = Math.max(0, counter.total - first.short.count)
  yield [{ isRemoved: true, moved, pending: isAbrupt ? moved : 0, ...shortageOf(first), ...warning }]
}

async function removeNonMember(deps: PlacementDeps, peer: PeerId, options: RemovalOptions): Promise<PeerRemoval> {
  await recordDeparture(deps, peer, options)
  // Clean up any admin records and addresses left from a former member.
  await expel(deps, peer, options)
  deps.logger.warn('the peer to remove is not a member', { peer })
  const isLockedOut = await deps.admissions.isLockedOut(peer)
  return { ...NOTHING_MOVED, isRemoved: true, wasMember: false, ...(isLockedOut && { isLockedOut }) }
}

/** A peer that an administrator is already removing does not leave of its own accord. */
async function recordDeparture(deps: PlacementDeps, peer: PeerId, options: RemovalOptions): Promise<void> {
  const { admissions, adminStates } = deps
  if (!options.isVoluntary) await admissions.recordRemoval(peer, options)
  else if (isMember(deps, peer) && !adminStates.has('leave', peer)) await admissions.recordOwnLeave(options)
}

const isMember = ({ peerSet }: PlacementDeps, peer: PeerId): boolean => peerSet.storagePeers().includes(peer)

/**
 * A lenient handover waits for no second copy, so `ignoresMinimum` gets one only if a pin cannot keep its minimum. A command
 * that resumes watching must not take back what an earlier one has allowed.
 */
function needsLeniency(deps: PlacementDeps, peer: PeerId, { short }: Departure, options: RemovalOptions): boolean {
  const { isForced, allowsOneCopy, ignoresMinimum } = options
  return isForced || allowsOneCopy || (ignoresMinimum && short.count > 0) || handoverOf(deps, peer).isLenient
}

function assertRemovable(deps: PlacementDeps, peer: PeerId): void {
  if (!deps.policy.changesMembers) throw new ClusterError('NO_MEMBERSHIP', {})
  if (deps.peerSet.storagePeers().length === 1 && isMember(deps, peer)) throw new ClusterError('LAST_PEER', {})
}

/** Returns a function that puts the peer back into its present admin state, such as drained or active. */
function withdrawalOf(
  { adminStates, admissions }: PlacementDeps,
  peer: PeerId,
  { isVoluntary }: RemovalOptions,
): () => Promise<void> {
  const unset = LEAVE_STATES.filter((what) => !adminStates.has(what, peer))
  return async () => {
    for (const what of unset.toReversed()) if (adminStates.has(what, peer)) await adminStates.set(what, peer, 0)
    if (!isVoluntary && !adminStates.has('leave', peer)) await admissions.cancelRemoval(peer)
  }
}

/** Throws if only a link to the peer is broken, or if the cluster needs its replicas. Returns the latest assessment. */
async function* checkUnreachable(
  deps: PlacementDeps,
  peer: PeerId,
  first: Assessment,
  { hasBegun, keepsTwo, ...options }: Removal,
): AsyncGenerator<readonly PeerRemoval[], Assessment> {
  // Wait until a second peer agrees that the peer is down, or its ping expires.
  let hasWaited = false
  for await (const _ of polls(deps, options)) {
    if (deps.connectivity.isUpBehindBrokenLink(peer)) {
      const why = `peer ${peer} is up, but this peer cannot reach it. Repair that link, or send the command to a peer that reaches it`
      throw new ClusterError('BAD_REQUEST', { why })
    }
    if (!deps.connectivity.mayBeBehindBrokenLink(peer)) break
    hasWaited = true
  }
  let seen = first
  const isBack = async (isOutdated: boolean) => {
    if (isOutdated) seen = await assess(deps, peer, { ...options, readsAll: true })
    if (!seen.isReachable) await assertNoLastReplica(deps, peer, seen, options)
    // Reading the other replicas can take hours, so refuse before that.
    if (keepsTwo) assertNoOnlyCopy(peer, seen)
    return seen.isReachable
  }
  if (!(await isBack(hasWaited)) && !hasBegun) yield* readOtherReplicas(deps, peer, isBack, options)
  return seen
}

/** Waits until the reconciler has removed the peer, which it does once other peers hold its pins. */
async function* gracefully(deps: PlacementDeps, peer: PeerId, counter: DepartureCounter, options: Removal) {
  if (options.keepsTwo) {
    // `assess` exchanges admin records with the other members. So of two removals that have passed their first checks at
    // the same time, at least one now learns about the other.
    const seen = await assess(deps, peer, { ...options, readsAll: true })
    if (isMember(deps, peer)) assertNoOnlyCopy(peer, seen)
  }
  const job = { ...options, name: `the removal of ${peer}`, isCancelled: () => isUndone(deps, 'leave', peer) }
  for await (const { progressOf } of watchJob(deps, job)) {
    if (isMember(deps, peer)) {
      const handover = handoverOf(deps, peer)
      // If only one peer stays, even pins that all peers hold keep the removal waiting.
      const readsAll = handover.needsTwo && deps.holdings.guard.staying(peer).length < 2
      const seen = await assess(deps, peer, { ...options, ...handover, readsAll })
      const update = counter.updateOf(seen, progressOf, deps.holdings.departureReads.left(peer))
      yield { ...update, isRemoved: false, ...(update.stall && { waitingFor: update.stall.cause }) }
    }
    // A peer that has left cannot catch up with the log any more. The reconciler's `left` ends this loop.
    if (peer === deps.self && !isMember(deps, peer)) continue
    // Catch up first, because the local peerset may reflect a log entry that is not committed yet.
    await deps.policy.catchUp(options)
    if (!isMember(deps, peer)) return await expel(deps, peer, options)
  }
}

/** Removes the peer without waiting for new replicas: a dead one at once, another once its pins have new peers. */
async function* abruptly(
  deps: PlacementDeps,
  peer: PeerId,
  counter: DepartureCounter,
  first: Assessment,
  options: Removal,
) {
  const isRemoved = !first.isReachable
  let { lastReplicas } = first
  if (isRemoved) {
    // `assess` also exchanges admin records with the other members. So if two peers are being removed concurrently, at
    // least one of the removals learns about the other.
    await deps.policy.catchUp(options)
    const seen = await assess(deps, peer, { ...options, readsAll: true })
    if (!options.isForced) await assertNoLastReplica(deps, peer, seen, options)
    if (options.keepsTwo) assertNoOnlyCopy(peer, seen)
    lastReplicas = seen.lastReplicas
    yield { ...counter.updateOf(seen), isRemoved: false, lastReplicas }
    await expel(deps, peer, options)
  }
  const until = deps.clock.monotonic() + FORCED_WAIT_MS
  for await (const { progressOf } of watchJob(deps, { ...options, name: `the removal of ${peer}` })) {
    const seen = await assess(deps, peer, options)
    if (seen.refusal !== undefined) throw seen.refusal
    // The peer may have received more pins, or the other peers that hold its pins may now be leaving too.
    if (!isRemoved) lastReplicas = seen.lastReplicas
    // Nothing holds this removal up.
    const { stall: _, ...update } = counter.updateOf(seen, progressOf)
    yield { ...update, isRemoved, lastReplicas }
    const isDone = seen.movable === seen.arriving || seen.copies.sample.isPaused
    if (isDone || deps.clock.monotonic() >= until) {
      // An undo does not stop this removal, but has ended its record.
      if (isUndone(deps, 'leave', peer)) await recordDeparture(deps, peer, options)
      return await expel(deps, peer, options)
    }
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

async function assess(deps: PlacementDeps, peer: PeerId, options: DepartureOptions): Promise<Assessment> {
  using survey = await deps.holdings.survey(options)
  const { reports } = survey
  const departure = await assessDeparture(deps, survey, peer, options)
  const indirect = options.readsAll ? await probeOtherVoters(deps, survey, [peer], options) : []
  const refusal = removalRefusal(deps, survey, peer, indirect)
  const noQuorum = refusal && { cause: refusal.message, fix: QUORUM_FIX }
  const onlyCopy = options.needsTwo && departure.onlyCopies.count > 0 ? ONLY_COPY : undefined
  const obstacle = noQuorum ?? leaverFault(deps, reports, peer) ?? departure.obstacle ?? onlyCopy
  return { ...departure, obstacle, refusal, isReachable: reports.get(peer)?.isReachable === true }
}

/** A leaving peer checks the other replicas itself, so it must be up and reach their peers. */
function leaverFault({ connectivity }: PlacementDeps, reports: Survey['reports'], peer: PeerId): Stall | undefined {
  const outage = reports.has(peer) && outageOf(reports, peer)
  if (outage) return { ...outage, fix: 'Start that peer and its IPFS node. If it is lost for good, add `--force`.' }
  const other = connectivity.reportOf(peer)?.unreachable?.find((id) => reports.get(id)?.isReachable)
  if (other === undefined) return undefined
  return { cause: `${peer} cannot reach ${other}, whose replicas it may have to confirm`, fix: 'Repair that link.' }
}

/**
 * Implements `leave_on_shutdown`. If this peer cannot leave in time, it stays a member. It may leave a single copy behind,
 * since it stops either way, and as a member it would also take the quorum from the last peer.
 */
export async function leaveOrStay(deps: PlacementDeps, reconciler: Reconciler, options: AbortOptions): Promise<void> {
  const withdraw = withdrawalOf(deps, deps.self, { isVoluntary: true })
  let last: PeerRemoval | undefined
  try {
    for await ([last] of removePeer(deps, reconciler, deps.self, {
      ...options,
      allowsOneCopy: true,
      isVoluntary: true,
    }));
  } catch (err) {
    await withdraw()
    if (last === undefined || !options.signal?.aborted) throw err
    const why = last.stall?.cause ?? `other peers have not confirmed ${last.pending} of its pins in time`
    throw new ClusterError(
      'BAD_REQUEST',
      { why: `${why}. Start this peer again, then remove it with \`ipfs-cluster-ctl peers rm\`` },
      { cause: err },
    )
  }
}
