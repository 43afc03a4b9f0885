import { isIntact } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type ByteRange,
  type Clock,
  ClusterError,
  type ContentDag,
  type ContentEntry,
  type ContentFile,
  errorText,
  type IpfsConnector,
  isClusterError,
} from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { Deadline, unlessAborted } from '@cluster/runtime'
import { exporter, type UnixFSEntry, walkPath } from 'ipfs-unixfs-exporter'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { carOf } from './car-export.ts'
import type { DagBlock, GetBlock } from './depth-first.ts'
import { tarOf } from './tar-export.ts'
import { type DirectoryLink, directoryEntries, fileBlocks, nodeOf } from './unixfs.ts'

/** Timeout for fetching one block. Without it, a request for a block that no IPFS node has would hang. */
const BLOCK_TIMEOUT_MS = 30_000
/** Directory entries per chunk of a listing. */
const CHUNK = 20
/**
 * Each level of a HAMT consumes at least one bit of a 64-bit hash. The UnixFS exporter would search deeper, recursively
 * and in quadratic time.
 */
const SHARD_LEVELS_MAX = 64

interface Deps {
  readonly ipfs: Pick<IpfsConnector, 'blockGet' | 'resolve' | 'sourceCount'>
  readonly clock: Clock
  readonly onCorrupt?: () => Promise<void>
}

/** Returns the file at a path. Throws IPFS_FAILED if the path does not exist or is a directory. */
export async function fileAt(deps: Deps, path: string, options: AbortOptions = {}): Promise<ContentFile> {
  const { file } = await dagAt(deps, path, options).catch(asIpfsFailure)
  if (file === undefined) throw new ClusterError('IPFS_FAILED', { why: `${path} is not a file` })
  return file
}

/** `fileAt` and `entriesAt` report a missing path as IPFS_FAILED. */
function asIpfsFailure(cause: unknown): never {
  if (!isClusterError(cause, 'PATH_NOT_FOUND')) throw cause
  throw new ClusterError('IPFS_FAILED', { why: errorText(cause) }, { cause })
}

export async function dagAt(deps: Deps, path: string, options: AbortOptions = {}): Promise<ContentDag> {
  /** Runs a read, and cancels the blocks that it has requested ahead when it ends. */
  async function* stream(read: (get: GetBlock) => AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    const control = new AbortController()
    const signal = AbortSignal.any([control.signal, ...(options.signal ? [options.signal] : [])])
    try {
      yield* withPathInErrors(
        path,
        read((cid) => blockOf(deps, cid, { signal })),
      )
    } finally {
      control.abort()
    }
  }
  try {
    const { cid, name, blocks } = await walk(deps, path, options)
    const root = nodeOf({ cid, bytes: await blockOf(deps, cid, options) })
    const read = (range?: ByteRange) =>
      stream(async function* (get) {
        for await (const { data } of fileBlocks(get, root, range)) if (data.length > 0) yield data
      })
    const names = { name, cid: cid.toString() }
    const isFile = root.type === 'file' || root.type === 'symlink'
    return {
      ...names,
      block: root.bytes,
      size: root.links.reduce((sum, { Tsize = 0 }) => sum + BigInt(Tsize), BigInt(root.bytes.length)),
      file: isFile ? { ...names, size: BigInt(root.size), isFolder: false, read } : undefined,
      car: (selection) => stream((get) => carOf(get, root, blocks, selection)),
      tar: () => stream((get) => tarOf(get, root, new Date(deps.clock.now()))),
    }
  } catch (err) {
    throw failed(path, err)
  }
}

/** Reads a block and checks its hash, which Kubo does not do for the blocks on its disk. */
async function blockOf({ ipfs, clock, onCorrupt }: Deps, cid: CID, options: AbortOptions): Promise<Uint8Array> {
  if (cid.multihash.code === identity.code) return cid.multihash.digest
  options.signal?.throwIfAborted()
  const text = cid.toString()
  const expired = () =>
    new ClusterError('IPFS_NO_PROGRESS', { cid: text, afterMs: BLOCK_TIMEOUT_MS, asked: ipfs.sourceCount?.() })
  using deadline = new Deadline(clock, BLOCK_TIMEOUT_MS, { signal: options.signal, expired })
  const bytes = await unlessAborted(ipfs.blockGet(text, { signal: deadline.signal }), deadline.signal)
  if (isIntact(cid, bytes)) return bytes
  await onCorrupt?.()
  throw new Error(
    `block ${cid} is corrupt on this peer, which now checks and repairs its pins: retry, or use another peer`,
  )
}

/** A blockstore for the UnixFS exporter, which may use a different copy of the CID class. */
const blockstoreOf = (get: GetBlock) => ({
  async *get(cid: { readonly bytes: Uint8Array }): AsyncGenerator<Uint8Array> {
    yield await get(CID.decode(cid.bytes))
  },
})

