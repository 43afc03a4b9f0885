import type { BlockKey } from '@cluster/connector-kit'
import { ClusterError, isClusterError } from '@cluster/interface'
import { KeySet } from '../key-set.ts'
import { type BlockStore, isSamePlace } from './block-store.ts'
import { compact, isShortOfSpace, type PackUsage, recordsOf, rewrite, survey } from './compaction.ts'
import { TABLE } from './database.ts'
import { REINDEXED } from './maintenance.ts'
import { assertRoomToMigrate, ROOM_FIX } from './migration.ts'
import { headerBytesOf } from './pack-format.ts'

/** Number of blocks that are offered for removal at a time. */
const CHUNK = 512

export interface Sweep extends Disposable {
  /**
   * Yields the blocks that `isGarbage` accepts, pack by pack, except those that were stored after the sweep began. The
   * caller may remove them before it asks for more.
   */
  candidates(isGarbage: (key: BlockKey) => boolean): AsyncGenerator<BlockKey[]>
}

/** The store's side of garbage collection. One sweep runs at a time. */
export class Sweeper {
  readonly #store: BlockStore
  readonly #hasIntactIndex: () => Promise<boolean>
  /** The packs in which the last sweep has found unused space. */
  #left: PackUsage[] = []
  /** What the last sweep has found, and what had been freed before it. */
  #last: { readonly usages: PackUsage[]; readonly returnedBytes: number } = { usages: [], returnedBytes: 0 }
  #compaction: { readonly control: AbortController; readonly done: Promise<void> } | undefined

  constructor(store: BlockStore, hasIntactIndex: () => Promise<boolean>) {
    this.#store = store
    this.#hasIntactIndex = hasIntactIndex
  }

  /** Changes whenever the index is found damaged. Throws IPFS_FAILED while it is being rebuilt. */
  async indexVersion(): Promise<number> {
    await this.#assertIntactIndex()
    return this.#store.index.damages
  }

  /** Throws IPFS_FAILED while the index is being rebuilt. */
  async begin(signal: AbortSignal): Promise<Sweep> {
    const store = this.#store
    // A compaction would move garbage to packs that the sweep has passed. The sweep finds its remaining work again.
    await this.stop()
    await this.#assertIntactIndex()
    this.#last = { usages: [], returnedBytes: store.returnedBytes }
    const newKeys = new KeySet()
    const end = Promise.withResolvers<void>()
    store.sweep = { newKeys, ended: end.promise }
    return {
      candidates: (isGarbage) => this.#candidates((key) => !newKeys.has(key) && isGarbage(key), signal),
      [Symbol.dispose]: () => {
        store.sweep = undefined
        end.resolve()
      },
    }
  }

