import { type AbortOptions, ClusterError, type JobProgress } from '@cluster/interface'
import type { PlacementDeps } from '../deps.ts'
import { polls } from '../watch.ts'
import { Estimator } from './estimator.ts'
import { type Count, stallOf } from './progress.ts'

/**
 * A drain, a removal or a rebalance. Its command records the desired state, and the reconciler makes the moves, so the
 * job goes on if the command is interrupted (docs/internals/replication.md#move-jobs).
 */
interface MoveJob extends AbortOptions {
  readonly name: string
  /** Whether an operator has withdrawn the desired state. */
  readonly isCancelled?: () => boolean
}

interface Poll {
  /** How long the count has stood still. */
  readonly idleMs: number
  /** Records a count, and returns the fields that the updates of all jobs share. */
  readonly progressOf: (count: Count) => JobProgress
}

/** Yields each time that a job should count its pins, until it has verified that it is done. Throws CANCELLED. */
export async function* watchJob(deps: PlacementDeps, { name, isCancelled, ...options }: MoveJob): AsyncIterable<Poll> {
  const { clock, policy } = deps
  const estimator = new Estimator()
  let last = { counts: '', changedAt: clock.monotonic() }
  const progressOf = (count: Count): JobProgress => {
    const { completed, left, reading = 0, copies, stuck } = count
    const counts = [completed, left, reading, copies.sample.bytes].join()
    if (counts !== last.counts) last = { counts, changedAt: clock.monotonic() }
    const stall = stallOf(deps, count, clock.monotonic() - last.changedAt)
    return { completed, ...estimator.fieldOf(copies.sample), ...(stuck?.count && { stuck }), ...(stall && { stall }) }
  }
  for await (const _ of polls(deps, options)) {
    // A removal also ends a peer's desired state, which this peer may learn before it has applied the removal.
    if (isCancelled?.()) await policy.catchUp(options)
    if (isCancelled?.()) throw new ClusterError('CANCELLED', { what: name })
    yield { idleMs: clock.monotonic() - last.changedAt, progressOf }
  }
}
