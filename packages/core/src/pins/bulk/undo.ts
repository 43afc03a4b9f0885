import { type ChangeOptions, ClusterError, type Pin, type RestoredPin } from '@cluster/interface'
import { isPart, withNeeds } from '@cluster/pinset'
import { ownPin, ownPins } from '../../common/own-pins.ts'
import type { BulkDeps } from '../deps.ts'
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
  const { state, history, consensus, clock } = deps
  let lost = 0
  const stepsOf = async (pin: Pin) => {
    const former = isPart(pin) ? withNeeds(pin, undefined, { isRooted: true, adds: [] }) : pin
    return stepsToRestore(former, await ownPin(state, pin.cid), clock)
  }
  const plan = async (steps: Plan): Promise<void> => {
    let isFound = (await accounts?.plan(steps, operation, options.signal ? { signal: options.signal } : {})) ?? false
    // Later steps overwrite earlier ones, so the plan ends up with each pin's oldest version.
    for await (const pins of accounts?.isExclusive ? [] : formerPins(deps, operation, options)) {
      isFound = true
      const found = pins.filter((pin) => pin !== undefined)
      lost += pins.length - found.length
      await steps.add((await Promise.all(ownPins(found).map(stepsOf))).flat())
    }
    if (!isFound) throw new ClusterError('OPERATION_NOT_FOUND', { operation })
  }
  yield* applyBulkChange(deps, { command: 'undo', plan, mayLackShards: true, accounts: accounts?.steps }, options)
  if (lost > 0)
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `this peer lacks the records of ${lost} of the pins of operation ${operation}, so those were not restored`,
    })
  if (!accounts?.isExclusive && consensus.formerPins === undefined && history.isTruncated(operation))
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `the oldest entries of operation ${operation} were dropped, so not all of its pins were restored`,
    })
}

/**
 * Yields the pins that an operation unpinned or overwrote, newest first. The history has only the changes of this peer's
 * pinset, so a provider that knows all writes is asked first. It does not know the operations of Go peers.
 */
async function* formerPins(deps: BulkDeps, operation: string, options: ChangeOptions) {
  let isKnown = false
  for await (const pins of deps.consensus.formerPins?.(operation, options) ?? []) {
    isKnown = true
    yield pins
  }
  if (isKnown) return
  for await (const entries of deps.undo.list({ ...options, operation })) yield entries.map(({ pin }) => pin)
}
