import type { Command } from '@cluster/accounts'
import {
  type AbortOptions,
  type BatchedWrite,
  type BulkOptions,
  type ChangeOptions,
  ClusterError,
  type ErrorCode,
  errorText,
  isClusterError,
  isEverywhere,
  isOneOf,
  type PeerId,
  PINSET_BACKUP,
  type Pin,
  type PinEdit,
  PinType,
  pinMarks,
  type RestoredPin,
  rulesOf,
  type WriteOptions,
} from '@cluster/interface'
import {
  assertWritable,
  formatOperation,
  isOnlyRequested,
  isRequested,
  logBulkChange,
  newOperation,
  ownPin,
} from '@cluster/peer-kit'
import { goMembers } from '@cluster/peer-kit/rpc'
import { differingKeys, isPart } from '@cluster/pinset'
import { spoolGuard } from '@cluster/replica'
import { pause } from '@cluster/runtime'
import type { BulkDeps } from '../deps.ts'
import { type PlanOptions, planPin, refuse } from '../pin.ts'
import { alignShards } from '../shards/replication.ts'
import { assertRemovable, unpinRoot } from '../unpin.ts'
import type { AccountSteps } from './account-steps.ts'
import { prepareEdit } from './edit-pin.ts'
import { BATCH_WEIGHT_MAX, PHASES, Plan, type Step, weightOf } from './plan.ts'
import { planRestoredPin, restorePin } from './restore-pin.ts'
import { ShardCheck } from './shard-check.ts'

/** The number of concurrent writes, for those that cannot be part of a batch. */
const SINGLE_WRITES_MAX = 64
/** Errors that end the operation: the following writes would fail too, or could be committed before this one. */
const FATAL: readonly ErrorCode[] = ['NO_LEADER', 'UNKNOWN_OUTCOME', 'STOPPED', 'PINSET_DIVERGED', 'PEER_FULL', 'BUSY']
/** How long a write waits for room in a queue. A full raft log gets room only when a snapshot has been written. */
const BUSY_WAIT_MS = 600_000
const BUSY_RETRY_MS = 200
/** A review can take hours, so it must not hold up the commits. This many batches can wait for it in memory. */
const UNREVIEWED_MAX = 40

export interface BulkRequest {
  /** Labels the operation in the history. */
  readonly command: string
  /** Reads the whole input into the plan. Throws if the input is corrupt or truncated. */
  plan(plan: Plan): Promise<void>
  /** Whether the input may contain the root of sharded content without all of that root's shards. */
  readonly mayLackShards?: boolean
  readonly accounts?: AccountSteps | undefined
  /** Amends the results of steps that have been committed. */
  readonly review?:
    | ((steps: readonly Step[], results: readonly RestoredPin[]) => Promise<readonly RestoredPin[]>)
    | undefined
}

/**
 * Applies a bulk change whose steps may be reordered. The whole input is read and verified first. Then pins are added,
 * and finally pins are removed. An interrupted change can safely be repeated.
 */
export async function* applyBulkChange(
  deps: BulkDeps,
  { command, plan: fill, mayLackShards, review, accounts }: BulkRequest,
  options: BulkOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  assertWritable(deps)
  await deps.policy.catchUp(options)
  const shards = new ShardCheck(deps, mayLackShards ? undefined : deps.consensus.stateAge().appliedIndex)
  await using plan = await Plan.create(deps.history.stores, spoolGuard(deps.capacity.assertStateRoom))
  await fill(plan)
  const removals = (await plan.count('removals')) + (await plan.count('sharded removals'))
  using operation = new BulkOperation(deps, command, options, { shards, accounts })
  await operation.allowRemovals({ removals, invalid: 0 })
  const unreviewed: (readonly [readonly Step[], readonly RestoredPin[]])[] = []
  async function* reviewed() {
    for (const [steps, results] of unreviewed.splice(0)) yield (await review?.(steps, results)) ?? results
  }
  try {
    for (const phase of PHASES)
      for await (const steps of plan.steps(phase, options))
        for await (const results of operation.apply(steps)) {
          unreviewed.push([steps, results])
          if (review === undefined || unreviewed.length >= UNREVIEWED_MAX) yield* reviewed()
        }
  } finally {
    // What was committed before a failure is reported too.
    yield* reviewed()
  }
}

