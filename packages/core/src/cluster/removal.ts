import { type AbortOptions, ClusterError, type PeerId, type PeerRemoval } from '@cluster/interface'
import { assessDeparture, type Departure, type DepartureOptions } from '../reconciler/departure.ts'
import { expel } from '../reconciler/leave.ts'
import { quorumObstacle } from '../reconciler/obstacles.ts'
import type { Reconciler } from '../reconciler/reconciler.ts'
import { DepartureProgress, mustBeMember, mustNotBeNeeded } from './drain.ts'
import type { ClusterParts } from './parts.ts'
import { catchUp } from './pin.ts'
import { FOR_GOOD } from './upkeep.ts'
import { looks } from './watch.ts'

/** A forced removal waits no longer for the next pin to get its new peer. The reconciler goes on afterwards. */
const NO_PROGRESS_MS = 30_000
const LAST_STEP = 'uploads that the peer takes part in have to end, and then all members verify their replicas'
const LAST_STEP_NOTICE_MS = 5_000

export interface RemovalOptions extends AbortOptions {
  /** Removes the peer without waiting for replicas. */
  readonly isForced?: boolean
  /** Accepts that fewer peers remain than a pin's minimum, as Go does. All that remain must hold the pin. */
  readonly isLenient?: boolean
}

/** For the calls of Go, which report no progress, and succeed if the peer is no member. */
export async function removePeer(
  parts: ClusterParts,
  reconciler: Reconciler,
  peer: PeerId,
  options: AbortOptions = {},
): Promise<void> {
  if (!parts.consensus.peers().includes(peer)) return expel(parts, peer, options)
  for await (const [progress] of removalOf(parts, reconciler, peer, { ...options, isLenient: true })) {
    const last = progress?.lastReplicas
    if (last?.count && !progress?.isRemoved)
      parts.logger.warn('the peer that is removed may have the last replica of pins', { peer, ...last })
  }
}

/**
 * Marks a peer as leaving, and watches until the reconciler has removed it, which it does even if this is interrupted. An
 * unreachable peer is removed at once. Throws LAST_PEER, NOT_A_MEMBER, PEER_NEEDED, CANCELLED.
 */
export async function* removalOf(
  parts: ClusterParts,
  reconciler: Reconciler,
  peer: PeerId,
  { isForced = false, isLenient = false, ...options }: RemovalOptions = {},
): AsyncIterable<readonly PeerRemoval[]> {
  const { consensus, upkeep, self } = parts
  if (consensus.peers().length === 1 && consensus.peers()[0] === peer) throw new ClusterError('LAST_PEER', {})
  mustBeMember(parts, peer)
  const how = { ...options, isLenient }
  await catchUp(parts, options)
  const first = await look(parts, peer, { ...how, readsAll: true })
  const isAbrupt = isForced || !first.isReachable
  if (!isAbrupt && !isLenient && !upkeep.has('leave', peer)) mustNotBeNeeded(peer, first.departure)
  const { left } = reconciler
  const progress = new DepartureProgress(first.departure)
  let warning = isAbrupt ? { lastReplicas: first.departure.lastReplicas } : {}
  if (isAbrupt) yield [{ ...progress.of(first.departure), moved: 0, isRemoved: false, ...warning }]

  // `evict` outlives the membership, so that the remaining pins are moved even with `disable_repinning`.
  for (const what of ['drain', 'leave', 'evict'] as const) await upkeep.say(what, peer, FOR_GOOD, { isLenient })
  if (!first.isReachable) {
    // This survey exchanges the notes. So of two removals at once, at least one does not count on the other peer.
    await catchUp(parts, options)
    const { departure } = await look(parts, peer, { ...how, readsAll: true })
    warning = { lastReplicas: departure.lastReplicas }
    yield [{ ...progress.of(departure), isRemoved: false, ...warning }]
    await expel(parts, peer, options)
  }
  const steps = isAbrupt ? abruptly(parts, peer, how) : gracefully(parts, peer, how)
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
export async function leaveOrStay(parts: ClusterParts, reconciler: Reconciler, options: AbortOptions): Promise<void> {
  const { self, upkeep } = parts
  const unsaid = (['leave', 'drain'] as const).filter((what) => !upkeep.has(what, self))
  let last: PeerRemoval | undefined
  try {
    for await ([last] of removalOf(parts, reconciler, self, { ...options, isLenient: true }));
  } catch (err) {
    for (const what of unsaid) if (upkeep.has(what, self)) await upkeep.say(what, self, 0)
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
  readonly waitingFor: string | undefined
}

async function look(parts: ClusterParts, peer: PeerId, options: DepartureOptions): Promise<Look> {
  using survey = await parts.replicas.survey(options)
  const departure = await assessDeparture(parts, survey, peer, options)
  const report = survey.reports.get(peer)
  const silence = report?.confirms === false ? `${peer} confirms no replicas: ${report.error}` : undefined
  const waitingFor = quorumObstacle(survey, peer, { isRemoved: true }) ?? silence
  return { departure, isReachable: report?.isReachable === true, waitingFor }
}

async function* gracefully(parts: ClusterParts, peer: PeerId, options: DepartureOptions): AsyncIterable<Look> {
  const { consensus, upkeep, clock } = parts
  let busyAt = clock.monotonic()
  for await (const _ of looks(parts, options)) {
    if (consensus.peers().includes(peer)) {
      const seen = await look(parts, peer, options)
      if (seen.departure.uncovered.count + seen.departure.movable > 0) busyAt = clock.monotonic()
      const lastStep = clock.monotonic() - busyAt >= LAST_STEP_NOTICE_MS ? LAST_STEP : undefined
      yield { ...seen, waitingFor: seen.waitingFor ?? lastStep }
    }
    // This peer stops when it has left, so it learns of its own removal from the reconciler.
    if (peer === parts.self && !consensus.peers().includes(peer)) continue
    // The peerset may have changed in an entry that is not committed yet.
    await catchUp(parts, options)
    if (!consensus.peers().includes(peer)) return await expel(parts, peer, options)
    if (!upkeep.has('leave', peer)) throw new ClusterError('CANCELLED', { what: `the removal of ${peer}` })
  }
}

/** Waits only until the pins have their new peers, as far as there are any. */
async function* abruptly(parts: ClusterParts, peer: PeerId, options: DepartureOptions): AsyncIterable<Look> {
  let fewest = { movable: Number.POSITIVE_INFINITY, at: 0 }
  for await (const _ of looks(parts, options)) {
    const { departure, isReachable } = await look(parts, peer, options)
    yield { departure, isReachable, waitingFor: undefined }
    const now = parts.clock.monotonic()
    if (departure.movable < fewest.movable) fewest = { movable: departure.movable, at: now }
    if (departure.movable === 0 || now - fewest.at >= NO_PROGRESS_MS) return await expel(parts, peer, options)
    await catchUp(parts, options)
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
