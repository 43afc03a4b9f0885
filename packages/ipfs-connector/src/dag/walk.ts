import type { CID } from 'multiformats/cid'
import { type BlockKey, keyOf } from './block-key.ts'
import { isLeaf, linksOf } from './links.ts'

/** How many blocks are visited at the same time. With so many, the round trips of the network hardly matter. */
const PARALLEL = 32

export interface Walk {
  root: CID
  /** How many levels below the root are visited. -1 means all. */
  depth: number
  signal: AbortSignal
  /**
   * Called once for each block. It gives the data, whose links are then followed, or `undefined` to follow none. With
   * `isLeaf`, the data is not needed. `signal` also fires if another visit has failed.
   */
  visit: (cid: CID, key: BlockKey, isLeaf: boolean, signal: AbortSignal) => Promise<Uint8Array | undefined>
  /** The links to follow from a block. Default: all, and a block that cannot be decoded ends the walk with an error. */
  links?: (cid: CID, data: Uint8Array) => readonly CID[]
}

/** Visits the blocks of a DAG, many at a time. If a visit throws, the others are ended, and its error is thrown. */
export async function walkDag({ root, depth, visit, links = linksOf, ...walk }: Walk): Promise<void> {
  const failed = new AbortController()
  const signal = AbortSignal.any([walk.signal, failed.signal])
  const waiting = [{ cid: root, left: depth < 0 ? Number.POSITIVE_INFINITY : depth }]
  /**
   * How many levels below each block were visited. They are kept by codec, because the same bytes may have links with
   * one codec and none with another.
   */
  const reached = new Map<number, Map<BlockKey, number>>()
  const running = new Set<Promise<void>>()

  const step = async (cid: CID, left: number): Promise<void> => {
    const key = keyOf(cid)
    const depths = reached.get(cid.code) ?? new Map<BlockKey, number>()
    const before = depths.get(key)
    if (before !== undefined && before >= left) return
    reached.set(cid.code, depths.set(key, left))
    const leaf = left === 0 || isLeaf(cid)
    const data = await visit(cid, key, leaf, signal)
    if (leaf || data === undefined) return
    for (const link of links(cid, data)) waiting.push({ cid: link, left: left - 1 })
  }

  try {
    while (waiting.length > 0 || running.size > 0) {
      for (let next = waiting.pop(); next !== undefined; next = running.size < PARALLEL ? waiting.pop() : undefined) {
        const run: Promise<void> = step(next.cid, next.left).finally(() => running.delete(run))
        running.add(run)
      }
      await Promise.race(running)
      signal.throwIfAborted()
    }
  } catch (err) {
    failed.abort(err)
    throw err
  } finally {
    await Promise.allSettled(running)
  }
}
