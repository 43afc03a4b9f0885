import {
  type Command,
  type EntryOf,
  nameOfEntry,
  type Outcome,
  type RequestRecord,
  type StoredEntry,
  type StoredRequest,
  writeRefusal,
} from '@cluster/accounts'
import {
  type AbortOptions,
  type Bucket,
  type ChangeOptions,
  ClusterError,
  isBucketName,
  isClusterError,
  type ObjectName,
  type Pin,
  type Scope,
  type UploadName,
  type WriteCondition,
} from '@cluster/interface'
import { asOperation, logPinned, logUnpinned, pinOfRequest } from '@cluster/peer-kit'
import { Batches, type RunBatch } from '@cluster/runtime'
import type { AccountDeps } from '../deps.ts'
import { freshId, type Put, recordOfPin } from '../plan.ts'
import { errorOf } from '../store.ts'
import type { AccountRequests } from '../view/requests.ts'
import { checkKey } from './limits.ts'

const UPLOAD_ID = /^[0-9a-f]{32}$/
const SHARED_CALLS_MAX = 256
/** The longest that a call to the leader delays the next, so that a distant peer has several in flight. */
const SHARING_WAIT_MS = 50

export type Condition = NonNullable<Put['condition']>

/** Content that its peers have stored, and that waits for its request. `size` is that of its blocks. */
export interface Stored {
  readonly pin: Pin
  readonly size: number
}

/** Looks up and commits the entries of one account. A lookup reads this peer's copy, which may be behind the log. */
export class Entries {
  readonly requests: AccountRequests
  readonly deps: AccountDeps
  readonly account: string
  /** Clients send many small requests at once. Those that arrive during a call to the leader share the next. */
  readonly #barriers: Batches<void, void>
  readonly #commits: Batches<Put, Outcome>

  constructor(requests: AccountRequests) {
    this.requests = requests
    this.deps = requests.deps
    this.account = requests.name
    const { policy, store, clock } = this.deps
    const catchUp: RunBatch<void, void> = async (calls, options) => {
      await policy.catchUp(options)
      for (const call of calls) call.resolve()
    }
    const commit: RunBatch<Put, Outcome> = async (calls, options) => {
      const commands = calls.map(({ arg }) => arg)
      for (const [i, outcome] of (await store.commitAll(commands, options)).entries()) calls[i]?.resolve(outcome)
    }
    this.#barriers = new Batches(SHARED_CALLS_MAX, catchUp, { clock, waitMs: SHARING_WAIT_MS })
    this.#commits = new Batches(SHARED_CALLS_MAX, commit, { clock, waitMs: SHARING_WAIT_MS })
  }

  now(): number {
    return Math.round(this.deps.clock.now())
  }

  /** After this, lookups see every write that was acknowledged before the call. */
  catchUp(options: AbortOptions): Promise<void> {
    return this.#barriers.call(undefined, options)
  }

  async beginRead(scope: Scope, options: AbortOptions): Promise<void> {
    await this.requests.begin([scope], options)
    await this.catchUp(options)
  }

  /** Runs the checks before a write, which the log repeats. So only a refusal needs a peer that has caught up. */
  async precheck<T>(check: () => T, options: AbortOptions): Promise<T> {
    try {
      return check()
    } catch (err) {
      if (!isClusterError(err) || err.code === 'BAD_REQUEST') throw err
      await this.catchUp(options)
      return check()
    }
  }

  /** Throws BUCKET_NOT_FOUND. */
  bucket(bucket: string): Bucket {
    const found = isBucketName(bucket) ? this.deps.store.tables.bucket(this.account, bucket) : undefined
    if (found === undefined) throw new ClusterError('BUCKET_NOT_FOUND', { bucket })
    const { hasRequest, ...shown } = found
    return shown
  }

  /** Throws if there can be no such object. */
  object(name: ObjectName): StoredEntry<'object'> | undefined {
    this.assertName(name)
    return this.deps.store.tables.object(this.account, name)
  }

  /** Throws UPLOAD_NOT_FOUND. */
  upload(name: UploadName): StoredEntry<'upload'> {
    this.assertName(name)
    const found = UPLOAD_ID.test(name.uploadId) ? this.deps.store.tables.upload(this.account, name) : undefined
    if (found === undefined) throw new ClusterError('UPLOAD_NOT_FOUND', { id: name.uploadId })
    return found
  }

  assertName({ bucket, key }: ObjectName): void {
    checkKey(key)
    this.bucket(bucket)
  }

  conditionOf({ ifMatch, ifNoneMatch }: WriteCondition): Condition {
    return { ifMatch, ifNoneMatch, mayOverwrite: this.requests.has('unpin') }
  }

  /** Throws what the log would refuse an object of this name with. */
  assertWritable({ bucket, key }: ObjectName, condition: Condition): void {
    this.assertName({ bucket, key })
    const refusal = writeRefusal(this.deps.store.tables, this.account, { kind: 'object', bucket, key }, condition)
    if (refusal !== undefined) throw errorOf(refusal)
  }

  async commitContentless(request: RequestRecord, options: AbortOptions): Promise<void> {
    await this.deps.store.commit({ type: 'put', how: 'create', request, allocations: [] }, options)
  }

  /** Commits an object or a part, and returns its request. */
  async commit<T extends EntryOf<'object' | 'part'>>(
    { pin, size }: Stored,
    entry: T,
    condition: Condition,
    options: ChangeOptions,
  ) {
    const { deps } = this
    const request = { ...recordOfPin(deps, this.account, freshId(deps), pin), size, entry }
    const { allocations } = pin
    const { operation } = asOperation(deps, 'pin', options)
    // It ignores the signal: an aborted upload ends its leases, although its command may still be applied.
    const put: Put = { type: 'put', how: 'create', request, allocations, condition, operation, isStored: true }
    const { refusal } = await this.#commits.call(put)
    if (refusal !== undefined) throw errorOf(refusal)
    if (entry.kind === 'object') logPinned(deps, loggedPin(request), options)
    return request
  }

  /** Commits the commands for one operation, which `undo` takes back as a whole. */
  async remove(commandsOf: (operation: string) => readonly Command[], options: ChangeOptions) {
    const { deps } = this
    const hasGrace = this.requests.holdsRemovals(options)
    const { operation } = asOperation(deps, 'unpin', { ...options, hasGrace })
    const outcomes = await deps.store.commitAll(commandsOf(operation), options)
    for (const { request } of outcomes)
      if (request?.entry?.kind === 'object') logUnpinned(deps, loggedPin(request), options)
    return outcomes
  }

  removeAll(entries: readonly StoredRequest[], options: ChangeOptions) {
    return this.remove((operation) => this.requests.removals(entries, operation), options)
  }
}

const loggedPin = (request: RequestRecord): Pin => ({
  ...pinOfRequest(request),
  name: request.entry === undefined ? '' : nameOfEntry(request.entry),
})
