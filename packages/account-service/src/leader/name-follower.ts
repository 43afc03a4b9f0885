import { isDeepStrictEqual } from 'node:util'
import { type StoredRequest, subjectOfKey } from '@cluster/accounts'
import { type AbortOptions, ADMIN_ACCOUNT, errorText, followedPath, pinMarks, SCOPES } from '@cluster/interface'
import { formatOperation, IPNS_FOLLOW_INTERVAL_MS, newOperation, pinOfRequest } from '@cluster/peer-kit'
import { inParallel } from '@cluster/runtime/parallel'
import type { AccountDeps } from '../deps.ts'
import {
  adminVersions,
  followingVersion,
  lookUp,
  markedNames,
  marksOf,
  mayFollow,
  unmarkOthers,
  withMetadata,
} from '../following.ts'
import { AccountRequests } from '../view/requests.ts'
import { isLeader } from './watcher.ts'

const CONCURRENCY = 8
/** A failure is reported after this many attempts in a row. */
const LASTING_ATTEMPTS = 3
const ERROR_LENGTH_MAX = 500

interface Failure {
  readonly path: string
  readonly error: string
  readonly attempts: number
}

/** On the leader, looks up the paths that named pins follow, and makes each change a version. */
export class NameFollower {
  readonly #deps: AccountDeps
  readonly #requests: AccountRequests
  readonly #failures = new Map<string, Failure>()
  #names: readonly string[] = []
  /** Whether a mark may have been written since `#names` was read. */
  #isStale = true

  constructor(deps: AccountDeps) {
    const { settings, consensus, workers } = deps
    this.#deps = deps
    this.#requests = new AccountRequests(deps, ADMIN_ACCOUNT, SCOPES)
    const intervalMs = settings.ipnsFollowIntervalMs ?? IPNS_FOLLOW_INTERVAL_MS
    workers.add({ name: 'following names', intervalMs, run: (signal) => this.#run({ signal }) })
    consensus.accountLog?.onRows((writes) => {
      this.#isStale ||= writes?.some(({ key, value }) => subjectOfKey(key) === 'request' && mayFollow(value)) ?? true
      // A name that has stopped following must not stay a health condition until the next round.
      if (this.#failures.size > 0 && writes?.some(({ before }) => mayFollow(before))) this.#report()
    })
  }

  #report(): void {
    const failures = [...this.#failures]
      .filter(([name, { path, attempts }]) => attempts >= LASTING_ATTEMPTS && this.#pathOf(name) === path)
      .map(([name, { path, error }]) => ({ name, path, error }))
    const isInUse = this.#names.some((name) => this.#pathOf(name) !== undefined)
    Object.assign(this.#deps.following, { isInUse, failures })
  }

  #pathOf(name: string): string | undefined {
    return followedPath(followingVersion(this.#deps, name))
  }

  async #run(options: AbortOptions): Promise<undefined> {
    const deps = this.#deps
    if (this.#isStale && deps.store.tables.isInUse) {
      this.#isStale = false
      this.#names = await markedNames(deps, options).catch((err: unknown) => {
        this.#isStale = true
        throw err
      })
    }
    for (const [name, { path }] of this.#failures)
      if (!isLeader(deps) || this.#pathOf(name) !== path) this.#failures.delete(name)
    await inParallel(this.#names.values(), CONCURRENCY, async (name) => {
      if (isLeader(deps) && !options.signal?.aborted) await this.#attempt(name, options)
    })
    this.#report()
  }

  async #attempt(name: string, options: AbortOptions): Promise<void> {
    const path = this.#pathOf(name)
    if (path === undefined) return
    try {
      await this.#update(name, path, options)
      this.#failures.delete(name)
    } catch (err) {
      if (options.signal?.aborted) return
      const attempts = (this.#failures.get(name)?.attempts ?? 0) + 1
      const error = errorText(err).slice(0, ERROR_LENGTH_MAX)
      this.#failures.set(name, { path, error, attempts })
      if (attempts === LASTING_ATTEMPTS) this.#deps.logger.warn('cannot follow a name', { name, path, error })
    }
  }

  async #update(name: string, path: string, options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const asked = followingVersion(deps, name)
    const resolved = await lookUp(deps, path, options)
    const versions = adminVersions(deps, name)
    const [current] = versions
    // What a user has done during the lookup is newer than its result.
    if (current === undefined || current.createdAt !== asked?.createdAt || followedPath(current) !== path) return
    const { cid } = resolved
    const metadata = { ...current.metadata, ...marksOf(path, resolved, current) }
    const isNew = cid !== current.cid
    if (!isNew && isDeepStrictEqual(metadata, current.metadata)) return
    const { mode, origins, expireAt } = pinOfRequest(current)
    const wanted = { cid, name, mode, origins, expireAt, metadata }
    const planned = await this.#requests.planVersion(wanted, options)
    // A new sequence number is nothing to undo, and no reason to apply `keep` to versions that a user has restored.
    const staysFrozen = !isNew && deps.store.tables.named(ADMIN_ACCOUNT, name).isFrozen
    const put = staysFrozen ? withMetadata(deps, current, metadata) : { ...planned, operation: undefined }
    const dropped = isNew ? superseded(versions).filter(({ id }) => id !== put.request.id) : []
    const removals = this.#requests.removals(dropped, formatOperation(newOperation(deps, 'replace')))
    const isUnchanged = () => isDeepStrictEqual(adminVersions(deps, name), versions)
    const isDone = await deps.store.commitIf(isUnchanged, [put, ...unmarkOthers(deps, put), ...removals], options)
    if (isDone && isNew) deps.logger.info('a followed name has a new version', { name, path, cid })
  }
}

/**
 * The versions that were looked up but never pinned. The oldest that is still being fetched stays, or else content that
 * changes faster than it can be fetched would never be pinned.
 */
function superseded(versions: readonly StoredRequest[]): readonly StoredRequest[] {
  const unpinned = versions.filter((version) => pinMarks(version).resolvedFrom !== undefined && !version.isSizeFinal)
  const spared = unpinned.findLast(({ status }) => status !== 'failed')
  return unpinned.filter((version) => version !== spared)
}
