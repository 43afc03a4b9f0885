import { type AbortOptions, type CidText, type Pin, PinType } from '@cluster/interface'
import { hasNeeds, needsOf, withNeeds } from '@cluster/pinset'
import { within } from '@cluster/runtime'
import { decode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import type { ClusterDeps } from '../cluster/deps.ts'
import { changePart } from '../pins/shards/part-changes.ts'
import { isIpfsUnreachable } from './ipfs-unreachable.ts'

/** Timeout for reading a cluster DAG. It can be short because every peer's IPFS daemon pins the DAG. */
export const DAG_READ_TIMEOUT_MS = 10_000
/**
 * Number of cluster DAGs that are read concurrently. Reading them one by one would delay garbage collection, which
 * waits for all of them: each lost DAG takes the full timeout.
 */
const READ_CONCURRENCY = 32

type Readers = Pick<ClusterDeps, 'ipfs' | 'state'>

/** Returns the CIDs of a meta pin's shards, followed by those of its cluster DAG nodes. The DAG is read from IPFS. */
export async function partsOf(
  deps: Readers,
  { reference }: Pick<Pin, 'reference'>,
  options: AbortOptions,
): Promise<readonly CidText[]> {
  if (reference === undefined) return []
  const links = await linksOf(deps, reference, options)
  const nodes = await nodesAmong(deps, reference, links, options)
  if (nodes.length === 0) return [...links, reference]
  const found: CidText[] = []
  for (const link of links)
    found.push(...(nodes.includes(link) ? await partsOf(deps, { reference: link }, options) : [link]))
  return [...found, reference]
}

/**
 * Whether `pin` is the top node of a cluster DAG whose lower nodes might not be pinned. Go peers and earlier releases
 * pin only the top node.
 */
export const mayBeTopOnly = (pin: Pin): boolean => pin.type === PinType.clusterDag && !hasNeeds(pin)

/**
 * Pins all nodes of the cluster DAGs whose top nodes are `tops`, so that garbage collection cannot remove those nodes
 * and orphan the shards. The pin of each top node is updated last, to record that its whole DAG is pinned.
 */
export async function pinAllNodes(deps: ClusterDeps, tops: readonly Pin[], options: AbortOptions): Promise<void> {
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
  deps: ClusterDeps,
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
async function pinNode(deps: ClusterDeps, node: CidText, top: CidText, options: AbortOptions): Promise<void> {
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

/**
 * Returns the links of a cluster DAG node that point to further nodes rather than to shards. Such nodes exist when the
 * shard links do not fit into a single node.
 */
async function nodesAmong(
  deps: Readers,
  node: CidText,
  links: readonly CidText[],
  options: AbortOptions,
): Promise<readonly CidText[]> {
  const { state } = deps
  const isShard = async (cid: CidText): Promise<boolean> => (await state.get(cid))?.type === PinType.shard
  const nodes: CidText[] = []
  const unknown: CidText[] = []
  for (const link of links) {
    const type = (await state.get(link))?.type
    // A node links either only to shards or only to other nodes. So if one link is a shard, no link is a node.
    if (type === PinType.shard) return []
    if (type === PinType.clusterDag) nodes.push(link)
    else unknown.push(link)
  }
  const pin = await state.get(node)
  if (pin === undefined || !mayBeTopOnly(pin)) return nodes
  for (const link of unknown)
    for (const below of await linksOf(deps, link, options)) {
      if (!(await isShard(below))) continue
      nodes.push(link)
      break
    }
  return nodes
}

/** Returns the links of a cluster DAG node, which is a dag-cbor map of CIDs. */
async function linksOf({ ipfs }: Readers, cid: CidText, options: AbortOptions): Promise<readonly CidText[]> {
  const node: unknown = decode(await ipfs.blockGet(cid, options))
  if (typeof node !== 'object' || node === null) return []
  return Object.values(node).flatMap((link: unknown) => CID.asCID(link)?.toString() ?? [])
}
