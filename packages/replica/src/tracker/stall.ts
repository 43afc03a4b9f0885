/** The one answer to why a pin receives no blocks, for its status, its explanation and its timeout error. */

import type { SearchReport } from '@cluster/interface'
import type { Operation } from './operation.ts'
import { type Run, type SourceReasons, stallOf } from './run.ts'
import { dialReason, isOff, joinReasons, type Reason, refusalReason, searchReason } from './search-text.ts'

export function recordSearch(run: Run, { search, origins }: SearchReport): void {
  run.sources = {
    ...run.sources,
    ...(search && { [search.outcome === 'searching' ? 'pending' : 'search']: searchReason(search) }),
    ...(search && { isOff: isOff(search) }),
    ...(origins && { origins: dialReason('origin', origins) }),
  }
}

/** Why a pin is stalled. Undefined if it is not, or if IPFS has reported nothing that explains it. */
export function stallReasonOf(operation: Operation): Reason | undefined {
  const { target, state, progress } = operation
  if (target.kind !== 'pin' || state.phase === 'superseded') return undefined
  if (state.phase === 'running') return reasonOf(operation, stallOf(progress, state.run))
  const hasOtherError = state.error !== undefined && state.error.code !== 'IPFS_NO_PROGRESS'
  return hasOtherError ? undefined : reasonOf(operation, progress.stall)
}

function reasonOf(
  { findings: { holder }, state, progress }: Operation,
  sources: SourceReasons = {},
): Reason | undefined {
  const { origins, refusal, search, pending } = sources
  const searched = refusal ? refusalReason(refusal, sources.isOff ? search : undefined) : (search ?? pending)
  const reasons = [origins, searched].flatMap((each) => each ?? [])
  if (reasons.length === 0) return undefined
  const hasRoot = progress.mostBlocks > 0 || (state.phase === 'running' && state.run.blocks !== 0)
  if (holder !== undefined && !hasRoot)
    reasons.unshift({
      cause: `the member ${holder} has the root block, but its IPFS node has not sent it`,
      fix: 'check with `ipfs-cluster-ctl health graph` that the IPFS nodes of both peers are connected',
    })
  return joinReasons(reasons)
}
