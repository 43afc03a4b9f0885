import type { CID } from 'multiformats/cid'
import { type BlockKey, keyOf } from './block-key.ts'
import { isLeaf, linksOf } from './links.ts'

/** Number of blocks visited concurrently; enough to hide most of the network latency. */
const CONCURRENCY = 32

export interface Walk {
  root: CID
  /** Number of levels to visit below the root, or -1 for all. */
  depth: number
  signal: AbortSignal
  /**
   * Called once per block. The callback returns the block's data if the walk should follow the block's links, or
   * `undefined` if not. If `isLeaf` is set, the data is not needed. `signal` is also aborted when the visit of another
   * block fails.
   */
  visit: (cid: CID, key: BlockKey, isLeaf: boolean, signal: AbortSignal) => Promise<Uint8Array | undefined>
  /** Returns the links to follow. By default all are followed, and an undecodable block fails the walk. */
  links?: (cid: CID, data: Uint8Array) => readonly CID[]
  /** Maximum number of visits at a time. */
  concurrency?: number
}

/**
 * Visits a DAG's blocks concurrently. Visits start in runs, once half of the earlier ones have ended, so that they can
 * share their lookups, requests and writes. If one throws, the rest are aborted and the error is rethrown.
 */
export async function walkDag({ root, depth, visit, links = linksOf, ...walk }: Walk): Promise<void> {
  const { concurrency = CONCURRENCY } = walk
  const failed = new AbortController()
  const signal = AbortSignal.any([walk.signal, failed.signal])
  const pending = [{ cid: root, left: depth < 0 ? Number.POSITIVE_INFINITY : depth }]
  /**
   * For each block, the depth to which the DAG below it has already been visited. The outer map is keyed by codec,
   * because the same bytes may have links under one codec and none under another.
   */
  const reached = new Map<number, Map<BlockKey, number>>()

  const step = async (cid: CID, left: number): Promise<void> => {
    const key = keyOf(cid)
    const depths = reached.get(cid.code) ?? new Map<BlockKey, number>()
    const before = depths.get(key)
    if (before !== undefined && before >= left) return
    reached.set(cid.code, depths.set(key, left))
    const leaf = left === 0 || isLeaf(cid)
    const data = await visit(cid, key, leaf, signal)
    if (leaf || data === undefined) return
    for (const link of links(cid, data)) pending.push({ cid: link, left: left - 1 })
  }

  const idle = Promise.withResolvers<void>()
  let running = 0
  const startSteps = (): void => {
    while (running < concurrency) {
      const next = pending.pop()
      if (next === undefined) break
      running++
      step(next.cid, next.left).then(onEnded, onFailed)
    }
  }
  const onEnded = (): void => {
    running--
    if (signal.aborted) failed.abort(signal.reason)
    else if (running <= concurrency / 2) startSteps()
    if (running === 0) idle.resolve()
  }
  const onFailed = (err: unknown): void => {
    failed.abort(err)
    onEnded()
  }

  startSteps()
  await idle.promise
  failed.signal.throwIfAborted()
}
