import { type AbortOptions, type CidText, type Pin, PinType, type StateReader } from '@cluster/interface'
import { hasNeeds } from '@cluster/pinset'
import { cidFromBytes } from '@cluster/runtime/forms'
import { decode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import type { IpfsPort } from './ipfs/index.ts'

/** Timeout for reading a cluster DAG. It can be short because every peer's IPFS daemon pins the DAG. */
export const DAG_READ_TIMEOUT_MS = 10_000

interface Readers {
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly state: Pick<StateReader, 'get'>
}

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
 * Whether `pin` is the top node of a cluster DAG whose lower nodes might not be pinned. Go peers pin only the top node.
 */
export const mayBeTopOnly = (pin: Pin): boolean => pin.type === PinType.clusterDag && !hasNeeds(pin)

/**
 * Returns the links of a cluster DAG node that point to further nodes rather than to shards. Such nodes exist when the
 * shard links do not fit into a single node.
 */
export async function nodesAmong(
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
export async function linksOf({ ipfs }: Readers, cid: CidText, options: AbortOptions): Promise<readonly CidText[]> {
  const node: unknown = decode(await ipfs.blockGet(cid, options))
  if (typeof node !== 'object' || node === null) return []
  return Object.values(node)
    .flatMap((link: unknown) => CID.asCID(link) ?? [])
    .map(({ bytes }) => cidFromBytes(bytes))
}