  /**
   * Frees the space that the last sweep has not freed itself: where that is worthwhile, or with `isForced` in every pack.
   * Resolves early at the next sweep, or at `stop`. Throws IPFS_FAILED if the space cannot be freed.
   */
  compact(isForced = false): Promise<void> {
    const control = new AbortController()
    const done = this.#compactAll(this.#left.splice(0), isForced, control.signal).catch((err: unknown) => {
      if (!control.signal.aborted) throw err
    })
    this.#compaction = { control, done }
    return done
  }

  /** By how much the packs have shrunk since the last sweep began, and how much of them it has left unused. */
  get space(): { readonly freedBytes: number; readonly unusedBytes: number } {
    const { index, returnedBytes } = this.#store
    const freedBytes = returnedBytes - this.#last.returnedBytes
    const { usages } = this.#last
    const unused = usages.reduce((sum, { length, used }) => sum + length - used, 0)
    const isAnyLeft = usages.some(({ pack }) => index.lengths.has(pack))
    return { freedBytes, unusedBytes: isAnyLeft ? Math.max(unused - freedBytes, 0) : 0 }
  }

  async stop(): Promise<void> {
    this.#left = []
    this.#compaction?.control.abort()
    // The caller of `compact` gets the error.
    await this.#compaction?.done.catch(() => {})
  }

  async #compactAll(usages: readonly PackUsage[], isForced: boolean, signal: AbortSignal): Promise<void> {
    const store = this.#store
    const remains = ({ pack }: PackUsage) => store.index.lengths.has(pack)
    for (const usage of usages.filter(remains))
      await (isForced ? rewrite(store, usage.pack, signal) : compact(store, usage, signal))
    // A migration needs the ballast's space itself. If that space is still short otherwise, the next put reports it.
    if (store.index.hasLegacy) await this.#assertMigrating()
    else if (store.size > 0) await store.turns.run(() => store.deps.ballast.restore(store.size)).catch(() => {})
    const reason = isForced ? this.#whyNotErased(usages) : undefined
    if (reason === undefined) return
    const why = `garbage was collected, but removed blocks remain on the disk: ${reason}`
    throw new ClusterError('IPFS_FAILED', { why })
  }

  #whyNotErased(usages: readonly PackUsage[]): string | undefined {
    const { index, packs } = this.#store
    if (index.hasLegacy) return 'the repository is being migrated. Try again when the log says that it is done'
    for (const { pack } of usages) {
      if (index.lengths.has(pack))
        return `pack ${pack} or its index is damaged. Run \`ipfs-cluster-ctl verify\`, unpin what cannot be repaired, and try again`
      if (packs.isUnreadable(pack))
        return `pack ${pack} cannot be read, and was set aside. Delete the file that the log names if no content is missing`
    }
    return undefined
  }

  /** Only the migration frees the space of the blocks that a release before 1.1.0 has stored. */
  async #assertMigrating(): Promise<void> {
    await assertRoomToMigrate(this.#store).catch((cause: unknown) => {
      if (!isClusterError(cause, 'IPFS_NO_SPACE')) throw cause
      const why = `removed blocks keep their space until the IPFS repository is migrated to pack files, and that needs room first: ${cause.data.why}. ${ROOM_FIX}`
      throw new ClusterError('IPFS_FAILED', { why }, { cause })
    })
  }

  async *#candidates(isGarbage: (key: BlockKey) => boolean, signal: AbortSignal): AsyncGenerator<BlockKey[]> {
    const store = this.#store
    if (store.index.hasLegacy) {
      await store.turns.run(() => store.flushToFree())
      // Their space is freed as the migration passes them.
      for await (const keys of store.deps.db.keys(TABLE.blocks)) yield keys.filter(isGarbage)
    }
    for (const usage of await this.#survey(isGarbage, signal)) {
      if (usage.garbage > 0) yield* this.#candidatesIn(usage, isGarbage)
      if (usage.used === usage.length) continue
      // Deleting a whole pack is quick. Moving blocks is not, and a collection holds up pins and adds.
      if (usage.used === 0 || (await isShortOfSpace(store))) await compact(store, usage, signal)
      this.#left.push(usage)
      this.#last.usages.push(usage)
    }
    await store.turns.run(() => store.flushToFree())
  }

  async *#candidatesIn(usage: PackUsage, isGarbage: (key: BlockKey) => boolean): AsyncGenerator<BlockKey[]> {
    const store = this.#store
    const records = await recordsOf(store, usage.pack)
    for (let i = 0; i < records.length; i += CHUNK) {
      const some = records.slice(i, i + CHUNK).filter(({ key }) => isGarbage(key))
      const locations = await store.locate(some.map(({ key }) => key))
      const indexed = some.filter((record, j) => locations[j] !== undefined && isSamePlace(locations[j], record))
      // This is an estimate, since the caller may keep a block. A compaction asks the index for each one.
      for (const { key, length } of indexed) usage.used = Math.max(usage.used - headerBytesOf(key) - length, 0)
      yield indexed.map(({ key }) => key)
    }
  }

  async #survey(isGarbage: (key: BlockKey) => boolean, signal: AbortSignal): Promise<PackUsage[]> {
    const first = await survey(this.#store, isGarbage, signal)
    if (first.isIntact) return first.usages
    // The block of a corrupt entry would look unused.
    this.#store.deps.onIndexDamage('an entry of the index is corrupt')
    await this.#assertIntactIndex()
    return (await survey(this.#store, isGarbage, signal)).usages
  }

  async #assertIntactIndex(): Promise<void> {
    if (await this.#hasIntactIndex()) return
    const { lengths, reindexFrom = Infinity } = this.#store.index
    const done = [...lengths.keys()].filter((pack) => pack < reindexFrom).length
    const why = `the index of the repository is being rebuilt (${done} of ${lengths.size} packs are done). Try again when this peer logs "${REINDEXED}"`
    throw new ClusterError('IPFS_FAILED', { why })
  }
}
