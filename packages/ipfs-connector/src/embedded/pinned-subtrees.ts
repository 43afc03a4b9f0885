/** Spares a pin the subtrees that another pin has (docs/internals/content.md#repeated-uploads). */

import { crc32 } from 'node:zlib'
import { type BlockKey, keyOf } from '@cluster/connector-kit'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import type { CID } from 'multiformats/cid'
import type { Work } from './garbage-collector.ts'
import { DAG_PB, type Repo } from './repo.ts'
import { isDagPbLeaf } from './store/block-store.ts'

/** A smaller node has one link, like the parent of a small file. Following that costs no more than a record would. */
const BRANCH_BYTES = 88
const UNSAVED_MAX = 4_096
const ANSWERS_MAX = 4_096

const isBranch = (cid: CID, data: Uint8Array): boolean =>
  cid.code === DAG_PB && data.length >= BRANCH_BYTES && !isIdentity(cid) && !isDagPbLeaf(data)

/** LevelDB does not verify what it reads. */
const encode = (key: BlockKey, ancestor: string): string => `${ancestor} ${crc32(key + ancestor)}`

/** Returns the ancestor for the links of a block, given that of the block itself. The root has none. */
export const ancestorBelow = (cid: CID, data: Uint8Array, ancestor: string | undefined): string =>
  ancestor === undefined || isBranch(cid, data) ? cid.toString() : ancestor

/**
 * Serves the walk of one recursive pin. The repository records an **ancestor** for each branch: the nearest branch or root
 * above it in the last walk that reached it. A CID fixes its links, so such a record is never wrong. If the records lead
 * up to a sound pin, all blocks below the branch are stored.
 */
export class PinnedSubtrees {
  /** Pass these to `putPin`. */
  readonly unsaved = new Map<BlockKey, string>()
  readonly #repo: Repo
  readonly #work: Work
  readonly #maySkip: boolean
  readonly #answers = lru<Promise<boolean>>(ANSWERS_MAX)
  #mayHaveLostBlocks: Promise<boolean> | undefined

  /** Without `maySkip`, it only makes records. */
  constructor(repo: Repo, work: Work, { maySkip }: { readonly maySkip: boolean }) {
    this.#repo = repo
    this.#work = work
    this.#maySkip = maySkip
  }

  /**
   * Call this for each block that the walk has read. Says whether the blocks below it are stored, and will stay until the
   * work ends. Most blocks get their answer without a promise.
   */
  skips(cid: CID, data: Uint8Array, ancestor: string | undefined): Promise<boolean> | false {
    return isBranch(cid, data) && this.#visit(keyOf(cid), ancestor)
  }

  async #visit(key: BlockKey, ancestor: string | undefined): Promise<boolean> {
    const isStored = this.#maySkip && (await this.#liesBelowPin(key))
    if (ancestor !== undefined) this.unsaved.set(key, encode(key, ancestor))
    if (this.unsaved.size >= UNSAVED_MAX) {
      const records = [...this.unsaved]
      this.unsaved.clear()
      await this.#repo.putAncestors(records)
    }
    return isStored
  }

  async #liesBelowPin(key: BlockKey): Promise<boolean> {
    const record = await this.#repo.ancestorOf(key)
    const [ancestor = ''] = record?.split(' ') ?? []
    if (record === undefined || record !== encode(key, ancestor)) return false
    const answer = this.#answers.get(ancestor) ?? this.#isPinned(ancestor)
    this.#answers.set(ancestor, answer)
    return await answer
  }

  async #isPinned(text: string): Promise<boolean> {
    const repo = this.#repo
    const cid = parseCid(text)
    if (!(await repo.hasSoundPin(text))) return cid.code === DAG_PB && (await this.#liesBelowPin(keyOf(cid)))
    this.#mayHaveLostBlocks ??= repo.mayHaveLostBlocks()
    if (await this.#mayHaveLostBlocks) return false
    this.#work.holdDag(text)
    // Until the hold, only the pin has protected the blocks.
    return await repo.hasSoundPin(text)
  }
}
