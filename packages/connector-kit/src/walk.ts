import { FingerprintSet } from '@cluster/runtime/fingerprints'
import type { CID } from 'multiformats/cid'
import { type BlockKey, keyOf } from './block-key.ts'
import { isLeaf, linksOf } from './links.ts'

/** Number of blocks visited concurrently; enough to hide most of the network latency. */
const CONCURRENCY = 32
/** A decoded link takes about this many bytes of memory, and ten times fewer in its block. */
const LINK_BYTES = 512
/** While more links than this wait for their visit, further parents wait in their encoded form. */
const MAX_PENDING = 1_024
/** No DAG that can be stored is deeper. */
const MAX_DEPTH = 2 ** 32 - 1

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
  /**
   * Returns the links to follow. By default all are followed, and an undecodable block fails the walk. It is called
   * again for a block that had to wait, and then only the second result is followed.
   */
  links?: (cid: CID, data: Uint8Array) => readonly CID[]
  /** Maximum number of visits at a time. */
  concurrency?: number
  /** For a visit that recognises the leaves itself. A leaf is then visited once for each link to it, and takes no memory. */
  forgetsLeaves?: boolean
}

interface Pending {
  readonly cid: CID
  /** Number of levels to visit below the block. */
  readonly left: number
  /** Set if the block has been visited, and its links have not. */
  readonly data?: Uint8Array
}

/**
 * Visits a DAG's blocks concurrently, roughly in depth-first order. Visits start in runs, once half of the earlier ones have ended, so that they can
 * share their lookups, requests and writes. If one throws, the rest are aborted and the error is rethrown. A walk
 * takes 15 bytes of memory per block, or 19 if its depth is limited.
 */
export async function walkDag({ root, depth, visit, links = linksOf, ...walk }: Walk): Promise<void> {
  const { concurrency = CONCURRENCY, forgetsLeaves = false } = walk
  const failed = new AbortController()
  const signal = AbortSignal.any([walk.signal, failed.signal])
  const pending: Pending[] = [{ cid: root, left: depth < 0 ? MAX_DEPTH : Math.min(depth, MAX_DEPTH) }]
  /** With a limited depth, a block's rank is the depth to which the DAG below it has already been visited. */
  const reached = new FingerprintSet({ isRanked: depth >= 0 })

  const follow = (found: readonly CID[], left: number): void => {
    for (const cid of found.toReversed()) pending.push({ cid, left: left - 1 })
  }

  const step = async ({ cid, left, data: visited }: Pending): Promise<void> => {
    if (visited !== undefined) return follow(links(cid, visited), left)
    const key = keyOf(cid)
    // The same bytes may have links under one codec and none under another.
    const id = `${cid.code} ${key}`
    const leaf = left === 0 || isLeaf(cid)
    if (!(leaf && forgetsLeaves) && !reached.add(id, left)) return
    const data = await visit(cid, key, leaf, signal)
    if (leaf || data === undefined) return
    const found = links(cid, data)
    if (found.length === 0 && forgetsLeaves) reached.delete(id)
    const isSmallerEncoded = data.length < found.length * LINK_BYTES
    if (pending.length > MAX_PENDING && found.length > concurrency && isSmallerEncoded)
      pending.push({ cid, left, data })
    else follow(found, left)
  }

  const idle = Promise.withResolvers<void>()
  let running = 0
  const startSteps = (): void => {
    while (running < concurrency) {
      const next = pending.pop()
      if (next === undefined) break
      running++
      step(next).then(onEnded, onFailed)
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
