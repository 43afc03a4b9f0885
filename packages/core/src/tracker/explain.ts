import type { CidText, Clock, OperationExplanation, TrackerExplanation } from '@cluster/interface'
import { isDamagedMark, isHeldMark, type PinLedger } from './ledger.ts'
import { type Operation, type Progress, statusOf } from './operation.ts'
import type { QueueName } from './queue.ts'

export interface ExplainContext {
  cid: CidText
  queued: { queue: QueueName; position: number } | undefined
  outage: { error: string; sinceMs: number } | undefined
  paused: boolean
  ledger: PinLedger
  clock: Clock
}

/** Collects everything that the tracker knows about one CID. */
export async function explain(
  operation: Operation | undefined,
  { cid, queued, outage, paused, ledger, clock }: ExplainContext,
): Promise<TrackerExplanation> {
  const described = operation === undefined ? undefined : describe(operation, queued, clock)
  const mark = await ledger.get(cid)
  const known = mark && (isHeldMark(mark) || isDamagedMark(mark) ? 'held' : 'started')
  return { cid, ledger: known, ipfsAway: outage, paused, operation: described }
}

const describe = (operation: Operation, queued: ExplainContext['queued'], clock: Clock): OperationExplanation => {
  const { run } = operation
  const progress = run ?? operation.reached
  return {
    kind: operation.kind,
    status: statusOf(operation),
    attempts: operation.attempts,
    since: operation.changedAt,
    queue: queued?.queue,
    slot: operation.kind === 'pin' ? operation.route : undefined,
    position: queued?.position,
    startedAt: run?.startedAt,
    blocks: progress?.blocks,
    bytes: progress?.bytes,
    blockRate: progress && rateOf(progress, run === undefined ? progress.lastProgressAt : clock.now()),
    lastProgressAt: progress?.blocks === undefined ? undefined : progress.lastProgressAt,
    stalled: run?.stalled === true && !run.isOffline,
    lastError: operation.error,
    lastErrorCode: operation.errorCode,
    nextTryAt: operation.nextTryAt,
  }
}

const rateOf = ({ startedAt, blocks }: Progress, until: number): number | undefined =>
  blocks === undefined || until <= startedAt ? undefined : (blocks * 1000) / (until - startedAt)
