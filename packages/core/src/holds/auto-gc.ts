import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  type Logger,
  type StateReader,
} from '@cluster/interface'
import { isAhead } from '@cluster/peer-kit'
import { type IpfsPort, isPinnedRecursively, isRootPinned } from '@cluster/peer-kit/ipfs'
import type { AutoGcState, GracePeriod, History, Hold, HoldSource } from '@cluster/replica'
import { type CollectionKind, yieldsTo } from './rules.ts'

/** A collection walks all pins, so removals wait for each other, and share this many collections per grace period. */
const COLLECTIONS_PER_PERIOD = 8
const CHECK_MS = { min: 500, max: 60_000 }

export interface AutoGcDeps {
  readonly history: History
  readonly state: Pick<StateReader, 'get'>
  readonly gracePeriodMs: number
  readonly ipfs: Pick<IpfsPort, 'repoStat' | 'pinLsCid' | 'blockSizes'>
  readonly clock: Pick<Clock, 'now'>
  readonly steadyClock: Pick<Clock, 'now'>
  readonly logger: Logger
}

function afterOnePeriod({ clock, gracePeriodMs }: AutoGcDeps): AutoGcState {
  const at = Math.round(clock.now()) + gracePeriodMs
  return { notBefore: at, dueAt: at }
}

/**
 * Says when an automatic collection is due, and holds what it must spare (docs/internals/content.md#automatic-collection).
 *
 * Invariant: a root has a grace period on disk before its pin or lease is removed. That period stays recorded until a
 * collection is scheduled for it, so the root never gets a second one.
 */
export class AutoGc implements HoldSource {
  readonly reasons = ['grace-period', 'unknown-age'] as const
  readonly #deps: AutoGcDeps
  /** Counts the calls of `#schedule`. */
  #scheduled = 0
  /** When the last collection that spares content has begun. It keeps what was held then. */
  #begunAt = 0

  private constructor(deps: AutoGcDeps) {
    this.#deps = deps
  }

  /** Call this before anything is stored or unpinned. Throws DISK_FAILED. */
  static async open(deps: AutoGcDeps): Promise<AutoGc> {
    const { history, ipfs } = deps
    const isNew = history.autoGc === undefined
    history.autoGc ??= {}
    // A repository of unknown size counts as used, which only delays the first automatic collection.
    if (isNew && (await ipfs.repoStat().catch(() => undefined))?.repoSize !== 0n) history.autoGc = afterOnePeriod(deps)
    await history.flush()
    return new AutoGc(deps)
  }

  /** Starts the grace period of a root that no removal has given one, such as a moved replica. Then await `whenSaved`. */
  spare(cid: CidText): void {
    this.#deps.history.grace.spare(cid)
  }

  /** Throws DISK_FAILED. */
  async whenSaved(cid: CidText): Promise<void> {
    const { history } = this.#deps
    if (history.gracePeriods.isUnwritten(cid)) await history.flush()
  }

  /** The log index of the removal that has started a root's grace period, which may have ended. */
  removedAt(cid: CidText): number | undefined {
    return this.#deps.history.gracePeriods.get(cid)?.index
  }

  /** Call this for blocks that no grace period stands for, such as those of a failed upload. Nothing spares them. */
  addLeftovers(): void {
    this.#schedule(Math.round(this.#deps.clock.now()) + this.#deps.gracePeriodMs)
  }

  /** Whether `ipfs gc` may free something that automatic collections spare. */
  get sparesContent(): boolean {
    return this.#deps.history.gracePeriods.earliestUnpinned < Infinity || this.#state.notBefore !== undefined
  }

  /** How often to call `isDue`. */
  get checkIntervalMs(): number {
    const { gracePeriodMs } = this.#deps
    return Math.min(Math.max(gracePeriodMs / COLLECTIONS_PER_PERIOD || Infinity, CHECK_MS.min), CHECK_MS.max)
  }

  /** Whether a collection is likely to free something. Reads no blocks. */
  async isDue(options: AbortOptions): Promise<boolean> {
    const { history, state, ipfs, clock, steadyClock, gracePeriodMs } = this.#deps
    // Only a clock that was ahead at the first start has set it further off than one period.
    if (isAhead((this.#state.notBefore ?? 0) - gracePeriodMs, clock)) history.autoGc = afterOnePeriod(this.#deps)
    const now = steadyClock.now()
    const overdue = now - gracePeriodMs / COLLECTIONS_PER_PERIOD
    const isOver = async (cid: CidText, { until }: GracePeriod) => {
      if (until > overdue) return false
      if ((await state.get(cid)) === undefined) {
        // The tracker has yet to unpin it.
        if (await isRootPinned(ipfs, cid, options)) return false
      } else if (await isPinnedRecursively(ipfs, cid, options)) return true
      if (await this.#isStored(cid, options)) this.#schedule(until)
      return true
    }
    if (history.gracePeriods.earliestUnpinned <= overdue) await history.grace.forgetUnpinned(isOver, options)
    const { notBefore = now, dueAt = Infinity } = this.#state
    return notBefore <= now && dueAt <= overdue
  }

  async *list(): AsyncGenerator<readonly Hold[]> {
    const { history } = this.#deps
    await history.flush()
    for await (const chunk of history.gracePeriods.list())
      yield chunk.flatMap(([root, { until }]) =>
        until > this.#begunAt ? { root, depth: -1, reason: 'grace-period', until } : [],
      )
  }

  peek(root: CidText): Hold | undefined {
    const { history, steadyClock } = this.#deps
    const { until = 0 } = history.gracePeriods.get(root) ?? {}
    const { notBefore = 0 } = this.#state
    if (Math.max(until, notBefore) <= steadyClock.now()) return undefined
    return {
      root,
      depth: -1,
      reason: until < notBefore ? 'unknown-age' : 'grace-period',
      until: Math.max(until, notBefore),
    }
  }

  /**
   * Call this before a collection, and the result once that has succeeded. Throws GC_MUST_WAIT for a collection that
   * would have to spare every block.
   */
  beginCollection(kind: CollectionKind, options: AbortOptions): () => Promise<void> {
    const { history, steadyClock, logger } = this.#deps
    const now = steadyClock.now()
    if (!yieldsTo('unknown-age', kind) && now < (this.#state.notBefore ?? now)) {
      const why =
        'this peer does not know when its unpinned blocks were removed, and keeps them for removal_grace_period. `ipfs-cluster-ctl ipfs gc` deletes them now'
      throw new ClusterError('GC_MUST_WAIT', { why })
    }
    if (!yieldsTo('grace-period', kind)) this.#begunAt = now
    const scheduled = this.#scheduled
    // A root that is still stored may have been unpinned during the collection.
    const isCollected = async (cid: CidText, { until }: GracePeriod) =>
      (until <= now || yieldsTo('grace-period', kind)) && !(await this.#isStored(cid, options))
    return async () => {
      history.autoGc = scheduled === this.#scheduled ? {} : { dueAt: this.#state.dueAt }
      await history.grace
        .forgetUnpinned(isCollected, options)
        .catch((err: unknown) => logger.warn('cannot end the grace periods of collected content', { err }))
    }
  }

  get #state(): AutoGcState {
    return this.#deps.history.autoGc ?? {}
  }

  #schedule(at: number): void {
    this.#scheduled++
    if (at < (this.#state.dueAt ?? Infinity)) this.#deps.history.autoGc = { ...this.#state, dueAt: at }
  }

  async #isStored(cid: CidText, options: AbortOptions): Promise<boolean> {
    return !(await this.#deps.ipfs.blockSizes([cid], options)).includes(undefined)
  }
}
