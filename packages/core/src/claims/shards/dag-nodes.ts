import type { AbortOptions, CidText, Pin } from '@cluster/interface'
import { DAG_READ_TIMEOUT_MS, isIpfsUnreachable, linksOf, nodesAmong } from '@cluster/peer-kit'
import { hasNeeds, needsOf, withNeeds } from '@cluster/pinset'
import { within } from '@cluster/runtime'
import type { WriteDeps } from '../deps.ts'
import { changePart } from './part-changes.ts'

/**
 * Number of cluster DAGs that are read concurrently. Reading them one by one would delay garbage collection, which
 * waits for all of them: each lost DAG takes the full timeout.
 */
const READ_CONCURRENCY = 32

/**
 * Pins all nodes of the cluster DAGs whose top nodes are `tops`, so that garbage collection cannot remove those nodes
 * and orphan the shards. The pin of each top node is updated last, to record that its whole DAG is pinned.
 */
export async function pinAllNodes(deps: WriteDeps, tops: readonly Pin[], options: AbortOptions): Promise<void> {
  for (let at = 0; at < tops.length; at += READ_CONCURRENCY) {
    const some = tops.slice(at, at + READ_CONCURRENCY)
    const read = await Promise.all(some.map((top) => nodesBelow(deps, top, options)))
    for (const [i, { cid }] of some.entries()) {
      const nodes = read[i]
      if (nodes === undefined) continue
      for (const node of nodes) await pinNode(deps, node, cid, options)
      await pinNode(deps, cid, cid, options)
    }
  }
}

/** Returns the cluster DAG nodes under a top node, or undefined if the top node cannot be read. */
async function nodesBelow(
  deps: WriteDeps,
  { cid, reference: root }: Pin,
  options: AbortOptions,
): Promise<readonly CidText[] | undefined> {
  const { clock, logger } = deps
  try {
    return await within(clock, DAG_READ_TIMEOUT_MS, options, async (to) =>
      nodesAmong(deps, cid, await linksOf(deps, cid, to), to),
    )
  } catch (err) {
    options.signal?.throwIfAborted()
    if (isIpfsUnreachable(err)) throw err
    logger.error('cannot read a Cluster DAG, so the shards that it lists are unknown: add the sharded content again', {
      root,
      err,
    })
    return undefined
  }
}

/** Pins a cluster DAG node and marks it as needed by sharded content. Does nothing if `top` is no longer pinned. */
async function pinNode(deps: WriteDeps, node: CidText, top: CidText, options: AbortOptions): Promise<void> {
  await changePart(
    deps,
    node,
    async (stored) => {
      const pin = await deps.state.get(top)
      const needs = needsOf(stored)
      if (pin === undefined || (stored !== undefined && hasNeeds(stored) && needs.isRooted)) return undefined
      return { type: 'pin', pin: withNeeds(stored ?? { ...pin, cid: node }, stored, { ...needs, isRooted: true }) }
    },
    options,
  )
}
