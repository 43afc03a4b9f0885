import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type ContentEntry,
  type ContentFile,
  errorText,
  type IpfsConnector,
  isClusterError,
} from '@cluster/interface'
import { unlessAborted, within } from '@cluster/runtime'
import { exporter, type UnixFSDirectoryEntry, type UnixFSEntry, walkPath } from 'ipfs-unixfs-exporter'
import { CID } from 'multiformats/cid'

/** Timeout for fetching one block. Without it, a request for a block that no IPFS node has would hang. */
const BLOCK_TIMEOUT_MS = 30_000
/** Number of blocks to read ahead. */
const READ_AHEAD = 8
/** Directory entries per chunk of a listing. */
const CHUNK = 20

interface Deps {
  readonly ipfs: Pick<IpfsConnector, 'blockGet' | 'resolve'>
  readonly clock: Clock
}

/** Returns the file at a path. Throws IPFS_FAILED if the path does not exist or is a directory. */
export async function fileAt(deps: Deps, path: string, options: AbortOptions = {}): Promise<ContentFile> {
  const found = await find(deps, path, options)
  if (!('content' in found)) throw new ClusterError('IPFS_FAILED', { why: `${path} is not a file` })
  return { ...entryOf(found), read: () => withPathInErrors(path, contentOf(deps, found.cid, options)) }
}

/**
 * Streams a file's content. The UnixFS exporter prefetches blocks without handling errors, so a failed prefetch would
 * crash the process with an unhandled rejection. When a block read fails or is aborted, the exporter therefore gets a
 * promise that never settles. The error is thrown directly to the consumer of the stream.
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
    const chunks = file.content({ blockReadConcurrency: READ_AHEAD })[Symbol.asyncIterator]()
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
  within(clock, BLOCK_TIMEOUT_MS, options, (to) => ipfs.blockGet(CID.decode(cid.bytes).toString(), to))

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
  let links: UnixFSDirectoryEntry[] = []
  // An entry's type and file size are only known from its root block.
  const stat = async ({ cid, name, size }: UnixFSDirectoryEntry): Promise<ContentEntry> => {
    const entry = entryOf(await find(deps, `/ipfs/${cid}`, options))
    return { ...entry, name, size: entry.isFolder ? size : entry.size }
  }
  for await (const link of withPathInErrors(path, found.entries(options))) {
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

async function find(deps: Deps, path: string, options: AbortOptions): Promise<UnixFSEntry> {
  const [, namespace, ...rest] = path.split('/')
  const resolved = namespace === 'ipns' ? await deps.ipfs.resolve(path, options) : rest.join('/')
  const blocks = {
    async *get(cid: { readonly bytes: Uint8Array }): AsyncGenerator<Uint8Array> {
      yield await blockOf(deps, cid, options)
    },
  }
  try {
    let [last, beyond]: [UnixFSEntry['cid'] | undefined, readonly string[]] = [undefined, []]
    for await (const { cid, remainder } of walkPath(resolved, blocks, options)) [last, beyond] = [cid, remainder]
    // Reject a path that continues after a file. The UnixFS exporter would silently ignore the extra segments.
    if (last === undefined || beyond.length > 0) throw new Error(`there is no ${beyond[0]} in ${last}`)
    return { ...(await exporter(last, blocks, options)), name: resolved.split('/').at(-1) ?? '' }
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
  isClusterError(cause)
    ? cause
    : new ClusterError('IPFS_FAILED', { why: `cannot read ${path}: ${errorText(cause)}` }, { cause })
