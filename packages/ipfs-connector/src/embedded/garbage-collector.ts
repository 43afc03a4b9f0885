import { type BlockKey, keyOf, type Walk, walkDag } from '@cluster/connector-kit'
import { ClusterError } from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/interface/forms'
import type { CID } from 'multiformats/cid'
import type { Repo } from './repo.ts'

/** Number of blocks removed per write. */
const CHUNK = 256

/**
 * The garbage collector. Besides pinned blocks, it must keep blocks needed by operations in progress, such as an add or
 * an unfinished pin. An operation calls `hold` on a block before checking whether it exists. If an operation finishes
 * during a collection, its blocks are kept until that collection ends.
 */
export class GarbageCollector {
  readonly #repo: Repo
  readonly #work = new Set<Set<BlockKey>>()
  #ended: Set<BlockKey>[] = []
  #collecting = false
  #removing: Promise<void> | undefined

  constructor(repo: Repo) {
    this.#repo = repo
  }

  get collecting(): boolean {
    return this.#collecting
  }

  begin(): Work {
    const keys = new Set<BlockKey>()
    this.#work.add(keys)
    return {
      hold: async (key) => {
        keys.add(key)
        // The collector may be deleting this block right now. Wait for the deletion to finish, so that the caller can
        // then reliably check whether the block exists.
        await this.#removing
      },
      [Symbol.dispose]: () => {
        this.#work.delete(keys)
        if (this.#collecting) this.#ended.push(keys)
      },
    }
  }

  /**
   * Removes the blocks that are neither pinned nor in use by a running operation, and yields their keys. Only one
   * collection may run at a time. `onProgress` is called with ascending keys, a few hundred blocks apart.
   */
  async *collect(signal: AbortSignal, onProgress?: (key: BlockKey) => void): AsyncGenerator<BlockKey> {
    this.#collecting = true
    // Take a snapshot of the block keys, so that blocks stored after this point are never removed.
    const keys = this.#repo.keys()
    try {
      const first = await keys.next()
      const pinned = await this.#pinned(signal)
      for (let chunk = first; !chunk.done; chunk = await keys.next()) {
        onProgress?.(chunk.value[0] ?? '')
        for (let i = 0; i < chunk.value.length; i += CHUNK) {
          signal.throwIfAborted()
          const removed = chunk.value.slice(i, i + CHUNK).filter((key) => !pinned.has(key) && !this.#isHeld(key))
          if (removed.length === 0) continue
          this.#removing = this.#repo.remove(removed)
          await this.#removing
          yield* removed
        }
      }
    } finally {
      this.#removing = undefined
      this.#collecting = false
      this.#ended = []
      // LevelDB does not free the space of removed blocks while an iterator is open.
      await keys.return(undefined)
    }
  }

  #isHeld(key: BlockKey): boolean {
    for (const keys of this.#work) if (keys.has(key)) return true
    return this.#ended.some((keys) => keys.has(key))
  }

  /**
   * Finds all pinned blocks by walking the DAG of every pin. Keeping a reference count per block would avoid the walk,
   * but would make pinning slower.
   */
  async #pinned(signal: AbortSignal): Promise<{ has: (key: BlockKey) => boolean }> {
    const some = new Set<BlockKey>()
    const recursive = new Map<number, Set<BlockKey>>()
    for await (const pins of this.#repo.pins()) {
      for (const { cid, depth } of pins) {
        const root = parseCid(cid)
        if (depth === 0) some.add(keyOf(root))
        else if (depth > 0) await this.#markToDepth(root, depth, some, signal)
        else await this.#markRecursive(root, recursive, signal)
      }
    }
    const marked = [some, ...recursive.values()]
    return { has: (key) => marked.some((keys) => keys.has(key)) }
  }

  /**
   * Marks the blocks of a depth-limited pin as reachable. Unlike in `#markRecursive`, the descendants of a marked block
   * are not necessarily marked.
   */
  async #markToDepth(root: CID, depth: number, marked: Set<BlockKey>, signal: AbortSignal): Promise<void> {
    const visit: Walk['visit'] = async (cid, key, isLeaf) => {
      marked.add(key)
      return isLeaf ? undefined : await this.#read(cid, key, root)
    }
    await walkDag({ root, depth, signal, visit })
  }

  /**
   * Marks the blocks of a recursive pin as reachable. An already marked block is skipped along with its descendants.
   * There is one set of marked blocks per codec, because the same bytes have different links under different codecs.
   */
  async #markRecursive(root: CID, marked: Map<number, Set<BlockKey>>, signal: AbortSignal): Promise<void> {
    const visit: Walk['visit'] = async (cid, key, isLeaf) => {
      const keys = marked.get(cid.code) ?? new Set<BlockKey>()
      if (keys.has(key)) return undefined
      marked.set(cid.code, keys.add(key))
      return isLeaf ? undefined : await this.#read(cid, key, root)
    }
    await walkDag({ root, depth: -1, signal, visit })
  }

  /**
   * Reads a pinned block. Throws if it is missing: its descendants are then unknown, so nothing can safely be removed.
   */
  async #read(cid: CID, key: BlockKey, root: CID): Promise<Uint8Array> {
    const data = isIdentity(cid) ? cid.multihash.digest : await this.#repo.get(key)
    if (data !== undefined) return data
    const problem = `the pin of ${root} lacks block ${cid}`
    this.#repo.reportDamage(problem, cid)
    const why = `garbage collection aborted: ${problem}. The block is being refetched; if no peer has it, remove the pin`
    throw new ClusterError('IPFS_FAILED', { why })
  }
}

/** An in-progress operation whose blocks must not be collected. */
export interface Work extends Disposable {
  /**
   * Protects the block from garbage collection. If the block still exists after this call resolves, it stays until the
   * operation ends.
   */
  hold(key: BlockKey): Promise<void>
}