/** A step on its way to the log. */
interface Task {
  readonly result: { -readonly [K in keyof RestoredPin]: RestoredPin[K] }
  /** Set if the step is a plain write, which can be part of a batch. */
  write?: BatchedWrite
  /** The step's commands for accounts. */
  commands?: readonly Command[] | undefined
  followUp?: readonly Command[] | undefined
  /** Carries out the step on its own. Undefined if there is nothing to write. */
  run?: () => Promise<void>
}

/**
 * One operation in the history that changes many pins. Every bulk change writes through this class. Once an addition
 * has failed, it removes nothing, because the failed pin may be the new version of what would be removed.
 */
export class BulkOperation implements Disposable {
  readonly #deps: BulkDeps
  readonly #command: string
  readonly #options: BulkOptions & ChangeOptions
  readonly #shards: ShardCheck | undefined
  readonly #accounts: AccountSteps | undefined
  readonly #id: string
  readonly #writes: WriteOptions & { readonly operation: string }
  readonly #counts = { add: 0, change: 0, remove: 0, keep: 0, failed: 0 }
  #withoutHistory: readonly PeerId[] = []
  /** The number of lines in the whole input that are known to fail, and of lines that have failed so far. */
  #invalid = 0
  #failed = 0
  #isRecorded = false
  #fatal: unknown

  constructor(
    deps: BulkDeps,
    command: string,
    options: BulkOptions & ChangeOptions,
    { shards, accounts }: { shards?: ShardCheck; accounts?: AccountSteps | undefined },
  ) {
    const { purges, signal } = options
    const operation = newOperation(deps, command, { ...options, hasGrace: !purges })
    this.#deps = deps
    this.#command = command
    this.#options = options
    this.#shards = shards
    this.#accounts = accounts
    this.#id = operation.id
    this.#writes = { ...(signal && { signal }), operation: formatOperation(operation) }
  }

