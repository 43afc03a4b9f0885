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
  isOneOf,
  PinType,
  type RestoredPin,
  type WriteOptions,
} from '@cluster/interface'
import type { Caller, ClaimStore, Preparing, Step, StepOptions } from '@cluster/peer-kit'
import { assertWritable, formatOperation, logBulkChange, newOperation } from '@cluster/peer-kit'
import { goMembers } from '@cluster/peer-kit/rpc'
import { pause } from '@cluster/runtime'
import type { BulkDeps } from '../deps.ts'
import { alignShards } from '../shards/replication.ts'
import { prepareEdit } from './edit-claim.ts'
import { PlainPins } from './plain-pins.ts'
import { BATCH_WEIGHT_MAX, PHASES, Plan, spoolGuard, weightOf } from './plan.ts'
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
  caller: Caller,
  { command, plan: fill, mayLackShards, review }: BulkRequest,
  options: BulkOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  assertWritable(deps)
  await deps.policy.catchUp(options)
  const shards = new ShardCheck(deps, mayLackShards ? undefined : deps.consensus.stateAge().appliedIndex)
  await using plan = await Plan.create(deps.history.stores, spoolGuard(deps.capacity.assertStateRoom))
  await fill(plan)
  const removals = (await plan.count('removals')) + (await plan.count('sharded removals'))
  using operation = new BulkOperation(deps, caller, { command, shards }, options)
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
  /** Carries out a step that cannot be part of a batch. */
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
  readonly #caller: Caller
  readonly #pins: PlainPins
  readonly #id: string
  readonly #writes: WriteOptions & { readonly operation: string }
  readonly #counts = { add: 0, change: 0, remove: 0, keep: 0, failed: 0 }
  /** The number of lines in the whole input that are known to fail, and of lines that have failed so far. */
  #invalid = 0
  #failed = 0
  #isRecorded = false
  #fatal: unknown

  constructor(
    deps: BulkDeps,
    caller: Caller,
    { command, shards }: { readonly command: string; readonly shards?: ShardCheck },
    options: BulkOptions & ChangeOptions,
  ) {
    const { purges, signal } = options
    const operation = newOperation(deps, command, { ...options, hasGrace: !purges })
    this.#deps = deps
    this.#command = command
    this.#options = options
    this.#caller = caller
    this.#pins = new PlainPins(deps, shards)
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
    if (removals > 0) this.#pins.withoutHistory = await goMembers(this.#deps, this.#options)
  }

  /** Throws if the step would be refused, whatever the size of its content. */
  async check(step: Step): Promise<void> {
    const size = Promise.resolve(undefined)
    await this.#write(step, { ...this.#options, operation: '', isDryRun: true, size, report() {} })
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
      const { pin, change, what, keepsLink, linkNote, staysEnded } = step
      const links = {
        ...(keepsLink && { keepsLink }),
        ...(linkNote && { linkNote }),
        ...(staysEnded && { staysEnded }),
      }
      const task: Task = { result: { cid: pin.cid, name: pin.name, change, what, error: '', ...links } }
      tasks.push(task)
      await this.#attempt(task, () => this.#prepare(task, step, sizes[i]))
      // A real run reports a change, because it commits even an unchanged pin.
      if (this.#options.isDryRun && step.isFromClient && isUnchanged(task.result)) task.result.change = 'keep'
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
    if (this.#storeOf(step) !== this.#pins) return undefined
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

  /** After a failed commit, it is unknown which of its tasks were written. */
  #failAll(tasks: readonly Task[], err: unknown): void {
    this.#options.signal?.throwIfAborted()
    this.#fatal = err
    for (const task of tasks) this.#fail(task, err)
  }

  #storeOf({ pin, requestId, record }: Step): ClaimStore {
    const isPlain = (this.#caller.account ?? pin.request ?? requestId ?? record) === undefined
    return isPlain ? this.#pins : this.#caller.requests
  }

  async #prepare(task: Task, step: Step, size: StepOptions['size']): Promise<void> {
    if (step.error !== undefined) throw new ClusterError('BAD_REQUEST', { why: step.error })
    if (step.change === 'keep') return
    const report = (result: Partial<RestoredPin>) => void Object.assign(task.result, result)
    const prepared = await this.#write(step, { ...this.#options, ...this.#writes, size, report })
    if (prepared === undefined) return
    if (step.change === 'remove') this.#assertMayRemove()
    if ('commands' in prepared) Object.assign(task, prepared)
    else if ('batched' in prepared) task.write = prepared.batched
    else task.run = prepared.run
  }

  #write(step: Step, options: StepOptions): Preparing {
    const { records } = this.#caller
    const store = this.#storeOf(step)
    if (step.record !== undefined && records !== undefined) return records.restore(step, options)
    if (step.change === 'remove') return store.remove(step, options)
    if (step.edit !== undefined) return prepareEdit(this.#deps, store, { claim: step.pin, edit: step.edit }, options)
    return step.isFromClient ? store.put(step, options) : store.restore(step, options)
  }

  #assertMayRemove(): void {
    const failed = Math.max(this.#failed, this.#invalid)
    if (failed > 0)
      throw new Error(`not removed, because ${failed} ${failed === 1 ? 'pin' : 'pins'} of the input failed`)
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
    const { remove, other } = byRemoval(tasks.filter(({ commands }) => commands !== undefined))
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
      const outcomes = await this.#caller.requests.commit(
        tasks.flatMap(({ commands }) => commands ?? []),
        options,
      )
      for (const [i, task] of owners.entries()) {
        const { error, isRecorded = false } = outcomes[i] ?? {}
        this.#isRecorded ||= isRecorded
        if (error !== undefined) this.#fail(task, error)
      }
    } catch (err) {
      this.#failAll(tasks, err)
    }
  }

  async #commitPins(tasks: readonly Task[], failedBefore: number): Promise<void> {
    const isBatched =
      this.#failed === failedBefore && (await this.#commitBatch(tasks.filter(({ write }) => write !== undefined)))
    const left = tasks.filter(({ write, run }) => run !== undefined || (write !== undefined && !isBatched))
    const { remove: removals, other: additions } = byRemoval(left)
    const commit = (task: Task) =>
      this.#attempt(task, async () => {
        if (task.result.change === 'remove' && this.#failed > failedBefore) this.#assertMayRemove()
        await this.#whileBusy(async () => (task.write ? this.#logAlone(task.write) : task.run?.()))
      })
    for (const group of [additions, removals.filter(({ write }) => write !== undefined)])
      for (let i = 0; i < group.length; i += SINGLE_WRITES_MAX)
        await Promise.all(group.slice(i, i + SINGLE_WRITES_MAX).map(commit))
    // Sharded content is removed one root at a time, because a shard that several roots share is unpinned only with the
    // last of those roots.
    for (const task of removals) if (task.write === undefined) await commit(task)
  }

  #logAlone({ type, pin }: BatchedWrite): Promise<void> {
    return this.#deps.consensus[type === 'pin' ? 'logPin' : 'logUnpin'](pin, this.#writes)
  }

  /** Returns false if the tasks must be written one by one, as with a Go leader. */
  async #commitBatch(tasks: readonly Task[]): Promise<boolean> {
    if (tasks.length === 0 || this.#fatal !== undefined) return false
    const writes = tasks.flatMap(({ write }) => write ?? [])
    try {
      return (await this.#whileBusy(async () => this.#deps.consensus.logBatch?.(writes, this.#writes))) ?? false
    } catch (err) {
      this.#failAll(tasks, err)
      return true
    }
  }
}

const concernsShards = ({ change, what, edit }: Step): boolean =>
  change === 'change' &&
  (/replication|expiry/.test(what) ||
    edit?.expireAt !== undefined ||
    (edit?.replicationFactorMin ?? edit?.replicationFactorMax) !== undefined)

const byRemoval = (tasks: readonly Task[]) => ({
  remove: tasks.filter(({ result }) => result.change === 'remove'),
  other: tasks.filter(({ result }) => result.change !== 'remove'),
})

const isUnchanged = ({ change, what, error }: RestoredPin): boolean =>
  change === 'change' && what === '' && error === ''

/**
 * Splits tasks whose pins are too large for one batch. A short line can stand for a large pin, since an unpin or an
 * update writes the stored one. The additions then come first, so that their failure can stop the removals.
 */
function byWeight(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const { remove, other } = byRemoval(tasks)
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
