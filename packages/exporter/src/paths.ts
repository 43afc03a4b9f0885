import { type Document, documentDecoderOf } from '@cluster/connector-kit'
import { type AbortOptions, badRequest, ClusterError, errorText } from '@cluster/interface'
import { decodeCid, parseCid } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { DagBlock, GetBlock } from './blocks.ts'
import { directoryBlockOf, lookUp } from './lookup.ts'
import { decode } from './unixfs.ts'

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

/** The next link on a path, and how many names lead to it. `inside` means that the names end in the block itself. */
type Step = { readonly cid: CID; readonly names: number } | 'inside' | 'missing'

const hasEntries = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(value instanceof Uint8Array)

function stepIn({ value: root, linkOf }: Document, names: readonly string[]): Step {
  let value = root
  for (const [index, name] of names.entries()) {
    if (!hasEntries(value) || !Object.prototype.propertyIsEnumerable.call(value, name)) return 'missing'
    value = value[name]
    const link = hasEntries(value) ? linkOf(value) : undefined
    // A copy, because a view would keep the whole block in memory.
    if (link !== undefined) return { cid: decodeCid(new Uint8Array(link.bytes)), names: index + 1 }
  }
  return 'inside'
}

function decoded<T>(cid: CID, read: () => T): T {
  try {
    return read()
  } catch (err) {
    throw badRequest(`${cid} is malformed, or nested too deeply: ${errorText(err)}`, err)
  }
}

async function follow(get: GetBlock, cid: CID, names: readonly string[]): Promise<Step> {
  if (cid.code === dagPb.code) {
    const directory = directoryBlockOf(await get(cid))
    const entry = directory && (await lookUp(get, directory, names[0] ?? ''))
    return entry === undefined ? 'missing' : { cid: entry, names: 1 }
  }
  const read = documentDecoderOf(cid)
  if (read === undefined) return 'missing'
  const bytes = await get(cid)
  return decoded(cid, () => stepIn(read(bytes), names))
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
    options.signal?.throwIfAborted()
    const next = await follow(read, cid, names.slice(depth))
    if (next === 'missing') throw new ClusterError('PATH_NOT_FOUND', { path })
    if (next === 'inside') break
    cid = next.cid
    depth += next.names
    steps.push({ cid, depth })
  }
  const isInside = depth < names.length
  return { cid, name: names.at(-1) ?? root, steps, blocks: blocks.filter((block) => !block.cid.equals(cid)), isInside }
}

/** Describes a root block for a listing. A block of CBOR or JSON counts as a file. Throws for any other that is not UnixFS. */
export async function statOf(
  block: DagBlock,
  options: AbortOptions = {},
): Promise<{ size: bigint; isFolder: boolean }> {
  options.signal?.throwIfAborted()
  const { cid, bytes } = block
  const read = documentDecoderOf(cid)
  if (read !== undefined) decoded(cid, () => read(bytes))
  if (read !== undefined || cid.code === raw.code) return { size: BigInt(bytes.length), isFolder: false }
  const { unixFs } = decode(block).node
  if (unixFs === undefined) throw new Error(`${cid} is not UnixFS, CBOR or JSON`)
  const isFolder = unixFs.isDirectory()
  return { size: isFolder ? BigInt(bytes.length) : unixFs.fileSize(), isFolder }
}
