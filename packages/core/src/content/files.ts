import { setMaxListeners } from 'node:events'
import {
  carOf,
  dagSizeOf,
  fileContent,
  type GetBlock,
  listingOf,
  readNode,
  resolvePath,
  tarOf,
} from '@cluster/exporter'
import {
  type AbortOptions,
  type ByteRange,
  type CidText,
  type Clock,
  ClusterError,
  type ContentDag,
  type ContentEntry,
  type ContentFile,
  errorText,
  type FolderOptions,
  isClusterError,
  PinType,
  type ReadAhead,
  type StateReader,
} from '@cluster/interface'
import { partsOf } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { BlockReader, Pulling } from '@cluster/replica'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import { type Demand, Priority } from '@cluster/runtime/read-budget'
import type { CID } from 'multiformats/cid'
import type { Downloads } from '../holds/index.ts'

export interface FilesDeps {
  readonly reader: Pick<BlockReader, 'open' | 'budget'>
  readonly downloads: Pick<Downloads, 'hold' | 'during'>
  /** Not behind the read gate: a pin only tells whom to ask first, and downloads need no quorum. */
  readonly pinset: Pick<StateReader, 'get'>
  readonly ipfs: Pick<IpfsPort, 'resolve' | 'blockGet'>
  readonly clock: Clock
  readonly freesChunks?: boolean | undefined
}

interface Source extends Pulling {
  readonly read: (cid: CID, demand: Demand) => Promise<Uint8Array>
}

/** Returns the file at a path. Throws IPFS_FAILED if the path does not exist or is a directory. */
export async function fileAt(deps: FilesDeps, path: string, options: AbortOptions = {}): Promise<ContentFile> {
  const { file } = await dagAt(deps, path, options).catch(asIpfsFailure)
  if (file === undefined) throw new ClusterError('IPFS_FAILED', { why: `${path} is not a file` })
  return file
}

/** `fileAt` and `entriesAt` report a missing path as IPFS_FAILED. */
function asIpfsFailure(cause: unknown): never {
  if (!isClusterError(cause, 'PATH_NOT_FOUND')) throw cause
  throw new ClusterError('IPFS_FAILED', { why: errorText(cause) }, { cause })
}

export async function dagAt(deps: FilesDeps, path: string, options: AbortOptions = {}): Promise<ContentDag> {
  try {
    const start = await startOf(deps, path, options)
    using _ = deps.downloads.hold(start.root)
    const held = [start.root, ...(await shardsOf(deps, start.root, options))]
    const { name, blocks, readTarget, readBlock } = await open(deps, start, options)
    const root = await readTarget()
    const stream = (write: (get: GetBlock) => AsyncIterable<Uint8Array>, isSkippable = false) => {
      const source: Source = { read: (cid, demand) => readBlock(cid, demand, isSkippable), pull: readBlock.pull }
      return withPathInErrors(path, deps.downloads.during(held, download(deps, source, write, options), options))
    }
    const read = (range?: ByteRange) => stream((get) => fileContent(get, root, range))
    const names = { name, cid: root.cid.toString() }
    const isFile = root.type === 'file' || root.type === 'symlink'
    return {
      ...names,
      block: root.bytes,
      size: dagSizeOf(root),
      file: isFile ? { ...names, size: BigInt(root.size), isFolder: false, read } : undefined,
      partSizes: root.unixFs?.blockSizes,
      car: (selection) => stream((get) => carOf(get, root, blocks, selection)),
      tar: ({ name, paths, skipsUnreadable } = {}) =>
        stream(
          (get) => tarOf(get, root, new Date(deps.clock.now()), { name, paths, skipsUnreadable }),
          skipsUnreadable,
        ),
    }
  } catch (err) {
    throw failed(path, err)
  }
}

/** Runs an export within the peer's budget, and cancels the blocks that it has requested ahead when it ends. */
async function* download(
  { reader, freesChunks }: FilesDeps,
  source: Source,
  write: (get: GetBlock) => AsyncIterable<Uint8Array>,
  options: AbortOptions,
): AsyncIterable<Uint8Array> {
  const control = new AbortController()
  const signal = AbortSignal.any([control.signal, ...(options.signal ? [options.signal] : [])])
  setMaxListeners(0, signal)
  try {
    const read = reader.budget.open((cid, demand) => source.read(parseCid(cid), demand), { signal, pull: source.pull })
    const get = async (cid: CID) => (isIdentity(cid) ? cid.multihash.digest : read(cid.toString()))
    const pull: ReadAhead<CID>['pull'] = (cids, request) =>
      read.readAhead.pull(
        cids.map(({ bytes }) => cidFromBytes(bytes)),
        request,
      )
    yield* write(Object.assign(get, { readAhead: { ...read.readAhead, pull }, releasesRuns: freesChunks }))
  } finally {
    control.abort()
  }
}

/** A path without an IPNS name, and the CID that it begins with. */
interface Start {
  readonly path: string
  readonly immutable: string
  readonly root: CidText
}

async function startOf({ ipfs }: FilesDeps, path: string, options: AbortOptions): Promise<Start> {
  const immutable = path.split('/')[1] === 'ipns' ? `/ipfs/${await ipfs.resolve(path, options)}` : path
  return { path, immutable, root: parseCid(immutable.split('/').slice(2).find(Boolean) ?? '').toString() }
}

/** A peer that holds only some shards cannot reach their blocks from the root. */
async function shardsOf(
  { pinset, ipfs }: FilesDeps,
  root: CidText,
  options: AbortOptions,
): Promise<readonly CidText[]> {
  const pin = await pinset.get(root)
  if (pin?.type !== PinType.meta) return []
  const blockGet = (cid: CidText) => ipfs.blockGet(cid, { ...options, isOffline: true })
  // Every peer pins the cluster DAG. One that lacks it can still serve the download.
  return partsOf({ state: pinset, ipfs: { blockGet } }, pin, options).catch(() => [])
}

/** Resolves a path. `blocks` are those on the way. */
async function open({ reader, pinset }: FilesDeps, { path, immutable, root }: Start, options: AbortOptions) {
  const readBlock = reader.open('network', await pinset.get(root))
  const get: GetBlock = (cid) => readBlock(cid, { signal: options.signal, priority: Priority.small })
  const { cid, name, blocks, isInside } = await resolvePath(get, immutable, options)
  if (isInside) throw new ClusterError('PATH_NOT_FOUND', { path })
  return { cid, name, blocks, readTarget: async () => readNode(get, { cid, bytes: await get(cid) }), readBlock }
}

/** Lists the directory at a path. For a file, the only entry is the file itself. */
export const entriesAt = (deps: FilesDeps, path: string, options: FolderOptions & AbortOptions = {}) =>
  withPathInErrors(path, list(deps, path, options))

async function* list(
  deps: FilesDeps,
  path: string,
  { base, ...options }: FolderOptions & AbortOptions,
): AsyncIterable<readonly ContentEntry[]> {
  const treeAt = async (at: string) => {
    const { readBlock, ...found } = await startOf(deps, at, options)
      .then((start) => open(deps, start, options))
      .catch(asIpfsFailure)
    return { ...found, get: (cid: CID) => readBlock(cid, { signal: options.signal }, options.skipsUnreadable) }
  }
  yield* listingOf(await treeAt(path), { ...options, base: base === undefined ? undefined : await treeAt(base) })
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
