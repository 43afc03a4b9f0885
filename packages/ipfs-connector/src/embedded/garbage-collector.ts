import { type BlockKey, isDataOf, keyOf, linksOf, type Walk, walkDag } from '@cluster/connector-kit'
import { type CidText, ClusterError, type GcOptions, type Pin } from '@cluster/interface'
import { FingerprintSet } from '@cluster/runtime/fingerprints'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { KeySet } from './key-set.ts'
import { DAG_PB, type Repo } from './repo.ts'

/** Up to this many blocks without links are remembered, so that pins which share them do not look them up again. */
const REMEMBERED_LEAVES = 65_536

/** The blocks that a collection keeps, and those whose descendants it has marked. */
interface Marks {
  readonly marked: KeySet
  readonly walked: FingerprintSet
}

/**
 * The garbage collector. Besides pinned blocks, it must keep blocks needed by operations in progress, such as an add or
 * an unfinished pin. An operation calls `hold` on a block before checking whether it exists. If an operation finishes
 * during a collection, its blocks are kept until that collection ends.
 */
export class GarbageCollector {
  readonly #repo: Repo
  /** The blocks and the whole DAGs that each operation holds. */
  readonly #work = new Map<KeySet, CidText[]>()
  /** The blocks that the running collection keeps. */
  #marked: KeySet | undefined
  /** The held DAGs that the running collection has yet to mark. */
  #unmarked: CidText[] | undefined
  #removing: Promise<void> | undefined

  constructor(repo: Repo) {
    this.#repo = repo
  }

  begin(): Work {
    const keys = new KeySet()
    const dags: CidText[] = []
    this.#work.set(keys, dags)
    return {
      hold: async (key) => {
        keys.add(key)
        this.#marked?.add(key)
        await this.#removing
      },
      holdDag: (root) => {
        dags.push(root)
        this.#unmarked?.push(root)
      },
      [Symbol.dispose]: () => void this.#work.delete(keys),
    }
  }

  /** Waits for the deletion that is under way. Before it has ended, a block that is about to be gone can still be read. */
  async afterRemoval(): Promise<void> {
    await this.#removing
  }

  /**
   * Removes the blocks that are neither pinned nor in use by a running operation, and yields their keys. Only one
   * collection may run at a time.
   */
  async *collect(signal: AbortSignal, { indexVersion, ...options }: GcOptions = {}): AsyncGenerator<BlockKey> {
    const marks = { marked: new KeySet(), walked: new FingerprintSet() }
    // What is held from now on is marked, so the operations that begin later cost the sweep nothing.
    this.#marked = marks.marked
    const kept = [marks.marked, ...this.#work.keys()]
    const unmarked = [...this.#work.values()].flat()
    this.#unmarked = unmarked
    const isGarbage = (key: BlockKey) => !kept.some((keys) => keys.has(key))
    try {
      using sweep = await this.#repo.sweeper.begin(signal)
      await this.#markPinned(marks, signal, options)
      const takeNeeded = () => [
        ...unmarked.splice(0).map((cid) => ({ cid, maxDepth: -1 })),
        ...(options.takeNeeded?.() ?? []),
      ]
      // Rebuilding the index brings back the blocks, but not their pins.
      if (indexVersion !== undefined && indexVersion !== (await this.#repo.sweeper.indexVersion())) {
        const why = 'garbage collection aborted: the index of the repository was damaged, and may lack pins. Try again'
        throw new ClusterError('IPFS_FAILED', { why })
      }
      for await (const keys of sweep.candidates(isGarbage)) {
        // Nothing may be awaited between the last of these calls and the deletion.
        for (let dags = takeNeeded(); dags.length > 0; dags = takeNeeded())
          for (const dag of dags) await this.#markStored(dag, marks, signal, options)
        signal.throwIfAborted()
        const removed = keys.filter(isGarbage)
        if (removed.length === 0) continue
        this.#removing = this.#repo.remove(removed)
        await this.#removing
        yield* removed
      }
      await this.#repo.pruneAncestors(isGarbage, signal)
    } finally {
      this.#removing = undefined
      this.#marked = undefined
      this.#unmarked = undefined
    }
  }

  /**
   * Finds all pinned blocks by walking the DAG of every pin. Keeping a reference count per block would avoid the walk,
   * but would make pinning slower.
   */
  async #markPinned(marks: Marks, signal: AbortSignal, { isForced, recover, spare }: GcOptions): Promise<void> {
    for await (const pins of this.#repo.pins()) {
      for (const { cid, depth } of pins) {
        const unreadable = await this.#mark({ root: parseCid(cid), depth, signal }, marks, {
          recover: isForced ? recover : undefined,
        })
        if (unreadable !== undefined) await this.#repo.distrustPins()
        // Only a forced collection may delete the blocks below an unreadable one, and any unmarked block may be one.
        if (unreadable === undefined || isForced) continue
        const why = `the pin of ${cid} lacks block ${unreadable}, so the blocks below it would be deleted. Wait for the repair, add the content again, or unpin it (if it is in orphans.txt: \`pin add\`, then \`pin rm\`); \`ipfs gc --force\` deletes them`
        throw new ClusterError('GC_MUST_WAIT', { why })
      }
    }
    for await (const cid of spare?.() ?? []) await this.#markStored({ cid, maxDepth: -1 }, marks, signal, { isForced })
  }

