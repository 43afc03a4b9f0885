import type { AbortOptions, CidText } from '@cluster/interface'
import type { TrackerDeps } from './deps.ts'
import type { Operations } from './operations.ts'

interface Deps extends Pick<TrackerDeps, 'ledger' | 'ipfs' | 'grace' | 'removedCids'> {
  readonly operations: Pick<Operations, 'has'>
}

/**
 * A ledger that is newer than the log lists pins that have left the pinset although nobody has removed them. Given a
 * CID that is only in the ledger, the returned function makes such a pin an orphan, which stays in IPFS, and returns
 * whether it has done so.
 */
export function lossCheck(
  { ledger, ipfs, grace, operations, removedCids }: Deps,
  options: AbortOptions,
): (cid: CidText) => Promise<boolean> {
  let removed: ReturnType<NonNullable<typeof removedCids>> | undefined
  return async (cid) => {
    const removedAt = grace.graceIndex(cid)
    if (ipfs.keepsPins || (removedAt !== undefined && !ledger.isRequestedAfter(cid, removedAt))) return false
    removed ??= removedCids?.(options)
    if ((await removed)?.has(cid) !== false) return false
    const entry = await ledger.get(cid)
    // A claim may stand for no pin at all. With an operation, an unpin may already be under way.
    if ((entry?.state === 'requested' && entry.isAdopted) || operations.has(cid)) return false
    grace.endGrace(cid)
    await ledger.forget(cid)
    return true
  }
}
