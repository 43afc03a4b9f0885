import { type AbortOptions, type CidText, type Pin, PinType } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { decode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { isIpfsAway } from '../ipfs-away.ts'
import { needsOf, tellsNeeds, withNeeds } from '../part-needs.ts'
import type { ClusterDeps } from './deps.ts'
import { changePart } from './part-changes.ts'

/** Milliseconds for reading a cluster DAG. That is enough, since the IPFS daemons of all peers pin it. */
export const READ_MS = 10_000
/** How many cluster DAGs are read at the same time. Garbage collection waits for these reads, also if a DAG is lost. */
const READS_AT_ONCE = 32

type Readers = Pick<ClusterDeps, 'ipfs' | 'state'>

/** The parts that belong to a meta pin: its shards, and then the nodes of its cluster DAG, which is read from IPFS. */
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
 * Whether only the top node of a cluster DAG may be pinned, although it has several nodes. Go peers and earlier
 * releases did so.
 */
export const mayBeTopOnly = (pin: Pin): boolean => pin.type === PinType.clusterDag && !tellsNeeds(pin)

/**
 * Pins the other nodes of these cluster DAGs. Otherwise garbage collection would remove them, and the shards could not
 * be found any more. Then the top node gets a note of its needs, which shows that all nodes are pinned.
 */
export async function pinWhole(deps: ClusterDeps, tops: readonly Pin[], options: AbortOptions): Promise<void> {
  for (let at = 0; at < tops.length; at += READS_AT_ONCE) {
    const some = tops.slice(at, at + READS_AT_ONCE)
    const read = await Promise.all(some.map((top) => nodesBelow(deps, top, options)))
    for (const [i, { cid }] of some.entries()) {
      const nodes = read[i]
      if (nodes === undefined) continue
      for (const node of nodes) await pinNode(deps, node, cid, options)
      await pinNode(deps, cid, cid, options)
    }
  }
}

/** Undefined if the top node cannot be read. */
async function nodesBelow(
  deps: ClusterDeps,
  { cid, reference: root }: Pin,
  options: AbortOptions,
): Promise<readonly CidText[] | undefined> {
  const { clock, logger } = deps
  try {
    return await within(clock, READ_MS, options, async (to) => nodesAmong(deps, cid, await linksOf(deps, cid, to), to))
  } catch (err) {
    options.signal?.throwIfAborted()
    if (isIpfsAway(err)) throw err
    logger.error('a Cluster DAG cannot be read: add its content again, or nobody knows its shards', { root, err })
    return undefined
  }
}

/** Notes in the pin of a node that a root needs it. Changes nothing if the top node is not pinned any more. */
async function pinNode(deps: ClusterDeps, node: CidText, top: CidText, options: AbortOptions): Promise<void> {
  await changePart(
    deps,
    node,
    async (stored) => {
      const pin = await deps.state.get(top)
      const needs = needsOf(stored)
      if (pin === undefined || (stored !== undefined && tellsNeeds(stored) && needs.isRooted)) return undefined
      return { type: 'pin', pin: withNeeds(stored ?? { ...pin, cid: node }, stored, { ...needs, isRooted: true }) }
    },
    options,
  )
}

/**
 * The links of a cluster DAG node that lead to further nodes, and not to shards. There are such nodes if one node has
 * no room for all shards.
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
    // If one link leads to a shard, all of them do.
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

/** The CIDs in a cluster DAG node: a dag-cbor map of links. */
async function linksOf({ ipfs }: Readers, cid: CidText, options: AbortOptions): Promise<readonly CidText[]> {
  const node: unknown = decode(await ipfs.blockGet(cid, options))
  if (typeof node !== 'object' || node === null) return []
  return Object.values(node).flatMap((link: unknown) => CID.asCID(link)?.toString() ?? [])
}
