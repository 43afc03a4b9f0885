import {
  type AbortOptions,
  ClusterError,
  type ContentEntry,
  type ContentFile,
  errorText,
  isClusterError,
} from '@cluster/interface'
import { unlessAborted, within } from '@cluster/runtime'
import { exporter, type UnixFSDirectoryEntry, type UnixFSEntry, walkPath } from 'ipfs-unixfs-exporter'
import { CID } from 'multiformats/cid'
import type { ClusterDeps } from './deps.ts'

/** The time limit for one block, since it may be that no IPFS node has the block. */
const BLOCK_MS = 30_000
/** Blocks that are fetched ahead of the reader. */
const AHEAD = 8
/** Entries of one step of a list. */
const CHUNK = 20

type Deps = Pick<ClusterDeps, 'ipfs' | 'clock'>

/** The file at a path. Throws IPFS_FAILED if there is none, and if it is a folder. */
export async function fileAt(deps: Deps, path: string, options: AbortOptions = {}): Promise<ContentFile> {
  const found = await find(deps, path, options)
  if (!('content' in found)) throw new ClusterError('IPFS_FAILED', { why: `${path} is no file` })
  return { ...entryOf(found), read: () => clearly(path, contentOf(deps, found.cid, options)) }
}

/**
 * The library does not handle the rejections of blocks that it reads ahead, which would end the process. So it is not
 * told of a failure or an abort: its read just never ends, and the error goes straight to the reader.
 */
async function* contentOf(deps: Deps, cid: UnixFSEntry['cid'], options: AbortOptions): AsyncGenerator<Uint8Array> {
  const control = new AbortController()
  const signal = AbortSignal.any([control.signal, ...(options.signal ? [options.signal] : [])])
  const blocks = {
    async *get(wanted: { readonly bytes: Uint8Array }): AsyncGenerator<Uint8Array> {
      yield await blockOf(deps, wanted, { signal }).catch((err: unknown) => {
        control.abort(err)
        return new Promise<never>(() => {})
      })
    },
  }
  try {
    const file = await unlessAborted(exporter(cid, blocks), signal)
    if (!('content' in file)) return
    const chunks = file.content({ blockReadConcurrency: AHEAD })[Symbol.asyncIterator]()
    for (;;) {
      const next = await unlessAborted(chunks.next(), signal)
      if (next.done) return
      yield next.value
    }
  } finally {
    control.abort()
  }
}

const blockOf = ({ ipfs, clock }: Deps, cid: { readonly bytes: Uint8Array }, options: AbortOptions) =>
  within(clock, BLOCK_MS, options, (to) => ipfs.blockGet(CID.decode(cid.bytes).toString(), to))

/** The entries of the folder at a path. For a file, the only entry is the file itself. */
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
  let links: UnixFSDirectoryEntry[] = []
  // Only the first block of a file or folder says which of them it is, and how long a file is.
  const look = async ({ cid, name, size }: UnixFSDirectoryEntry): Promise<ContentEntry> => {
    const entry = entryOf(await find(deps, `/ipfs/${cid}`, options))
    return { ...entry, name, size: entry.isFolder ? size : entry.size }
  }
  for await (const link of clearly(path, found.entries(options))) {
    links.push(link)
    if (links.length < CHUNK) continue
    yield await Promise.all(links.map(look))
    links = []
  }
  if (links.length > 0) yield await Promise.all(links.map(look))
}

/** An `object` has no bytes, and counts as a file without any. */
const entryOf = (found: UnixFSEntry): ContentEntry => ({
  name: found.name,
  // The library may bring a CID class of its own.
  cid: CID.decode(found.cid.bytes).toString(),
  size: found.size,
  isFolder: found.type === 'directory',
})

async function find(deps: Deps, path: string, options: AbortOptions): Promise<UnixFSEntry> {
  const [, namespace, ...rest] = path.split('/')
  const place = namespace === 'ipns' ? await deps.ipfs.resolve(path, options) : rest.join('/')
  const blocks = {
    async *get(cid: { readonly bytes: Uint8Array }): AsyncGenerator<Uint8Array> {
      yield await blockOf(deps, cid, options)
    },
  }
  try {
    let [last, beyond]: [UnixFSEntry['cid'] | undefined, readonly string[]] = [undefined, []]
    for await (const { cid, remainder } of walkPath(place, blocks, options)) [last, beyond] = [cid, remainder]
    // The library ignores names after a file.
    if (last === undefined || beyond.length > 0) throw new Error(`there is no ${beyond[0]} in ${last}`)
    return { ...(await exporter(last, blocks, options)), name: place.split('/').at(-1) ?? '' }
  } catch (err) {
    throw failed(path, err)
  }
}

async function* clearly<T>(path: string, items: AsyncIterable<T>): AsyncIterable<T> {
  try {
    yield* items
  } catch (err) {
    throw failed(path, err)
  }
}

const failed = (path: string, cause: unknown): unknown =>
  isClusterError(cause)
    ? cause
    : new ClusterError('IPFS_FAILED', { why: `cannot read ${path}: ${errorText(cause)}` }, { cause })
