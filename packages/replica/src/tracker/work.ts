import { nanosOf, type PeerWork } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { createsPin, hasFailed } from './operation.ts'
import type { Operations } from './operations.ts'

/** Yield to the event loop after this many operations, since there may be a million. */
const OPERATIONS_PER_YIELD = 2_000

/** Counts the pending IPFS operations. A failed pin still counts as failed during its retries. */
export async function countWork(operations: Operations): Promise<PeerWork> {
  const work = { queued: 0, pinning: 0, failed: 0, unpinning: 0 }
  let oldest = Number.POSITIVE_INFINITY
  let seen = 0
  for (const { target, state, fault } of operations.values()) {
    if (!createsPin(target)) work.unpinning++
    else {
      if (hasFailed(state) || fault !== undefined) work.failed++
      else work[state.phase === 'running' ? 'pinning' : 'queued']++
      oldest = Math.min(oldest, target.createdAt)
    }
    if (++seen % OPERATIONS_PER_YIELD === 0) await yieldToEventLoop()
  }
  return { ...work, oldest: Number.isFinite(oldest) ? nanosOf(oldest) : undefined }
}
