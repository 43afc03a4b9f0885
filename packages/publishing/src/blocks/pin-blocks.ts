import { decodePbNode, keyOf } from '@cluster/connector-kit'
import { type CidText, isClusterError, type Pin, PinType, type StateReader } from '@cluster/interface'
import { linkChunks, partsOf } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'

const RAW = 0x55
const DAG_CBOR = 0x71
const CONCURRENCY = 8
/** Limits the memory of a walk to about 20 MB. A block that it has forgotten is read again. */
const VISITED_MAX = 1_000_000
/** A UnixFS leaf is at most this much larger than its content. A link to another block would not fit into that. */
const LEAF_OVERHEAD_MAX = 20
/** The nodes of a file are smaller than this. Larger blocks are leaves or directories. */
const FILE_NODE_BYTES_MAX = 64 << 10

export interface WalkDeps {
  readonly state: Pick<StateReader, 'get'>
  /** Reads a block from this peer's disk. */
  readonly read: (cid: CidText) => Promise<Uint8Array>
  /** Called if the blocks below one cannot be listed. */
  readonly onMissing: () => void
}

/**
 * Yields the blocks of a pin in chunks, as far as this peer has their parents. For a meta pin, these are the roots of
 * its shards and its cluster DAG. Throws IPFS_UNREACHABLE.
 */
export async function* blocksOfPin(deps: WalkDeps, pin: Pin): AsyncGenerator<readonly CID[]> {
  const root = parseCid(pin.cid)
  yield [root]
  if (pin.type !== PinType.meta) return yield* descendants(deps, root, pin.type === PinType.shard)
  const parts = await unlessMissing(deps, partsOf({ state: deps.state, ipfs: { blockGet: deps.read } }, pin, {}))
  yield parts?.map(parseCid) ?? []
}

async function* descendants(deps: WalkDeps, root: CID, isShard: boolean): AsyncGenerator<readonly CID[]> {
  const visited = new CidSet()
  const isNew = (cid: CID): boolean => {
    if (visited.size >= VISITED_MAX) visited.clear()
    const { size } = visited
    visited.add(`${cid.code}${keyOf(cid)}`)
    return visited.size > size
  }
  // A shard links to all of its blocks, directly or through one level of dag-cbor nodes.
  const mayHaveLinks = (link: CID, parent: CID): boolean =>
    isShard ? parent === root && link.code === DAG_CBOR : link.code !== RAW
  const read = async (cid: CID) => ({
    cid,
    data: isIdentity(cid) ? cid.multihash.digest : await unlessMissing(deps, deps.read(cid.toString())),
  })
  try {
    for (const pending = root.code === RAW ? [] : [root]; pending.length > 0;)
      for (const { cid, data } of await Promise.all(pending.splice(-CONCURRENCY).map(read))) {
        if (data === undefined) continue
        const isLeaf = leafFlags(cid, data)
        let position = 0
        for await (const links of linkChunks(cid, data)) {
          for (const link of links)
            if (!isLeaf[position++] && mayHaveLinks(link, cid) && isNew(link)) pending.push(link)
          yield links
        }
      }
  } finally {
    visited.clear()
  }
}

/** One block that IPFS cannot return, for whatever reason, must not hold up the other blocks and pins. */
const unlessMissing = <T>({ onMissing }: WalkDeps, reading: Promise<T>): Promise<T | undefined> =>
  reading.catch((err: unknown) => {
    if (isClusterError(err, 'IPFS_UNREACHABLE')) throw err
    onMissing()
    return undefined
  })

/** Tells for each link of a UnixFS file, by the sizes that it declares, whether the child has no links of its own. */
function leafFlags(cid: CID, data: Uint8Array): readonly boolean[] {
  if (cid.code !== dagPb.code || data.length > FILE_NODE_BYTES_MAX) return []
  try {
    const { Data, Links } = decodePbNode(data)
    if (Data === undefined || Links.length === 0) return []
    const { blockSizes } = UnixFS.unmarshal(Data)
    return Links.map(({ Tsize = 0 }, i) => {
      const overhead = Tsize - Number(blockSizes[i] ?? Number.NaN)
      return overhead > 0 && overhead <= LEAF_OVERHEAD_MAX
    })
  } catch {
    // The block is not UnixFS.
    return []
  }
}