/** Resolves a path. `blocks` are the blocks that lead to `cid`. */
async function walk(deps: Deps, path: string, options: AbortOptions) {
  const [, namespace, ...rest] = path.split('/')
  const segments = namespace === 'ipns' ? [await deps.ipfs.resolve(path, options)] : rest.filter((part) => part !== '')
  const blocks: DagBlock[] = []
  let readsInStep = 0
  const store = blockstoreOf(async (cid) => {
    if (++readsInStep > SHARD_LEVELS_MAX)
      throw new Error(`a directory has more than ${SHARD_LEVELS_MAX} levels of shards`)
    const bytes = await blockOf(deps, cid, options)
    blocks.push({ cid, bytes })
    return bytes
  })
  let cid = parseCid(segments[0] ?? '')
  if (segments.length > 1) {
    let beyond = 0
    try {
      // The UnixFS exporter takes a backslash before a slash for an escape, so the walk starts anew after such a name.
      const parts = segments
        .slice(1)
        .join('/')
        .split(/(?<=\\)\//)
      for (const part of parts) {
        for await (const step of walkPath(`${cid}/${part}`, store, options)) {
          cid = CID.decode(step.cid.bytes)
          beyond = step.remainder.length
          readsInStep = 0
        }
        if (beyond > 0) break
      }
    } catch (cause) {
      const last = blocks.at(-1)
      const isBelowFile = last !== undefined && nodeOf(last).type === 'file'
      const isMissing =
        isBelowFile || (cause instanceof Error && ['NotFoundError', 'BadPathError'].includes(cause.name))
      throw isMissing ? new ClusterError('PATH_NOT_FOUND', { path }, { cause }) : cause
    }
    // Reject a path that continues after a file. The UnixFS exporter would silently ignore the extra segments.
    if (beyond > 0) throw new ClusterError('PATH_NOT_FOUND', { path })
  }
  return { cid, name: segments.at(-1) ?? '', blocks: blocks.filter((block) => !block.cid.equals(cid)) }
}

/** Lists the directory at a path. For a file, the only entry is the file itself. */
export async function* entriesAt(
  deps: Deps,
  path: string,
  options: AbortOptions = {},
): AsyncIterable<readonly ContentEntry[]> {
  const found = await find(deps, path, options)
  if (found.type !== 'directory') {
    yield [entryOf(found)]
    return
  }
  let links: DirectoryLink[] = []
  // An entry's type and file size are only known from its root block.
  const stat = async ({ cid, name, size }: DirectoryLink): Promise<ContentEntry> => {
    const entry = entryOf(await find(deps, `/ipfs/${cid}`, options))
    return { ...entry, name: name.toString(), size: entry.isFolder ? BigInt(size) : entry.size }
  }
  const get: GetBlock = (cid) => blockOf(deps, cid, options)
  // The UnixFS exporter would list a HAMT recursively.
  const directory = nodeOf({ cid: CID.decode(found.cid.bytes), bytes: found.bytes })
  for await (const link of withPathInErrors(path, directoryEntries(get, directory))) {
    links.push(link)
    if (links.length < CHUNK) continue
    yield await Promise.all(links.map(stat))
    links = []
  }
  if (links.length > 0) yield await Promise.all(links.map(stat))
}

/** An entry of type `object` has no content and is reported as an empty file. */
const entryOf = (found: UnixFSEntry): ContentEntry => ({
  name: found.name,
  // Decode the CID again, because the UnixFS exporter may use a different copy of the CID class.
  cid: CID.decode(found.cid.bytes).toString(),
  size: found.size,
  isFolder: found.type === 'directory',
})

async function find(deps: Deps, path: string, options: AbortOptions): Promise<UnixFSEntry & { bytes: Uint8Array }> {
  try {
    const { cid, name } = await walk(deps, path, options).catch(asIpfsFailure)
    const bytes = await blockOf(deps, cid, options)
    // The exporter reads no other block until it is asked for content.
    const store = blockstoreOf(async () => bytes)
    return { ...(await exporter(cid.toString(), store, options)), name, bytes }
  } catch (err) {
    throw failed(path, err)
  }
}

async function* withPathInErrors<T>(path: string, items: AsyncIterable<T>): AsyncIterable<T> {
  try {
    yield* items
  } catch (err) {
    throw failed(path, err)
  }
}

const failed = (path: string, cause: unknown): unknown =>
  // The fix for IPFS_NO_PROGRESS is about pins.
  isClusterError(cause) && cause.code !== 'IPFS_NO_PROGRESS'
    ? cause
    : new ClusterError('IPFS_FAILED', { why: `cannot read ${path}: ${errorText(cause)}` }, { cause })
