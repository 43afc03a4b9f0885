// Everything that is left to `ipfs-unixfs-exporter`.
import { type AbortOptions, ClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import * as dagPb from '@ipld/dag-pb'
import { exporter, walkPath } from 'ipfs-unixfs-exporter'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { DagBlock, GetBlock } from './depth-first.ts'
import { nodeOf } from './unixfs.ts'

/**
 * Each level of a HAMT consumes at least one bit of a 64-bit hash. The UnixFS exporter would search deeper, recursively
 * and in quadratic time.
 */
const SHARD_LEVELS_MAX = 64

/** Decodes a CID again, because the UnixFS exporter may use a different copy of the CID class. Keeps no block alive. */
const copyOf = (cid: { readonly bytes: Uint8Array }): CID => CID.decode(new Uint8Array(cid.bytes))

const blockstoreOf = (get: GetBlock) => ({
  async *get(cid: { readonly bytes: Uint8Array }): AsyncGenerator<Uint8Array> {
    yield await get(copyOf(cid))
  },
})

export interface ResolvedPath {
  readonly cid: CID
  /** The last segment of the path. */
  readonly name: string
  /** The root, and each CID that a name leads to. `depth` is the number of names that lead there. */
  readonly steps: readonly { readonly cid: CID; readonly depth: number }[]
  /** The blocks that lead to `cid`, including the shards of directories. */
  readonly blocks: readonly DagBlock[]
  /** Set if the path ends at a value inside the DAG-CBOR or DAG-JSON block `cid`, and not at a link. */
  readonly isInside: boolean
}

/** Follows `/ipfs/CID/a/b` through UnixFS directories, DAG-CBOR and DAG-JSON. Throws PATH_NOT_FOUND or BAD_REQUEST. */
export async function resolvePath(get: GetBlock, path: string, options: AbortOptions = {}): Promise<ResolvedPath> {
  const [root = '', ...names] = path
    .split('/')
    .slice(2)
    .filter((part) => part !== '')
  const blocks: DagBlock[] = []
  let readsInStep = 0
  const store = blockstoreOf(async (cid) => {
    if (++readsInStep > SHARD_LEVELS_MAX)
      throw new Error(`a directory has more than ${SHARD_LEVELS_MAX} levels of shards`)
    const bytes = await get(cid)
    blocks.push({ cid, bytes })
    return bytes
  })
  let cid = parseCid(root)
  let depth = 0
  const steps = [{ cid, depth }]
  try {
    // The UnixFS exporter takes a backslash before a slash for an escape, so the walk starts anew after such a name.
    for (const part of names.length > 0 ? names.join('/').split(/(?<=\\)\//) : []) {
      const end = depth + part.split('/').length
      for await (const step of walkPath(`${cid}/${part}`, store, options)) {
        cid = copyOf(step.cid)
        readsInStep = 0
        if (end - step.remainder.length === depth) continue
        depth = end - step.remainder.length
        steps.push({ cid, depth })
      }
      if (depth < end) break
    }
  } catch (cause) {
    const last = blocks.at(-1)
    const isBelowFile = last !== undefined && nodeOf(last).type === 'file'
    const isMissing = isBelowFile || (cause instanceof Error && ['NotFoundError', 'BadPathError'].includes(cause.name))
    throw isMissing ? new ClusterError('PATH_NOT_FOUND', { path }, { cause }) : cause
  }
  const isInside = depth < names.length
  // Reject a path that continues after a file. The UnixFS exporter would silently ignore the extra segments.
  if (isInside && (cid.code === dagPb.code || cid.code === raw.code)) throw new ClusterError('PATH_NOT_FOUND', { path })
  return { cid, name: names.at(-1) ?? root, steps, blocks: blocks.filter((block) => !block.cid.equals(cid)), isInside }
}

/** Describes a root block for a listing. A block that is neither a file nor a directory counts as a file. */
export async function statOf(
  { cid, bytes }: DagBlock,
  options: AbortOptions = {},
): Promise<{ size: bigint; isFolder: boolean }> {
  // The exporter reads no other block until it is asked for content.
  const { size, type } = await exporter(
    cid.toString(),
    blockstoreOf(async () => bytes),
    options,
  )
  return { size, isFolder: type === 'directory' }
}
