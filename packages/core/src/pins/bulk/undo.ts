import { type ChangeOptions, ClusterError, ownPinOf, type RestoredPin } from '@cluster/interface'
import { isPart, withNeeds } from '@cluster/pinset'
import type { BulkDeps } from '../deps.ts'
import { ownPin } from '../pin.ts'
import type { AccountUndo } from './account-steps.ts'
import { applyBulkChange } from './apply.ts'
import { stepsToRestore } from './former-pin.ts'
import type { Plan } from './plan.ts'

/** Restores the pins that an operation unpinned or overwrote. Throws OPERATION_NOT_FOUND, HISTORY_INCOMPLETE. */
export async function* undoOperation(
  deps: BulkDeps,
  operation: string,
  options: { readonly isDryRun?: boolean } & ChangeOptions = {},
  accounts?: AccountUndo,
): AsyncGenerator<readonly RestoredPin[]> {
  const { state, history, clock } = deps
  const plan = async (steps: Plan): Promise<void> => {
    let isFound = (await accounts?.plan(steps, operation, options.signal ? { signal: options.signal } : {})) ?? false
    // Entries arrive newest first and later steps overwrite earlier ones, so the plan ends up with each pin's oldest
    // version.
    for await (const entries of accounts?.isExclusive ? [] : deps.undo.list({ ...options, operation })) {
      isFound = true
      const planned = entries.map(async (entry) => {
        const pin = ownPinOf(entry.pin)
        if (pin === undefined) return []
        const former = isPart(pin) ? withNeeds(pin, undefined, { isRooted: true, adds: [] }) : pin
        return stepsToRestore(former, await ownPin(state, pin.cid), clock)
      })
      await steps.add((await Promise.all(planned)).flat())
    }
    if (!isFound) throw new ClusterError('OPERATION_NOT_FOUND', { operation })
  }
  yield* applyBulkChange(deps, { command: 'undo', plan, mayLackShards: true, accounts: accounts?.steps }, options)
  if (!accounts?.isExclusive && history.isTruncated(operation))
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `the oldest entries of operation ${operation} were dropped, so not all of its pins were restored`,
    })
}