  /** Marks what is stored of a DAG that is not pinned. */
  async #markStored(
    { cid, maxDepth: depth }: Pick<Pin, 'cid' | 'maxDepth'>,
    marks: Marks,
    signal: AbortSignal,
    { isForced }: GcOptions,
  ): Promise<void> {
    const unreadable = await this.#mark({ root: parseCid(cid), depth, signal }, marks, { mayBePartial: true })
    if (unreadable === undefined || isForced) return
    const why = `block ${unreadable} of ${cid} is corrupt, so the blocks below it would be deleted while they may still be needed. \`ipfs gc --force\` deletes them`
    throw new ClusterError('GC_MUST_WAIT', { why })
  }

  /**
   * Marks the blocks of a pin as reachable. `walked` has the blocks whose descendants are marked, with their codec,
   * because the same bytes have different links under different codecs. Returns a block whose links cannot be read, if
   * there is one. With `mayBePartial`, the DAG may never have been pinned, so only a corrupt block counts.
   */
  async #mark(
    pin: Pick<Walk, 'root' | 'depth' | 'signal'>,
    { marked, walked }: Marks,
    { recover, mayBePartial }: { readonly recover?: GcOptions['recover']; readonly mayBePartial?: boolean },
  ): Promise<CID | undefined> {
    let unreadable: CID | undefined
    const remember = (cid: CID, key: BlockKey, hasLinks: boolean): void => {
      if (pin.depth < 0 && (hasLinks || walked.size < REMEMBERED_LEAVES)) walked.add(`${cid.code} ${key}`)
    }
    const visit: Walk['visit'] = async (cid, key, isLeaf, signal) => {
      marked.add(key)
      if (isLeaf || walked.has(`${cid.code} ${key}`)) return undefined
      if (cid.code === DAG_PB && (await this.#repo.recordOf(key))?.isLeaf) return void remember(cid, key, false)
      // This comes before the read, or a block that is being written would look corrupt.
      if (mayBePartial && !isIdentity(cid) && !(await this.#repo.recordOf(key))) return undefined
      const data = isIdentity(cid) ? cid.multihash.digest : await this.#repo.get(key)
      if (data !== undefined) return mayBePartial && !isDecodable(cid, data) ? undefined : data
      if (mayBePartial) {
        unreadable ??= cid
        return undefined
      }
      this.#repo.reportDamage(`the pin of ${pin.root} lacks block ${cid}`, cid)
      const copy = await recover?.({ cid: cid.toString(), pin: pin.root.toString() }, { signal })
      if (copy !== undefined && isDataOf(cid, copy)) return copy
      unreadable ??= cid
      return undefined
    }
    const links: Walk['links'] = (cid, data) => {
      const found = linksOf(cid, data)
      remember(cid, keyOf(cid), found.length > 0)
      // A raw block needs no visit, so the walk need not remember it.
      for (const link of found) if (link.code === raw.code) marked.add(keyOf(link))
      return found.filter((link) => link.code !== raw.code)
    }
    await walkDag({ ...pin, visit, links })
    return unreadable
  }
}

function isDecodable(cid: CID, data: Uint8Array): boolean {
  try {
    linksOf(cid, data)
    return true
  } catch {
    return false
  }
}

/** An in-progress operation whose blocks must not be collected. */
export interface Work extends Disposable {
  /**
   * Protects the block from garbage collection. If the block still exists after this call resolves, it stays until the
   * operation ends.
   */
  hold(key: BlockKey): Promise<void>
  /** Protects a whole DAG. If it is still pinned after this call, its blocks stay until the operation ends. */
  holdDag(root: CidText): void
}
