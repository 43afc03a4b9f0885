import type { Operations } from '@cluster/interface'
import { ClusterError, type PeerDrain, type PeerId } from '@cluster/interface'
import type { Survey } from '../holdings/survey.ts'
import { assertMember, NEVER_EXPIRES } from '../membership/peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { Estimator } from './estimator.ts'
import { assessDeparture, type Departure, type DepartureOptions } from './reconciler/departure.ts'
import { settles, verifiedSurvey } from './reconciler/departure-check.ts'
import { publishMoves, shareWrites } from './unshared-writes.ts'
import { polls } from './watch.ts'

export type DrainOptions = NonNullable<Parameters<Operations['peerDrain']>[1]>

/**
 * Marks a peer as draining, and yields progress updates until other peers have replicas of all its pins. If this call
 * is interrupted, the reconciler continues the drain. With `isDryRun`, nothing is changed. Throws NOT_A_MEMBER,
 * PEER_NEEDED, CANCELLED, DISK_FAILED, BAD_REQUEST.
 */
export async function* drainPeer(
  deps: PlacementDeps,
  peer: PeerId,
  { isForced = false, isDryRun = false, ...options }: DrainOptions = {},
): AsyncIterable<readonly PeerDrain[]> {
  const { adminStates, replicas } = deps
  assertMember(deps, peer)
  const assess = async (survey: Survey, how: DepartureOptions) => {
    // Fail if `peer` has left the cluster. Only members are asked which replicas they have, so the drain of a
    // non-member would wrongly look complete.
    if (!survey.reports.has(peer)) throw new ClusterError('NOT_A_MEMBER', { peer })
    return await assessDeparture(deps, survey, peer, { ...options, ...how, skipsShort: isForced })
  }
  const assessAll = async () => {
    using survey = await replicas.survey(options)
    return await assess(survey, { readsAll: true })
  }
  const first = await assessAll()
  const { everywhere } = first
  if (isDryRun) {
    yield [{ moved: 0, pending: Math.max(0, first.allocated - first.short.count), ...shortageOf(first), everywhere }]
    return
  }
  if (!isForced && !adminStates.has('drain', peer)) assertNotNeeded(peer, first)
  await adminStates.set('drain', peer, NEVER_EXPIRES)

  const progress = new DepartureProgress(first)
  for await (const _ of polls(deps, options)) {
    assertMember(deps, peer)
    if (!adminStates.has('drain', peer)) throw new ClusterError('CANCELLED', { what: `the drain of ${peer}` })
    const isDone = async (survey: Survey, departure: Departure) =>
      departure.movable === 0 && (await settles(deps, survey, peer, departure, options))
    await publishMoves(deps, options)
    using survey = await replicas.survey(options)
    let departure = await assess(survey, {})
    // `catchUp` throws if there is no leader. Without a leader no pin can be reallocated, and the drain would hang
    // without an error.
    if (departure.movable > 0) await deps.policy.catchUp(options)
    yield [{ ...progress.of(departure, replicas.departureReads.left(peer)), everywhere }]
    if (!(await isDone(survey, departure))) continue
    const why = await shareWrites(deps, peer, options)
    if (why !== undefined) throw new ClusterError('BAD_REQUEST', { why })
    using verified = await verifiedSurvey(deps, options)
    departure = await assess(verified, { readsAll: true })
    if (!(await isDone(verified, departure)) || !adminStates.has('drain', peer)) continue
    const { progress: _, ...last } = progress.of(departure)
    yield [{ ...last, pending: 0, everywhere }]
    return
  }
}

/** Counts how many pins have moved, are pending and so on, for the progress updates of a peer's drain or removal. */
export class DepartureProgress {
  readonly #estimator = new Estimator()
  #allocated: number

  constructor({ allocated }: Departure) {
    this.#allocated = allocated
  }

  /** The highest number of pins seen allocated to the peer. */
  get allocated(): number {
    return this.#allocated
  }

  /** `unread` is the number of pins whose remaining replicas the final check has yet to read. */
  of(departure: Departure, unread = 0): Omit<PeerDrain, 'everywhere'> {
    const { allocated, unplaced, movable, arriving, uncovered, stuck, backlog } = departure
    this.#allocated = Math.max(this.#allocated, allocated)
    // A pin that has enough replicas without the peer stays allocated to it only until they have been read.
    const reading = Math.max(unread, movable - unplaced - arriving - uncovered.count)
    return {
      moved: this.#allocated - unplaced,
      pending: Math.max(uncovered.count, movable, unread),
      ...(reading > 0 && { reading }),
      ...shortageOf(departure),
      ...(stuck.count > 0 && { stuck }),
      ...this.#estimator.fieldOf(backlog),
    }
  }
}

const shortageOf = ({ short }: Departure) => ({ short: short.count, why: short.examples[0]?.why ?? '' })

export function assertNotNeeded(peer: PeerId, { short }: Departure): void {
  const [first] = short.examples
  if (first !== undefined)
    throw new ClusterError('PEER_NEEDED', { peer, pins: short.count, cid: first.cid, why: first.why })
}