  [Symbol.dispose](): void {
    const counts = this.#counts
    // An undo on another peer would miss the part of the operation that is still in an open batch.
    if (!this.#options.isDryRun) this.#deps.policy.sync.publish()
    if (!this.#options.isDryRun && Object.values(counts).some((count) => count > 0))
      logBulkChange(this.#deps, this.#command, { operation: this.#id, ...counts }, this.#options)
  }

  /** Call this before the first removal, with the counts of the complete input. Throws TOO_MANY_REMOVALS. */
  async allowRemovals({ removals, invalid }: { readonly removals: number; readonly invalid: number }): Promise<void> {
    const { maxRemovals: max = Number.POSITIVE_INFINITY } = this.#options
    if (removals > max) throw new ClusterError('TOO_MANY_REMOVALS', { removals, max })
    this.#invalid = invalid
    if (removals > 0) this.#withoutHistory = await goMembers(this.#deps, this.#options)
  }

  /**
   * Commits steps that do not depend on each other, and yields their results in order. Then throws if the operation
   * cannot go on.
   */
  async *apply(steps: readonly Step[]): AsyncGenerator<readonly RestoredPin[]> {
    assertWritable(this.#deps)
    // Sizes may come from IPFS, so look them up concurrently. Allocation is sequential, so that it sees the space that
    // the earlier pins have reserved.
    const sizes = steps.map((step) => this.#sizeOf(step))
    await Promise.allSettled(sizes.filter((size) => size !== undefined))
    const tasks: Task[] = []
    for (const [i, step] of steps.entries()) {
      const { pin, change, what, keepsLink, linkNote } = step
      const task: Task = {
        result: {
          cid: pin.cid,
          name: pin.name,
          change,
          what,
          error: '',
          ...(keepsLink && { keepsLink }),
          ...(linkNote && { linkNote }),
        },
      }
      tasks.push(task)
      await this.#attempt(task, () => this.#prepare(task, step, sizes[i]))
      // A real run reports a change, because it commits even an unchanged pin.
      if (this.#options.isDryRun && step.isRequest && isUnchanged(task.result)) task.result.change = 'keep'
    }
    if (!this.#options.isDryRun) {
      await this.#commit(tasks)
      await this.#alignShards(steps, tasks)
    }
    // Report the operation ID only once the undo history has recorded the operation. A Go leader strips the ID from the
    // log entries, and in that case the operation cannot be undone.
    this.#isRecorded ||= this.#deps.history.hasRecorded(this.#id)
    yield tasks.map(({ result }) => {
      this.#counts[result.error === '' ? result.change : 'failed']++
      if (this.#isRecorded) result.operation = this.#id
      return result
    })
    if (this.#fatal !== undefined) throw this.#fatal
  }

  /** Includes roots that are unchanged, so that repeating an interrupted edit or undo completes it. */
  async #alignShards(steps: readonly Step[], tasks: readonly Task[]): Promise<void> {
    const { signal } = this.#options
    const mayLower = steps.some((step) => step.pin.type === PinType.meta && concernsShards(step))
    if (!mayLower && this.#command !== 'undo') return
    const roots = tasks.filter(({ result }, i) => steps[i]?.pin.type === PinType.meta && result.error === '')
    const cids = roots.map(({ result }) => result.cid)
    let aligned: Promise<void> | undefined
    for (const task of roots)
      await this.#attempt(task, () => {
        aligned ??= alignShards(this.#deps, cids, { mayLower, ...(signal && { signal }) })
        return aligned
      })
  }

  #sizeOf(step: Step): Promise<number | undefined> | undefined {
    if (this.#accounts?.handles(step)) return undefined
    const { change, pin, edit } = step
    const { settings, capacity } = this.#deps
    const min = edit === undefined ? pin.replicationFactorMin : (edit.replicationFactorMin ?? -1)
    const isAllocated = (min || settings.replicationFactorMin) > 0 && pin.type === PinType.data
    return isAllocated && (change === 'add' || change === 'change') ? capacity.sizes.peek(pin, this.#writes) : undefined
  }

  async #attempt(task: Task, run: () => Promise<void>): Promise<void> {
    try {
      if (this.#fatal !== undefined) throw this.#fatal
      await run()
    } catch (err) {
      this.#options.signal?.throwIfAborted()
      if (isOneOf(err, FATAL)) this.#fatal ??= err
      this.#fail(task, err)
    }
  }

  #fail({ result }: Task, err: unknown): void {
    result.error = errorText(err)
    if (isClusterError(err)) result.code = err.code
    if (result.change !== 'remove') this.#failed++
  }

  async #prepare(task: Task, step: Step, size: PlanOptions['size']): Promise<void> {
    if (step.error !== undefined) throw new ClusterError('BAD_REQUEST', { why: step.error })
    if (step.change === 'keep') return
    if (this.#accounts?.handles(step)) return this.#prepareCommands(task, step, this.#accounts)
    if (step.change === 'remove') return this.#prepareRemoval(task, step)
    if (step.ifMissing && (await ownPin(this.#deps.state, step.pin.cid)) !== undefined)
      return void Object.assign(task.result, { change: 'keep' })
    const options = { ...this.#writes, size }
    if (step.edit !== undefined) return this.#prepareEdit(task, step.edit, options)
    return step.isRequest ? this.#preparePin(task, step.pin, options) : this.#prepareRestore(task, step.pin, options)
  }

  async #prepareCommands(task: Task, step: Step, accounts: AccountSteps): Promise<void> {
    const { commands, followUp, result } = await accounts.prepare(step, { ...this.#options, ...this.#writes })
    Object.assign(task.result, result)
    if (task.result.change === 'remove') this.#assertMayRemove()
    task.commands = commands
    task.followUp = followUp
  }

  async #preparePin(task: Task, request: Pin, options: PlanOptions): Promise<void> {
    const deps = this.#deps
    if (request.type !== PinType.data)
      throw refuse(`${request.cid} is part of sharded content, which can only be pinned by adding it`)
    const stored = await ownPin(deps.state, request.cid)
    if (stored !== undefined) task.result.change = 'change'
    const { pin, gained, size } = await planPin(deps, request, options)
    if (stored !== undefined)
      task.result.what = differingKeys(stored, pin).join(', ') || (gained.length > 0 ? 'allocations' : '')
    if (!this.#options.isDryRun) deps.placement.reserve(gained, size)
    this.#setWrite(task, { type: 'pin', pin })
  }

  async #prepareEdit(task: Task, edit: PinEdit, options: PlanOptions): Promise<void> {
    const report = (result: Partial<RestoredPin>) => Object.assign(task.result, result)
    const { isDryRun } = this.#options
    const write = await prepareEdit(this.#deps, { cid: task.result.cid, edit }, report, { ...options, isDryRun })
    if (write !== undefined) task.run = () => this.#whileBusy(() => write(this.#writes))
  }

  async #prepareRestore(task: Task, former: Pin, options: PlanOptions): Promise<void> {
    const deps = this.#deps
    if (task.result.change === 'add' && pinMarks(former).savedFrom === PINSET_BACKUP)
      await deps.backupGuard.assertMaySave({ ...this.#writes, namesPeers: true })
    const { pin, gained, isUnderReplicated } = await planRestoredPin(deps, former, options)
    if (isUnderReplicated) task.result.isUnderReplicated = true
    if (pin.type === PinType.data) {
      if (!this.#options.isDryRun) deps.placement.reserve(gained)
      return this.#setWrite(task, { type: 'pin', pin })
    }
    task.run = async () => {
      await restorePin(deps, former, this.#writes)
      if (!isPart(pin)) await this.#shards?.complete(former, this.#writes)
    }
  }

  async #prepareRemoval(task: Task, { pin: { cid }, isRequest }: Step): Promise<void> {
    const { result } = task
    const pin = await this.#deps.state.get(cid)
    // Not a failure, so that an interrupted change can be repeated.
    if (pin === undefined) return void (isRequest && Object.assign(result, { change: 'keep', what: 'not pinned' }))
    if (isOnlyRequested(pin)) return void Object.assign(result, { change: 'keep', what: 'requested by accounts' })
    result.name = pin.name
    const { managed } = rulesOf(pin)
    if (managed) return void Object.assign(result, { change: 'keep', what: managed.what })
    result.what = isRequested(pin) ? 'requested by accounts' : removalNote(this.#deps, pin, this.#withoutHistory)
    this.#assertMayRemove()
    assertRemovable(pin)
    if (pin.type !== PinType.meta) return this.#setWrite(task, { type: 'unpin', pin })
    // Ignore the abort signal: stopping halfway would leave a root without some of its shards.
    task.run = () => unpinRoot(this.#deps, pin, { operation: this.#writes.operation })
  }

  #assertMayRemove(): void {
    const failed = Math.max(this.#failed, this.#invalid)
    if (failed > 0)
      throw new Error(`not removed, because ${failed} ${failed === 1 ? 'pin' : 'pins'} of the input failed`)
  }

  #setWrite(task: Task, write: BatchedWrite): void {
    task.write = write
    const method = write.type === 'pin' ? 'logPin' : 'logUnpin'
    task.run = () => this.#whileBusy(() => this.#deps.consensus[method](write.pin, this.#writes))
  }

  /** Slows the operation down to the speed of the cluster. After BUSY, nothing was written. */
  async #whileBusy<T>(write: () => Promise<T>): Promise<T> {
    const { clock } = this.#deps
    for (const until = clock.monotonic() + BUSY_WAIT_MS; ; await pause(clock, BUSY_RETRY_MS, this.#options.signal)) {
      try {
        return await write()
      } catch (err) {
        if (!isClusterError(err, 'BUSY') || clock.monotonic() >= until) throw err
      }
    }
  }

  async #commit(tasks: readonly Task[]): Promise<void> {
    // The state machine can still refuse an addition, for example for the quota, so removals wait for the outcome.
    const { remove = [], other = [] } = Object.groupBy(
      tasks.filter(({ commands }) => commands !== undefined),
      ({ result }) => (result.change === 'remove' ? 'remove' : 'other'),
    )
    // A client that goes away must not leave a rename half done.
    const options = other.some(({ followUp }) => followUp) ? {} : this.#writes
    await this.#commitCommands(other, options)
    await this.#commitCommands(
      other.flatMap(({ result, followUp }) => (followUp && result.error === '' ? { result, commands: followUp } : [])),
      options,
    )
    for (const task of remove) await this.#attempt(task, async () => this.#assertMayRemove())
    await this.#commitCommands(remove.filter(({ result }) => result.error === ''))
    const failedBefore = this.#failed
    for (const batch of byWeight(tasks.filter(({ result }) => result.error === '')))
      await this.#commitPins(batch, failedBefore)
  }

  async #commitCommands(tasks: readonly Task[], options: AbortOptions = this.#writes): Promise<void> {
    const owners = tasks.flatMap((task) => task.commands?.map(() => task) ?? [])
    try {
      if (this.#fatal !== undefined) throw this.#fatal
      const outcomes = await this.#accounts?.commit(
        tasks.flatMap(({ commands }) => commands ?? []),
        options,
      )
      for (const [i, task] of owners.entries()) {
        const { error, isRecorded = false } = outcomes?.[i] ?? {}
        this.#isRecorded ||= isRecorded
        if (error !== undefined) this.#fail(task, error)
      }
    } catch (err) {
      this.#options.signal?.throwIfAborted()
      this.#fatal = err
      for (const task of tasks) this.#fail(task, err)
    }
  }

  async #commitPins(tasks: readonly Task[], failedBefore: number): Promise<void> {
    const isBatched =
      this.#failed === failedBefore && (await this.#commitBatch(tasks.filter(({ write }) => write !== undefined)))
    const left = tasks.filter(({ write, run }) => run !== undefined && !(isBatched && write !== undefined))
    const additions = left.filter(({ result }) => result.change !== 'remove')
    const removals = left.filter(({ result }) => result.change === 'remove')
    const commit = (task: Task) =>
      this.#attempt(task, async () => {
        if (task.result.change === 'remove' && this.#failed > failedBefore) this.#assertMayRemove()
        await task.run?.()
      })
    for (const group of [additions, removals.filter(({ write }) => write !== undefined)])
      for (let i = 0; i < group.length; i += SINGLE_WRITES_MAX)
        await Promise.all(group.slice(i, i + SINGLE_WRITES_MAX).map(commit))
    // Sharded content is removed one root at a time, because a shard that several roots share is unpinned only with the
    // last of those roots.
    for (const task of removals) if (task.write === undefined) await commit(task)
  }

  /** Returns false if the tasks must be written one by one, as with a Go leader. */
  async #commitBatch(tasks: readonly Task[]): Promise<boolean> {
    if (tasks.length === 0 || this.#fatal !== undefined) return false
    const writes = tasks.flatMap(({ write }) => write ?? [])
    try {
      return (await this.#whileBusy(async () => this.#deps.consensus.logBatch?.(writes, this.#writes))) ?? false
    } catch (err) {
      this.#options.signal?.throwIfAborted()
      this.#fatal = err
      for (const task of tasks) this.#fail(task, err)
      return true
    }
  }
}

const concernsShards = ({ change, what, edit }: Step): boolean =>
  change === 'change' &&
  (/replication|expiry/.test(what) ||
    edit?.expireAt !== undefined ||
    (edit?.replicationFactorMin ?? edit?.replicationFactorMax) !== undefined)

const isUnchanged = ({ change, what, error }: RestoredPin): boolean =>
  change === 'change' && what === '' && error === ''

/**
 * Splits tasks whose pins are too large for one batch. A short line can stand for a large pin, since an unpin or an
 * update writes the stored one. The additions then come first, so that their failure can stop the removals.
 */
function byWeight(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const { remove = [], other = [] } = Object.groupBy(tasks, ({ result }) =>
    result.change === 'remove' ? 'remove' : 'other',
  )
  const batches: Task[][] = []
  let room = -1
  for (const task of [...other, ...remove]) {
    const weight = task.write === undefined ? 0 : weightOf(task.write.pin)
    if (weight > room) {
      batches.push([])
      room = BATCH_WEIGHT_MAX
    }
    batches.at(-1)?.push(task)
    room -= weight
  }
  return batches.length > 1 ? batches : [tasks]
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
