import type { ReadPass } from '@cluster/interface'
import { FingerprintSet } from '@cluster/runtime/fingerprints'
import type { CID } from 'multiformats/cid'
import { type BlockDisk, type BlockFault, inspect } from './block-disk.ts'
import { type BlockKey, keyOf } from './block-key.ts'

/** A block as a walk has reached it. */
export interface Reached {
  readonly cid: CID
  readonly parent?: Reached
  /** The links whose subtrees are not known to be intact. */
  open: number
}

/**
 * What the reads of one pass have found intact.
 *
 * Invariant: a subtree is listed only once all its blocks have been verified. So every read that reaches a bad block
 * finds it, and a read that is cut short leaves nothing unread behind.
 */
export class PassMemory {
  static readonly #all = new WeakMap<ReadPass, PassMemory>()
  readonly #intact = new FingerprintSet()
  readonly #reading = new Map<BlockKey, Promise<Uint8Array | BlockFault>>()

  static of(pass: ReadPass): PassMemory {
    const memory = PassMemory.#all.get(pass) ?? new PassMemory()
    PassMemory.#all.set(pass, memory)
    return memory
  }

  /** With `isLeaf`, the block's links do not count. */
  has(cid: CID, isLeaf: boolean): boolean {
    return this.#intact.has(idOf(cid, isLeaf))
  }

  add(cid: CID, isLeaf: boolean): void {
    this.#intact.add(idOf(cid, isLeaf))
  }

  /** Call this once a subtree is intact. It lists the ancestors that have waited only for that. */
  close({ parent }: Reached): void {
    for (let node = parent; node !== undefined && --node.open === 0; node = node.parent) this.add(node.cid, false)
  }

  /** Reads a block, unless another read of the pass is just doing so. Versions are walked nearly in step. */
  async inspect(disk: BlockDisk, cid: CID, signal: AbortSignal) {
    const key = keyOf(cid)
    // A failure, such as an abort, belongs to the other read.
    const shared = this.#reading.has(key) ? await this.#reading.get(key)?.catch(() => undefined) : undefined
    if (shared instanceof Uint8Array) return { found: shared, isShared: true }
    const reading = inspect(disk, cid, signal)
    this.#reading.set(key, reading)
    return { found: await reading.finally(() => this.#reading.delete(key)), isShared: false }
  }
}

/** The same bytes may have links under one codec and none under another. */
const idOf = (cid: CID, isLeaf: boolean): string => `${isLeaf ? '' : cid.code} ${keyOf(cid)}`
