import type { CidText, Pin } from '@cluster/interface'
import type { Progress } from '@cluster/pinset/import-plan'
import { changesOf, type MirrorPlan, type MirrorSource, type PlannedPin, planMirror } from '@cluster/pinset/import-plan'
import type { RestClient } from '@cluster/rest-api/client'
import { inParallel } from '@cluster/runtime/parallel'
import { ClientError } from '../client-error.ts'
import type { Confirm } from '../confirm.ts'
import { NOT_RECORDED, REQUESTED, stillRequestedWarning, undoHint, unheldWarning } from '../format/restored.ts'
import { uploadWithinRate } from '../rate-limit.ts'
import { isUnknownRoute } from '../unknown-route.ts'
import { CONCURRENCY, guarded } from './calls.ts'
import { Target, type TargetClient } from './target.ts'

const THE_CLUSTER = 'the cluster'
/** Maximum number of removals listed in the confirmation prompt. */
const EXAMPLES = 10

export interface MirrorDeps {
  readonly client: TargetClient & Pick<RestClient, 'operations'>
  readonly source: MirrorSource
  readonly dryRun: boolean
  readonly purges: boolean
  /** Whether the target is an account instead of the whole cluster. */
  readonly isAccount: boolean
  readonly isFollowing: boolean
  /**
   * Asks the user to confirm the removals. Undefined if no confirmation is needed. Only the first pass asks, so that
   * `--follow` can then run unattended.
   */
  readonly confirm: Confirm | undefined
  /** Unix milliseconds. */
  now(): number
  /** Prints a diagnostic line. */
  log(text: string): void
}

/**
 * Makes the cluster's pinset equal to a source. It first reads the whole source and plans the changes. It then adds and
 * updates pins, and removes pins last.
 */
export class Mirror {
  readonly #deps: MirrorDeps
  readonly #target: Target
  #settled: ReadonlyMap<CidText, string | undefined> | undefined
  #isFirst = true
  #hasWarned = false

  constructor(deps: MirrorDeps) {
    this.#deps = deps
    this.#target = new Target(deps.client, deps.dryRun)
    this.#settled = deps.isFollowing ? new Map() : undefined
  }

