import {
  type AbortOptions,
  assertNotDiverged,
  ClusterError,
  type HistoryEntry,
  type HistoryFilter,
  type OperationInfo,
  type OperationSummary,
  type Pin,
} from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { isPart, keyOfRecord } from '@cluster/pinset'
import type { UndoDeps } from './deps.ts'
import { formerPin, type StoredEntry } from './entry.ts'
import { isStartedBy } from './grace-periods.ts'
import { fillGap } from './sync.ts'

export const OPERATIONS_LIMIT = 100

/** Resolves when the history includes every write acknowledged before the call. Throws HISTORY_INCOMPLETE. */
export async function completeHistory(deps: UndoDeps, options: AbortOptions): Promise<void> {
  assertNotDiverged(deps.consensus.divergence())
  await deps.policy.catchUp(options)
  if (await fillGap(deps, options)) return
  throw new ClusterError('HISTORY_INCOMPLETE', { why: 'this peer is still fetching the history from other peers' })
}

export async function* listHistory(
  deps: UndoDeps,
  { cid, operation, ...options }: HistoryFilter & AbortOptions = {},
): AsyncGenerator<readonly HistoryEntry[]> {
  await completeHistory(deps, options)
  const key = cid === undefined ? undefined : cidToBytes(cid)
  const matches = (entry: StoredEntry) =>
    (operation === undefined || entry.operation.id === operation) &&
    (key === undefined || Buffer.compare(keyOfRecord(entry.record), key) === 0)
  for await (const chunk of deps.history.entries({ ...options, isNewestFirst: true })) {
    const found = chunk.filter(matches).map((entry) => {
      const pin = formerPin(entry)
      return { ...infoOf(deps, entry, pin), change: entry.change, pin }
    })
    if (found.length > 0) yield found
  }
}

export async function listOperations(
  deps: UndoDeps,
  { limit = OPERATIONS_LIMIT, ...options }: { limit?: number } & AbortOptions = {},
): Promise<readonly OperationSummary[]> {
  await completeHistory(deps, options)
  const found = new Map<string, OperationSummary>()
  for await (const chunk of deps.history.entries({ ...options, isNewestFirst: true })) {
    for (const entry of chunk) {
      const later = found.get(entry.operation.id)
      if (later === undefined && found.size >= limit) continue
      const pin = formerPin(entry)
      // Skip the entries for shards and cluster DAG nodes, unless they belong to a bulk removal. An interrupted bulk
      // removal may have unpinned only shards. It must still be listed, so that it can be undone.
      if (isPart(pin) && !entry.operation.hasGrace) continue
      const change = isPart(pin) ? undefined : entry.change
      const info = infoOf(deps, entry, pin)
      found.set(info.operation, {
        ...info,
        heldUntil: later?.heldUntil ?? info.heldUntil,
        unpinned: (later?.unpinned ?? 0) + Number(change === 'unpin'),
        overwritten: (later?.overwritten ?? 0) + Number(change === 'overwrite'),
      })
    }
  }
  return [...found.values()]
}

function infoOf({ history }: UndoDeps, entry: StoredEntry, { cid }: Pin): OperationInfo {
  const period = history.gracePeriods.get(cid)
  const { id, command, user, time } = entry.operation
  return {
    operation: id,
    command,
    user,
    time,
    heldUntil: period !== undefined && isStartedBy(period, entry) && period.until > 0 ? period.until : undefined,
  }
}
