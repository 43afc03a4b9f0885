import {
  type BulkOptions,
  type ChangeOptions,
  ClusterError,
  errorText,
  isClusterError,
  isEverywhere,
  type PeerId,
  type Pin,
  PinType,
  type RestoredPin,
  type WriteOptions,
} from '@cluster/interface'
import { assertWritable, catchUp } from '../../common/consensus.ts'
import { logBulkChange } from '../../common/log-lines.ts'
import { formatOperation, newOperation } from '../../history/operation.ts'
import type { BulkDeps } from '../deps.ts'
import { planPin, storedPin } from '../pin.ts'
import { unpinRoot } from '../unpin.ts'
import { Plan, type Step } from './plan.ts'
import { restorePin } from './restore-pin.ts'
import { ShardCheck } from './shard-check.ts'

export interface BulkRequest {
  /** Labels the operation in the history. */
  readonly command: string
  /** Reads the whole input into the plan. Throws if the input is corrupt or truncated. */
  plan(plan: Plan): Promise<void>
  /** Whether the input may contain the root of sharded content without all of that root's shards. */
  readonly mayLackShards?: boolean
}

type Outcome = Pick<RestoredPin, 'error' | 'isUnderReplicated'>

/**
 * Applies a bulk change to the pinset. The whole input is read and verified first. Then pins are added, and finally
 * pins are removed. Nothing is removed if an addition has failed. An interrupted change can safely be repeated.
 */
export async function* applyBulkChange(
  deps: BulkDeps,
  request: BulkRequest,
  { isDryRun = false, purges = false, maxRemovals, ...options }: BulkOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  const { history } = deps
  assertWritable(deps)
  await catchUp(deps, options)
  const shards = new ShardCheck(deps, request.mayLackShards ? undefined : deps.consensus.stateAge().appliedIndex)
  await using plan = await Plan.create(history.stores)
  await request.plan(plan)
  const removals = (await plan.count('removals')) + (await plan.count('sharded removals'))
  if (maxRemovals !== undefined && removals > maxRemovals)
    throw new ClusterError('TOO_MANY_REMOVALS', { removals, max: maxRemovals })

  const withoutHistory = removals === 0 ? [] : await deps.undo.peersWithoutHistory(options)
  const operation = newOperation(deps, request.command, { ...options, hasGrace: !purges })
  const writes = { ...options, isDryRun, operation: formatOperation(operation) }
  const counts = { add: 0, change: 0, remove: 0, keep: 0, failed: 0 }
  let isRecorded = false
  const apply = async (steps: readonly Step[], run: (step: Step) => Promise<Partial<Outcome>>) => {
    const outcomes = await Promise.all(steps.map((step) => outcomeOf(() => run(step), options)))
    // Report the operation ID only once the undo history has recorded the operation. A Go leader strips the ID from the
    // log entries, and in that case the operation cannot be undone.
    isRecorded ||= history.hasRecorded(operation.id)
    return steps.map(({ pin, change, what }, i): RestoredPin => {
      const { cid, name } = pin
      const outcome = outcomes[i] ?? { error: '' }
      counts[outcome.error === '' ? change : 'failed']++
      const note = change === 'remove' ? removalNote(deps, pin, withoutHistory) : what
      return { cid, name, change, what: note, ...outcome, ...(isRecorded && { operation: operation.id }) }
    })
  }
  try {
    for (const phase of ['parts', 'pins'] as const)
      for await (const steps of plan.steps(phase, options))
        yield await apply(steps, (step) => addPin(deps, step, shards, writes))
    for await (const steps of plan.steps('kept', options)) yield await apply(steps, async () => ({}))
    const { failed } = counts
    const error = `not removed, because ${failed} ${failed === 1 ? 'pin' : 'pins'} of the input failed`
    for (const phase of ['removals', 'sharded removals'] as const)
      for await (const steps of plan.steps(phase, options))
        yield await apply(steps, async ({ pin }) => (failed > 0 ? { error } : removePin(deps, pin, writes)))
  } finally {
    if (!isDryRun) logBulkChange(deps, request.command, { operation: operation.id, ...counts }, options)
  }
}

/**
 * Returns the warning to show for an unpin if some peers keep no undo history. If the leader keeps no history, the
 * unpin cannot be undone. If no peer that the pin is allocated to keeps a history, the content is freed without a grace
 * period.
 */
function removalNote({ consensus }: BulkDeps, pin: Pin, withoutHistory: readonly PeerId[]): string {
  if (withoutHistory.length === 0) return ''
  if (withoutHistory.includes(consensus.status().leader ?? '')) return 'no undo'
  if (isEverywhere(pin)) return ''
  return pin.allocations.every((peer) => withoutHistory.includes(peer)) ? 'no grace period' : ''
}

async function outcomeOf(run: () => Promise<Partial<Outcome>>, { signal }: ChangeOptions): Promise<Outcome> {
  try {
    return { error: '', ...(await run()) }
  } catch (err) {
    signal?.throwIfAborted()
    return { error: errorText(err) }
  }
}

type StepOptions = WriteOptions & { readonly isDryRun: boolean }

async function addPin(deps: BulkDeps, step: Step, shards: ShardCheck, options: StepOptions): Promise<Partial<Outcome>> {
  if (!('isRequest' in step && step.isRequest)) {
    const isUnderReplicated = await restorePin(deps, step.pin, options)
    if (step.pin.type === PinType.meta && !options.isDryRun) await shards.complete(step.pin, options)
    return isUnderReplicated ? { isUnderReplicated } : {}
  }
  const { pin, gained, size } = await planPin(deps, step.pin, options)
  if (options.isDryRun) return {}
  deps.placement.reserve(gained, size)
  await deps.consensus.logPin(pin, options)
  return {}
}

async function removePin(deps: BulkDeps, { cid }: Pin, options: StepOptions): Promise<Partial<Outcome>> {
  // Ignore the abort signal: stopping halfway would leave a root without some of its shards.
  const { signal: _, ...uninterrupted } = options
  try {
    if (!options.isDryRun) await unpinRoot(deps, await storedPin(deps, cid, options), uninterrupted)
  } catch (err) {
    // PIN_NOT_FOUND is not a failure: a concurrent request has unpinned the CID since the plan was made.
    if (!isClusterError(err, 'PIN_NOT_FOUND')) throw err
  }
  return {}
}