  /**
   * Runs one pass. Rejects if the source cannot be read, in which case nothing has been changed, or on an API error
   * that affects all pins.
   */
  async run(progress: Progress): Promise<void> {
    const { source, now, dryRun, isFollowing } = this.#deps
    let plan = await planMirror({ source, now, progress, target: this.#target, settled: this.#settled })
    if (progress.hasFailed) plan = withoutRemovals(plan, progress)
    if (this.#isFirst && !dryRun) await this.#confirm(plan)
    this.#isFirst = false
    // Clear the digest of each pin that is about to change, and restore the digest once the change has succeeded. The
    // next pass of `--follow` then retries every change that failed.
    const digests = new Map(isFollowing ? plan.pins.keys().map((cid) => [cid, plan.listed.get(cid)]) : [])
    for (const cid of digests.keys()) plan.listed.set(cid, undefined)
    if (isFollowing) this.#settled = plan.listed
    const onPinned = (cid: CidText, { isNew, merged }: PlannedPin): void => {
      progress.count(isNew ? 'pinned' : 'improved')
      progress.count('improved', merged)
      plan.listed.set(cid, digests.get(cid))
    }
    if (plan.pins.size + plan.removals.length === 0) return
    if (!dryRun && (await this.#hasHistory(plan))) await this.#applyInBulk(plan, progress, onPinned)
    else await this.#applyOneByOne(plan, progress, onPinned)
  }

  async #confirm({ pins, removals }: MirrorPlan): Promise<void> {
    const { confirm, log, purges, isFollowing } = this.#deps
    if (confirm === undefined || removals.length === 0) return
    for (const { cid, name } of removals.slice(0, EXAMPLES)) log(`- ${cid} ${JSON.stringify(name)}`)
    if (removals.length > EXAMPLES) log(`  and ${removals.length - EXAMPLES} more, which --dry-run lists`)
    await this.#hasHistory({ pins, removals })
    if (isFollowing) log('Later removals in the source are applied without confirmation.')
    const purge = purges ? ', without a grace period for their content' : ''
    if (!(await confirm(`Pin or change ${pins.size}, and unpin ${removals.length}${purge}?`)))
      throw new ClientError('', 'cancelled: nothing was changed')
  }

  /**
   * Returns whether the cluster keeps an operation history, which `undo` needs. If there is no history and the plan
   * removes or overwrites pins, prints a warning once.
   */
  async #hasHistory({ pins, removals }: Pick<MirrorPlan, 'pins' | 'removals'>): Promise<boolean> {
    try {
      await Array.fromAsync(this.#deps.client.operations({ limit: 1 }))
      return true
    } catch (err) {
      if (!isUnknownRoute(err)) throw err
    }
    if (!this.#hasWarned && (removals.length > 0 || pins.values().some(({ isNew }) => !isNew))) {
      this.#hasWarned = true
      this.#deps.log(
        'warning: the contacted peer keeps no history, so there is no undo, and unpinned content can be garbage-collected immediately',
      )
    }
    return false
  }

  async #applyInBulk(plan: MirrorPlan, progress: Progress, onPinned: OnPinned): Promise<void> {
    const { client, purges, log } = this.#deps
    const options = { command: 'mirror', purges, maxRemovals: plan.removals.length }
    const steps = uploadWithinRate(() => client.bulk(changesOf(plan), options))
    let operation: string | undefined
    let [unheld, requested] = [0, 0]
    try {
      for await (const { cid, change, error, ...step } of steps) {
        const planned = plan.pins.get(cid)
        if (change === 'remove' && step.what === 'no grace period') unheld++
        if (change === 'remove' && step.what === REQUESTED && error === '') requested++
        if (error !== '') progress.fail(planned?.at ?? THE_CLUSTER, cid, error)
        else if (planned !== undefined) onPinned(cid, planned)
        else if (change === 'remove') progress.count('unpinned')
        if (error === '' && (change === 'remove' || change === 'change')) operation ??= step.operation
        this.#target.remember(cid)
      }
    } finally {
      if (operation !== undefined) log(undoHint(operation))
      else if (progress.tally.unpinned > 0) log(NOT_RECORDED)
      if (requested > 0) log(stillRequestedWarning(requested))
      if (unheld > 0) log(unheldWarning(unheld, this.#deps.isAccount))
    }
  }

  async #applyOneByOne(plan: MirrorPlan, progress: Progress, onPinned: OnPinned): Promise<void> {
    const { failed } = progress.tally
    await inParallel(plan.pins.entries(), CONCURRENCY, ([cid, planned]) =>
      guarded(progress, planned.at, cid, async () => {
        const result = await this.#target.pin(cid, planned.options)
        onPinned(cid, planned)
        await progress.observer.onChange(planned.isNew ? 'added' : 'changed', result)
        return true
      }),
    )
    const { removals } = progress.tally.failed > failed ? withoutRemovals(plan, progress) : plan
    await inParallel(removals.values(), CONCURRENCY, (pin: Pin) =>
      guarded(progress, THE_CLUSTER, pin.cid, async () => {
        await this.#target.unpin(pin.cid)
        progress.count('unpinned')
        await progress.observer.onChange('removed', pin)
        return true
      }),
    )
  }
}

type OnPinned = (cid: CidText, planned: PlannedPin) => void

/**
 * Returns the plan without its removals. This is used after a pin request has failed: the failed pin may be a new
 * version of some content, so the old version must stay pinned.
 */
function withoutRemovals(plan: MirrorPlan, { observer }: Progress): MirrorPlan {
  const { length } = plan.removals
  if (length > 0)
    observer.onFailure(
      THE_CLUSTER,
      undefined,
      `a pin failed, so the CIDs missing from the source (${length}) are left pinned`,
    )
  return { ...plan, removals: [] }
}
