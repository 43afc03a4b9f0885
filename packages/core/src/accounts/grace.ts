import type { Command } from '@cluster/accounts'
import { ADMIN_ACCOUNT, type CidText, ownPinOf, requestersOf } from '@cluster/interface'
import { parseOperation } from '../history/operation.ts'
import { defaultHistorySettings } from '../settings/history.ts'
import type { AccountDeps } from './deps.ts'
import { recordOfPin, versionId } from './plan.ts'

/**
 * A grace period starts when a CID leaves the pinset. If someone pins it directly, it stays, and only its other blocks
 * would be freed. Returns the command that keeps those instead: an expiring request of the built-in account.
 */
export async function graceFor(deps: AccountDeps, cid: CidText, operation: string): Promise<readonly Command[]> {
  const { store, state, settings } = deps
  const { gracePeriodMs } = settings.history ?? defaultHistorySettings
  const { id, time = 0, hasGrace } = parseOperation(operation) ?? {}
  const pin = hasGrace && gracePeriodMs > 0 ? await state.get(cid) : undefined
  if (pin === undefined || pin.maxDepth >= 0 || requestersOf(pin).length === 0) return []
  if (ownPinOf(pin)?.maxDepth !== 0 && store.tables.needs(cid).every(([, , , depth]) => depth < 0)) return []
  const kept = { ...pin, name: `grace period of operation ${id}`, metadata: {} }
  const request = {
    ...recordOfPin(deps, ADMIN_ACCOUNT, versionId(ADMIN_ACCOUNT, kept), kept),
    expiresAt: time + gracePeriodMs,
  }
  return [{ type: 'put', how: 'create', request, allocations: [] }]
}
