import { type ChangeOptions, ClusterError, type RestoredPin } from '@cluster/interface'
import { isPart, withNeeds } from '@cluster/pinset'
import type { BulkDeps } from '../deps.ts'
import { applyBulkChange } from './apply.ts'
import { stepsToRestore } from './former-pin.ts'
import type { Plan } from './plan.ts'

/** Restores the pins that an operation unpinned or overwrote. Throws OPERATION_NOT_FOUND, HISTORY_INCOMPLETE. */
export async function* undoOperation(
  deps: BulkDeps,
  operation: string,
  options: { readonly isDryRun?: boolean } & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  const { state, history, clock } = deps
  const plan = async (steps: Plan): Promise<void> => {
    let isFound = false
    // Entries arrive newest first and later steps overwrite earlier ones, so the plan ends up with each pin's oldest
    // version.
    for await (const entries of deps.undo.list({ ...options, operation })) {
      isFound = true
      const planned = entries.map(async ({ pin }) => {
        const former = isPart(pin) ? withNeeds(pin, undefined, { isRooted: true, adds: [] }) : pin
        return stepsToRestore(former, await state.get(pin.cid), clock)
      })
      await steps.add((await Promise.all(planned)).flat())
    }
    if (!isFound) throw new ClusterError('OPERATION_NOT_FOUND', { operation })
  }
  yield* applyBulkChange(deps, { command: 'undo', plan, mayLackShards: true }, options)
  if (history.isTruncated(operation))
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `the oldest entries of operation ${operation} were dropped, so not all of its pins were restored`,
    })
}
