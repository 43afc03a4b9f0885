import type { Clock, OperationExplanation } from '@cluster/interface'
import { createsPin, type Operation, runOf, statusOf } from './operation.ts'
import type { OperationQueue } from './queue.ts'
import type { Reached } from './run.ts'
import { stallReasonOf } from './stall.ts'

/** Describes an operation for `pin explain`. */
export function explain(operation: Operation, queue: OperationQueue, clock: Clock): OperationExplanation {
  const { target, state, route } = operation
  const queued = queue.whereIs(operation)
  const run = runOf(operation)
  const progress = run ?? operation.progress.last
  return {
    kind: target.kind === 'protect' ? 'pin' : target.kind,
    status: statusOf(operation),
    attempts: operation.attempts,
    since: state.since,
    queue: queued?.queue,
    slot: createsPin(target) ? (route === 'batch' ? 'local' : route) : undefined,
    position: queued?.position,
    startedAt: run?.startedAt,
    blocks: progress?.blocks,
    bytes: progress?.bytes,
    blockRate: progress && rateOf(progress, run === undefined ? progress.lastProgressAt : clock.now()),
    lastProgressAt: progress?.blocks === undefined ? undefined : progress.lastProgressAt,
    stalled: run?.stalled === true && !run.isOffline,
    stall: stallReasonOf(operation),
    lastError: state.error?.text ?? '',
    lastErrorCode: state.error?.code,
    nextTryAt: state.phase === 'backoff' ? state.retryAt : undefined,
  }
}

const rateOf = ({ startedAt, blocks }: Reached, until: number): number | undefined =>
  blocks === undefined || until <= startedAt ? undefined : (blocks * 1000) / (until - startedAt)
