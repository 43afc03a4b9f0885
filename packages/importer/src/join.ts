import type { DagLink } from '@cluster/interface'
import { cidFromBytes, parseCid } from '@cluster/runtime/forms'
import { decode } from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import { balancedAbove, type Leaves } from './file-layout.ts'
import { hasherNamed } from './hashers.ts'
import { DAG_PB, type Node, NodeMaker, type PutBlock } from './nodes.ts'

/** Nodes that are read at once, since each may be a round trip away. */
const READS_MAX = 16

type GetBlock = (cid: CID) => Promise<Uint8Array>
type Link = { readonly cid: CID; readonly size: number }

/**
 * Builds the file that has the content of `files`, in their order, without reading a leaf. They must have been built with
 * CID version 1 and otherwise default options. If all but the last consist of whole chunks, the result is the DAG that
 * importing their content would give.
 */
export async function joinFiles(
  files: readonly [DagLink, ...DagLink[]],
  { get, put }: { readonly get: GetBlock; readonly put: PutBlock },
): Promise<DagLink> {
  // An empty file is an empty leaf, which has no place among others.
  const filled = files.filter(({ size }) => size > 0)
  if (filled.length < 2) return filled[0] ?? files[0]
  const links = filled.map(({ cid, size }) => ({ cid: parseCid(cid), size }))
  const leaves = await peeking(leavesBelow(links, get))
  const root = await balancedAbove(await leaves.take(), leaves, new NodeMaker(hasherNamed('sha2-256'), 1, put))
  return { cid: cidFromBytes(root.cid), size: Number(root.size) }
}

/** A raw leaf has only content, so its link tells all that its new parent needs. */
async function* leavesBelow(links: readonly Link[], get: GetBlock): AsyncGenerator<Node> {
  for (let at = 0; at < links.length; at += READS_MAX) {
    const next = links.slice(at, at + READS_MAX)
    const blocks = await Promise.all(next.map(({ cid }) => (cid.code === DAG_PB ? get(cid) : undefined)))
    for (const [i, { cid, size }] of next.entries()) {
      const block = blocks[i]
      if (block === undefined) yield { cid: cid.bytes, size: BigInt(size), fileSize: BigInt(size) }
      else yield* leavesBelow(linksIn(block), get)
    }
  }
}

const linksIn = (block: Uint8Array): readonly Link[] =>
  decode(block).Links.map(({ Hash, Tsize = 0 }) => ({ cid: Hash, size: Tsize }))

async function peeking(nodes: AsyncIterator<Node>): Promise<Leaves> {
  let next = await nodes.next()
  return {
    hasMore: async () => !next.done,
    async take() {
      const { value } = next
      next = await nodes.next()
      return value
    },
  }
}
