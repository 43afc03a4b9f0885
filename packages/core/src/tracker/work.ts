import { nanosOf, type PeerWork } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { OperationsReader } from './operation.ts'

/** Yield to the event loop after this many operations, since there may be a million. */
const OPERATIONS_PER_YIELD = 2_000

/** Counts the pending IPFS operations. A failed pin still counts as failed during its retries. */
export async function countWork(operations: OperationsReader): Promise<PeerWork> {
  const work = { queued: 0, pinning: 0, failed: 0, unpinning: 0 }
  let oldest = Number.POSITIVE_INFINITY
  let seen = 0
  for (const { kind, phase, fault, createdAt } of operations.values()) {
    if (kind !== 'pin') work.unpinning++
    else {
      if (phase === 'error' || fault !== undefined) work.failed++
      else work[phase === 'queued' ? 'queued' : 'pinning']++
      oldest = Math.min(oldest, createdAt)
    }
    if (++seen % OPERATIONS_PER_YIELD === 0) await yieldToEventLoop()
  }
  return { ...work, oldest: Number.isFinite(oldest) ? nanosOf(oldest) : undefined }
}
