import { type AbortOptions, ClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import * as dagPb from '@ipld/dag-pb'
import { exporter, walkPath } from 'ipfs-unixfs-exporter'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { DagBlock, GetBlock } from './blocks.ts'
import { directoryBlockOf, lookUp } from './lookup.ts'
import { decode } from './unixfs.ts'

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

/**
 * Follows the next link on a path, and returns how many names that took. `inside` means that the names end in the block
 * itself.
 */
async function follow(
  get: GetBlock,
  cid: CID,
  names: readonly string[],
  options: AbortOptions,
): Promise<{ cid: CID; names: number } | 'inside' | 'missing'> {
  const directory = cid.code === dagPb.code ? directoryBlockOf(await get(cid)) : undefined
  if (directory !== undefined) {
    const entry = await lookUp(get, directory, names[0] ?? '')
    return entry === undefined ? 'missing' : { cid: entry, names: 1 }
  }
  // The UnixFS exporter takes a backslash before a slash for an escape, so it gets no names after such a name.
  const part = names.slice(0, names.findIndex((name) => name.endsWith('\\')) + 1 || undefined)
  for await (const step of walkPath(`${cid}/${part.join('/')}`, blockstoreOf(get), options))
    if (step.remainder.length < part.length)
      return { cid: copyOf(step.cid), names: part.length - step.remainder.length }
  // The UnixFS exporter silently ignores a name after a file.
  return cid.code === dagPb.code || cid.code === raw.code ? 'missing' : 'inside'
}

/** Follows `/ipfs/CID/a/b` through UnixFS directories, DAG-CBOR and DAG-JSON. Throws PATH_NOT_FOUND or BAD_REQUEST. */
export async function resolvePath(get: GetBlock, path: string, options: AbortOptions = {}): Promise<ResolvedPath> {
  const [root = '', ...names] = path
    .split('/')
    .slice(2)
    .filter((part) => part !== '')
  const blocks: DagBlock[] = []
  const read: GetBlock = async (cid) => {
    const bytes = await get(cid)
    blocks.push({ cid, bytes })
    return bytes
  }
  let cid = parseCid(root)
  let depth = 0
  const steps = [{ cid, depth }]
  while (depth < names.length) {
    const next = await follow(read, cid, names.slice(depth), options).catch((cause: unknown) => {
      const last = blocks.at(-1)
      const isBelowFile = last !== undefined && decode(last).node.type === 'file'
      const isMissing =
        isBelowFile || (cause instanceof Error && ['NotFoundError', 'BadPathError'].includes(cause.name))
      throw isMissing ? new ClusterError('PATH_NOT_FOUND', { path }, { cause }) : cause
    })
    if (next === 'missing') throw new ClusterError('PATH_NOT_FOUND', { path })
    if (next === 'inside') break
    cid = next.cid
    depth += next.names
    steps.push({ cid, depth })
  }
  const isInside = depth < names.length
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
