import { nanosOf, type PeerWork } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { OperationsReader } from './operation.ts'

/** After so many operations others may use the event loop. There may be a million. */
const AT_ONCE = 2_000

/** Counts what is left to do in IPFS. A pin that has failed counts as failed during its retries, too. */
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
    if (++seen % AT_ONCE === 0) await yieldToEventLoop()
  }
  return { ...work, oldest: Number.isFinite(oldest) ? nanosOf(oldest) : undefined }
}
