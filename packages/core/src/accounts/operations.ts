import { scanHistory } from '@cluster/accounts'
import type { AbortOptions, OperationSummary } from '@cluster/interface'
import { parseOperation } from '../history/operation.ts'
import { OPERATIONS_LIMIT } from '../history/queries.ts'
import type { AccountDeps } from './deps.ts'

/**
 * Completes the pinset's operations with the restores, undos and account removals that have only changed accounts or
 * requests. What an account unpins itself is only in its own history.
 */
export async function withAccountOperations(
  { store }: AccountDeps,
  ofPinset: readonly OperationSummary[],
  { limit = OPERATIONS_LIMIT, ...options }: { readonly limit?: number } & AbortOptions = {},
): Promise<readonly OperationSummary[]> {
  const listed = new Set(ofPinset.map(({ operation }) => operation))
  const found = new Map<string, OperationSummary>()
  for await (const chunk of scanHistory(store.rows, {}, options))
    for (const { former } of chunk) {
      const parsed = parseOperation(former.operation)
      if (!parsed?.hasGrace || listed.has(parsed.id)) continue
      const { id: operation, command, user, time } = parsed
      const { unpinned = 0, overwritten = 0 } = found.get(operation) ?? {}
      const change = former.request && former.change
      found.set(operation, {
        ...{ operation, command, user, time, heldUntil: undefined },
        unpinned: unpinned + Number(change === 'unpin'),
        overwritten: overwritten + Number(change === 'overwrite'),
      })
    }
  // The pinset's operations are in log order, which the clocks of the peers may contradict.
  if (found.size === 0) return ofPinset
  return [...ofPinset, ...found.values()].sort((a, b) => b.time - a.time).slice(0, limit)
}
