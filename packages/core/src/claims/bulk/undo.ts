import { type ChangeOptions, ClusterError, type Pin, PinType, type RestoredPin, rulesOf } from '@cluster/interface'
import { ownPin, ownPins } from '@cluster/peer-kit'
import { isPart, withNeeds } from '@cluster/pinset'
import { formerPins } from '@cluster/replica'
import type { Content } from '../../holdings/inquiry.ts'
import type { BulkDeps } from '../deps.ts'
import type { AccountUndo } from './account-steps.ts'
import { applyBulkChange } from './apply.ts'
import { type ContentCheck, contentCheckOf } from './content-check.ts'
import { asUndone, stepsKeepingLinks } from './former-pin.ts'
import type { Plan, Step } from './plan.ts'

/** Restores the pins that an operation unpinned or overwrote. Throws OPERATION_NOT_FOUND, HISTORY_INCOMPLETE. */
export async function* undoOperation(
  deps: BulkDeps,
  operation: string,
  {
    checksContent = false,
    ...options
  }: { readonly isDryRun?: boolean; readonly checksContent?: boolean } & ChangeOptions = {},
  accounts?: AccountUndo,
): AsyncGenerator<readonly RestoredPin[]> {
  const { state, history, consensus, clock } = deps
  let lost = 0
  const stepsOf = async (pin: Pin): Promise<readonly Step[]> => {
    const former = isPart(pin) ? withNeeds(pin, undefined, { isRooted: true, adds: [] }) : pin
    const stored = await ownPin(state, pin.cid)
    const steps = stepsKeepingLinks(former, stored, clock, (each) => asUndone(each, stored, clock))
    const isBack = steps.every(({ change, what, keepsLink }) => change === 'keep' && what !== 'expired' && !keepsLink)
    if (!isBack) return steps
    return checksContent ? [{ change: 'keep', pin, what: '', isRestored: true }] : []
  }
  const plan = async (steps: Plan): Promise<void> => {
    let isFound =
      (await accounts?.plan(steps, operation, { checksContent, ...(options.signal && { signal: options.signal }) })) ??
      false
    // Later steps overwrite earlier ones, so the plan ends up with each pin's oldest version.
    for await (const pins of accounts?.isExclusive ? [] : pinsBefore(deps, operation, options)) {
      isFound = true
      const found = pins.filter((pin) => pin !== undefined)
      lost += pins.length - found.length
      await steps.add((await Promise.all(ownPins(found).map(stepsOf))).flat())
    }
    if (!isFound) throw new ClusterError('OPERATION_NOT_FOUND', { operation })
  }
  const check = contentCheckOf(deps, { ...options, namesPeers: !accounts?.isExclusive })
  const review = checksContent ? withFindings(deps, check) : undefined
  yield* applyBulkChange(
    deps,
    { command: 'undo', plan, review, mayLackShards: true, accounts: accounts?.steps },
    options,
  )
  if (lost > 0)
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `this peer lacks the records of ${lost} of the pins of operation ${operation}, so those were not restored`,
    })
  if (!accounts?.isExclusive && consensus.formerPins === undefined && history.isTruncated(operation))
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `the oldest entries of operation ${operation} were dropped, so not all of its pins were restored`,
    })
}

const withFindings =
  (deps: BulkDeps, check: ContentCheck) =>
  async (steps: readonly Step[], results: readonly RestoredPin[]): Promise<readonly RestoredPin[]> => {
    const contents = await Promise.all(steps.map((step, i) => (results[i]?.error ? undefined : contentOf(deps, step))))
    const findings = (await check(contents.filter((content) => content !== undefined))).values()
    return results
      .map((result, i) => ({ ...result, ...(contents[i] && findings.next().value) }))
      .filter(({ content }, i) => content !== undefined || !steps[i]?.isRestored)
  }

/** The content that a step brings back. No peer has all of sharded content, whose shards have steps of their own. */
async function contentOf(
  { state }: BulkDeps,
  { change, what, isRestored, pin, account }: Step,
): Promise<Content | undefined> {
  // A direct pin has protected only the root in the meantime.
  const isDeeper = what.split(', ').includes('mode')
  if (!(change === 'add' || isDeeper || isRestored) || rulesOf(pin).isInline) return undefined
  const { cid, type, maxDepth } = pin
  if (account === undefined) return { cid, maxDepth: type === PinType.meta ? 0 : maxDepth }
  if (account.line === undefined || !('request' in account.line)) return undefined
  const isRootOnly = account.line.request.mode === 'direct' || (await state.get(cid))?.type === PinType.meta
  return { cid, maxDepth: isRootOnly ? 0 : -1 }
}

/**
 * Yields the pins that an operation unpinned or overwrote, newest first. The history has only the changes of this peer's
 * pinset, so a provider that knows all writes is asked first. It does not know the operations of Go peers.
 */
async function* pinsBefore(deps: BulkDeps, operation: string, options: ChangeOptions) {
  let isKnown = false
  for await (const pins of deps.consensus.formerPins?.(operation, options) ?? []) {
    isKnown = true
    yield pins
  }
  if (isKnown) return
  for await (const entries of formerPins(deps, { ...options, operation })) yield entries.map(({ pin }) => pin)
}
