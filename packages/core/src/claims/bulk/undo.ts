import { hasContent } from '@cluster/accounts'
import { type ChangeOptions, ClusterError, PinType, type RestoredPin, rulesOf } from '@cluster/interface'
import type { Step } from '@cluster/peer-kit'
import { type Caller, type Claim, type ClaimStore, stepOf } from '@cluster/peer-kit'
import { isPart, withNeeds } from '@cluster/pinset'
import type { Content } from '../../holdings/inquiry.ts'
import type { BulkDeps } from '../deps.ts'
import { applyBulkChange } from './apply.ts'
import { type ContentCheck, contentCheckOf } from './content-check.ts'
import { asUndone, stepsKeepingLinks } from './former-claim.ts'
import { storesOf } from './plain-pins.ts'
import type { Plan } from './plan.ts'

/** Restores the claims that an operation removed or overwrote. Throws OPERATION_NOT_FOUND, HISTORY_INCOMPLETE. */
export async function* undoOperation(
  deps: BulkDeps,
  caller: Caller,
  operation: string,
  {
    checksContent = false,
    ...options
  }: { readonly isDryRun?: boolean; readonly checksContent?: boolean } & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  const { history, consensus, clock } = deps
  const isAdmin = caller.account === undefined
  const reads = options.signal ? { signal: options.signal } : {}
  let lost = 0
  const stepsOf = async (store: ClaimStore, pin: Claim): Promise<readonly Step[]> => {
    const former = isPart(pin) ? withNeeds(pin, undefined, { isRooted: true, adds: [] }) : pin
    const steps = stepsKeepingLinks(former, await store.get(pin, { followsRename: true }), clock, asUndone)
    const isBack = steps.every(({ change, what, keepsLink }) => change === 'keep' && what !== 'expired' && !keepsLink)
    if (!isBack) return steps
    return checksContent ? [{ ...stepOf('keep', pin), isRestored: true }] : []
  }
  const plan = async (steps: Plan): Promise<void> => {
    let isFound = false
    // Later steps overwrite earlier ones, so the plan ends up with the oldest version of each account and claim.
    for await (const ofAccounts of caller.records?.undo(operation, reads) ?? []) {
      isFound = true
      await steps.add(ofAccounts)
    }
    for (const store of storesOf(deps, caller))
      for await (const formers of store.history(operation, reads)) {
        isFound = true
        const found = formers.filter((former) => former !== undefined)
        lost += formers.length - found.length
        await steps.add((await Promise.all(found.map((former) => stepsOf(store, former)))).flat())
      }
    if (!isFound) throw new ClusterError('OPERATION_NOT_FOUND', { operation })
  }
  const check = contentCheckOf(deps, { ...options, namesPeers: isAdmin })
  const review = checksContent ? withFindings(deps, check) : undefined
  yield* applyBulkChange(deps, caller, { command: 'undo', plan, review, mayLackShards: true }, options)
  if (lost > 0)
    throw new ClusterError('HISTORY_INCOMPLETE', {
      why: `this peer lacks the records of ${lost} of the pins of operation ${operation}, so those were not restored`,
    })
  if (isAdmin && consensus.formerPins === undefined && history.isTruncated(operation))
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
  { change, what, isRestored, pin, record }: Step,
): Promise<Content | undefined> {
  // A direct pin has protected only the root in the meantime.
  const isDeeper = what.split(', ').includes('mode')
  if (!(change === 'add' || isDeeper || isRestored) || record !== undefined || rulesOf(pin).isInline) return undefined
  if (pin.request !== undefined && !hasContent(pin.request)) return undefined
  const { cid, maxDepth } = pin
  const held = pin.request === undefined ? pin : await state.get(cid)
  return { cid, maxDepth: held?.type === PinType.meta ? 0 : maxDepth }
}
