import { isIntact } from '@cluster/connector-kit'
import {
  carOf,
  type DagBlock,
  type DirectoryLink,
  dagSizeOf,
  directoryEntries,
  fileContent,
  type GetBlock,
  nodeOf,
  resolvePath,
  statOf,
  tarOf,
} from '@cluster/exporter'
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
import { Deadline, unlessAborted } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'

/** Timeout for fetching one block. Without it, a request for a block that no IPFS node has would hang. */
const BLOCK_TIMEOUT_MS = 30_000
/** Directory entries per chunk of a listing. */
const CHUNK = 20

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
    const read = (range?: ByteRange) => stream((get) => fileContent(get, root, range))
    const names = { name, cid: cid.toString() }
    const isFile = root.type === 'file' || root.type === 'symlink'
    return {
      ...names,
      block: root.bytes,
      size: dagSizeOf(root),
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

/** Resolves a path. `blocks` are the blocks that lead to `cid`. */
async function walk(deps: Deps, path: string, options: AbortOptions) {
  const immutable = path.split('/')[1] === 'ipns' ? `/ipfs/${await deps.ipfs.resolve(path, options)}` : path
  const found = await resolvePath((cid) => blockOf(deps, cid, options), immutable, options)
  if (found.isInside) throw new ClusterError('PATH_NOT_FOUND', { path })
  return found
}

/** Lists the directory at a path. For a file, the only entry is the file itself. */
export async function* entriesAt(
  deps: Deps,
  path: string,
  options: AbortOptions = {},
): AsyncIterable<readonly ContentEntry[]> {
  const found = await find(deps, path, options)
  if (!found.entry.isFolder) {
    yield [found.entry]
    return
  }
  let links: DirectoryLink[] = []
  // An entry's type and file size are only known from its root block.
  const stat = async ({ cid, name, size }: DirectoryLink): Promise<ContentEntry> => {
    const { entry } = await find(deps, `/ipfs/${cid}`, options)
    return { ...entry, name: name.toString(), size: entry.isFolder ? BigInt(size) : entry.size }
  }
  const get: GetBlock = (cid) => blockOf(deps, cid, options)
  for await (const link of withPathInErrors(path, directoryEntries(get, nodeOf(found.block)))) {
    links.push(link)
    if (links.length < CHUNK) continue
    yield await Promise.all(links.map(stat))
    links = []
  }
  if (links.length > 0) yield await Promise.all(links.map(stat))
}

async function find(
  deps: Deps,
  path: string,
  options: AbortOptions,
): Promise<{ entry: ContentEntry; block: DagBlock }> {
  try {
    const { cid, name } = await walk(deps, path, options).catch(asIpfsFailure)
    const block = { cid, bytes: await blockOf(deps, cid, options) }
    return { entry: { name, cid: cid.toString(), ...(await statOf(block, options)) }, block }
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
