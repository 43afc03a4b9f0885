import { scanHistory } from '@cluster/accounts'
import type { AbortOptions, HistoryEntry, HistoryFilter, OperationSummary } from '@cluster/interface'
import { parseOperation } from '../../history/operation.ts'
import { OPERATIONS_LIMIT } from '../../history/queries.ts'
import { pinOfRequest } from '../shapes.ts'
import type { AccountRequests } from './requests.ts'

/** An account's removed and overwritten requests, newest first. It does not name users, who may be administrators. */
export async function* accountHistory(
  requests: AccountRequests,
  { cid, operation, ...options }: HistoryFilter & AbortOptions = {},
): AsyncGenerator<readonly HistoryEntry[]> {
  const { deps, name: account } = requests
  await requests.begin(['read'], options)
  await deps.policy.catchUp(options)
  const { createdAt } = deps.store.account(account)
  for await (const chunk of scanHistory(deps.store.rows, { account, operation }, options)) {
    const entries = chunk.flatMap(({ former: { request, change, generation, operation: text } }): HistoryEntry[] => {
      const parsed = parseOperation(text)
      if (
        generation !== createdAt ||
        request === undefined ||
        parsed === undefined ||
        (cid ?? request.cid) !== request.cid
      )
        return []
      const { id, command, time } = parsed
      return [{ operation: id, command, time, user: '', heldUntil: undefined, change, pin: pinOfRequest(request) }]
    })
    if (entries.length > 0) yield entries
  }
}

export async function accountOperations(
  requests: AccountRequests,
  { limit = OPERATIONS_LIMIT, ...options }: { readonly limit?: number } & AbortOptions = {},
): Promise<readonly OperationSummary[]> {
  const found = new Map<string, OperationSummary>()
  for await (const entries of accountHistory(requests, options))
    for (const { change, pin: _, ...info } of entries) {
      if (!found.has(info.operation) && found.size >= limit) continue
      const { unpinned = 0, overwritten = 0 } = found.get(info.operation) ?? {}
      found.set(info.operation, {
        ...info,
        unpinned: unpinned + Number(change === 'unpin'),
        overwritten: overwritten + Number(change === 'overwrite'),
      })
    }
  return [...found.values()]
}
