import { type AbortOptions, assertNotDiverged, ClusterError, type HistoryEntry } from '@cluster/interface'
import type { UndoDeps } from './deps.ts'
import { formerPin } from './entry.ts'
import { fillGap } from './sync.ts'

/** Resolves when the history includes every write acknowledged before the call. Throws HISTORY_INCOMPLETE. */
export async function completeHistory(deps: UndoDeps, options: AbortOptions): Promise<void> {
  assertNotDiverged(deps.consensus.divergence())
  await deps.policy.catchUp(options)
  if (await fillGap(deps, options)) return
  throw new ClusterError('HISTORY_INCOMPLETE', { why: 'this peer is still fetching the history from other peers' })
}

/** The former pins of the pinset, newest first. `core/src/claims/history.ts` has the history as users see it. */
export async function* formerPins(
  deps: UndoDeps,
  { operation, ...options }: { readonly operation?: string } & AbortOptions = {},
): AsyncGenerator<readonly Pick<HistoryEntry, 'pin'>[]> {
  await completeHistory(deps, options)
  for await (const chunk of deps.history.entries({ ...options, isNewestFirst: true })) {
    const found = chunk.filter((entry) => operation === undefined || entry.operation.id === operation)
    if (found.length > 0) yield found.map((entry) => ({ pin: formerPin(entry) }))
  }
}
