import type { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { Header, type HeaderData } from 'tar'
import { DepthFirstWalk, type GetBlock } from './depth-first.ts'
import { PathSelection } from './path-selection.ts'
import { type DirectoryLink, directoryLinks, fileBlocks, nodeOf, shardNodeOf, type UnixFsNode } from './unixfs.ts'
import { whyUnreadable } from './unreadable.ts'

const RECORD = 512
const SLASH = Buffer.from('/')
const UP = Buffer.from('../')
/** The entries that wait while their first chunks are fetched, and the size of their blocks and paths. */
const AHEAD_ENTRIES = 16
const AHEAD_BYTES = 32 << 10
const ZEROS_BYTES = 256 << 10

interface TarOptions {
  /** A file named `../a` goes into the parent directory, if that is part of the archive. */
  readonly allowsParentNames?: boolean
  /** Only these relative paths, what is below them, and the directories on the way. Each must exist. */
  readonly paths?: readonly string[] | undefined
  /**
   * Goes on if `get` throws CONTENT_UNAVAILABLE, and marks the entry with a hard link to the error message. UnixFS has no
   * hard links, and an extractor that does not know the marker fails at it. A file that has begun is first filled with
   * zeros. The marker of a directory that has begun means that some of its entries are left out.
   */
  readonly skipsUnreadable?: boolean | undefined
}

type Entry = { readonly path: Buffer } & (
  | { readonly node: UnixFsNode }
  | { readonly node?: undefined; readonly why: string }
)

interface Directory {
  readonly cid: CID
  readonly parent: Directory | undefined
  /** The directory's path is a prefix of every path below it, so only its length is kept. */
  readonly pathLength: number
  /** The entries so far. */
  readonly names: Set<string>
  /** Set if only some of the entries are wanted. */
  readonly selection: PathSelection | undefined
}

/** Only the root is in no directory. */
type Link = Omit<DirectoryLink, 'size'> & { readonly directory?: Directory }

/**
 * Streams a UnixFS DAG as a tar archive. Entries without a modification time get `now`, and only they have a ctime,
 * which tells them from stored times. A name with a slash is an error.
 */
export async function* tarOf(
  get: GetBlock,
  root: UnixFsNode,
  now: Date,
  options: TarOptions = {},
): AsyncGenerator<Uint8Array> {
  for await (const entry of withChunksAhead(get, entriesOf(get, root, options)))
    if (entry.node === undefined) yield markerOf(entry.path, entry.why)
    else yield* entryOf(get, entry.node, entry.path, now, options)
  yield new Uint8Array(2 * RECORD)
}

/** A small file may keep its bytes in a leaf below its root, which would otherwise take a round trip for each file. */
async function* withChunksAhead({ prefetch }: GetBlock, entries: AsyncIterable<Entry>): AsyncGenerator<Entry> {
  if (prefetch === undefined) return yield* entries
  const chunksOf = ({ node }: Entry): CID[] => {
    const first = node?.type === 'file' ? node.links[0]?.Hash : undefined
    return first && first.multihash.code !== identity.code ? [first] : []
  }
  const waiting: Entry[] = []
  const isFull = () =>
    waiting.length >= AHEAD_ENTRIES ||
    waiting.reduce((sum, { node, path }) => sum + (node?.bytes.length ?? 0) + path.length, 0) > AHEAD_BYTES
  for await (const entry of entries) {
    waiting.push(entry)
    prefetch(chunksOf(entry))
    while (waiting[0] && (chunksOf(waiting[0]).length === 0 || isFull())) yield* waiting.splice(0, 1)
  }
  yield* waiting
}

async function* entriesOf(
  get: GetBlock,
  root: UnixFsNode,
  { allowsParentNames = false, paths, skipsUnreadable }: TarOptions,
): AsyncGenerator<Entry> {
  const selected = paths && new PathSelection(paths)
  /** The path of the latest directory. */
  let path: Buffer = Buffer.from(root.cid.toString())
  const topLength = path.length + SLASH.length
  const walk = new DepthFirstWalk<Link>(get, { cid: root.cid, bytes: root.bytes, name: path, shardOf: undefined })
  const enter = (node: UnixFsNode, directory: Directory): void => {
    const { selection, pathLength } = directory
    const isWanted = ({ name }: DirectoryLink) =>
      selection?.leadsTo(Buffer.concat([path.subarray(0, pathLength), SLASH, name]).toString('latin1', topLength)) ??
      true
    const links = directoryLinks(node)
      .filter((link) => link.shardOf || isWanted(link))
      .map((link) => ({ ...link, directory }))
    walk.descend([...links.filter(({ shardOf }) => !shardOf), ...links.filter(({ shardOf }) => shardOf)])
  }
  let isWhole = true
  const unreadable = ({ name, shardOf, directory }: Link, err: unknown) => {
    const why = whyUnreadable(err, skipsUnreadable)
    isWhole = false
    const isEntry = directory !== undefined && shardOf === undefined
    return { why, path: isEntry ? addEntry(directory, path, name, false) : path.subarray(0, directory?.pathLength) }
  }
  for await (const found of walk.blocks(unreadable)) {
    if ('why' in found) {
      yield found
      continue
    }
    const { name, shardOf, directory, ...block } = found
    if (directory !== undefined && shardOf !== undefined) {
      enter(shardNodeOf(block, shardOf), directory)
      continue
    }
    const node = nodeOf(block)
    const entryPath = directory ? addEntry(directory, path, name, allowsParentNames && node.type === 'file') : path
    const isSelected = selected?.see(entryPath.toString('latin1', topLength))
    yield { node, path: entryPath }
    if (node.type !== 'directory') continue
    path = entryPath
    const inherited = directory ? directory.selection : selected
    const selection = isSelected ? undefined : inherited
    enter(node, { cid: node.cid, parent: directory, pathLength: path.length, names: new Set(), selection })
  }
  // A path that has not been seen may be below an unreadable block.
  if (isWhole) selected?.checkAllSeen()
}

async function* entryOf(
  get: GetBlock,
  node: UnixFsNode,
  path: Buffer,
  now: Date,
  options: TarOptions,
): AsyncGenerator<Uint8Array> {
  const { mode, mtime } = node.unixFs ?? {}
  const fields = (usual: number) => ({
    // UnixFS stores no owners, so setuid and setgid would grant the rights of the user who extracts the archive.
    mode: (mode ?? usual) & 0o1777,
    ...(mtime ? { mtime: new Date(Number(mtime.secs) * 1000) } : { mtime: now, ctime: now }),
  })
  if (node.type === 'other') throw new Error(`${node.cid} is not UnixFS: download it as a CAR`)
  if (node.type === 'symlink') {
    if (node.data.includes(0)) throw new Error(`the target of the symlink ${node.cid} contains a NUL byte`)
    yield headerOf({ ...fields(0o777), type: 'SymbolicLink' }, path, Buffer.from(node.data))
  } else if (node.type === 'file') {
    yield headerOf({ ...fields(0o644), type: 'File', size: node.size }, path)
    yield* contentOf(get, node, path, options)
  } else {
    yield headerOf({ ...fields(0o755), type: 'Directory' }, path)
  }
}

async function* contentOf(
  get: GetBlock,
  file: UnixFsNode,
  path: Buffer,
  options: TarOptions,
): AsyncGenerator<Uint8Array> {
  let left = file.size
  try {
    for await (const { data } of fileBlocks(get, file)) {
      left -= data.length
      yield data
    }
    yield paddingOf(file.size)
  } catch (err) {
    const why = whyUnreadable(err, options.skipsUnreadable)
    // The header has promised the size.
    for (; left > 0; left -= ZEROS_BYTES) yield new Uint8Array(Math.min(left, ZEROS_BYTES))
    yield paddingOf(file.size)
    yield markerOf(path, why)
  }
}

const markerOf = (path: Buffer, why: string): Uint8Array => headerOf({ type: 'Link' }, path, Buffer.from(why))

/** Adds a name to its directory, and returns the path of the entry. `path` starts with that of the directory. */
function addEntry(directory: Directory, path: Buffer, name: Buffer, allowsParent: boolean): Buffer {
  let [target, rest] = [directory, name]
  while (allowsParent && target.parent !== undefined && rest.subarray(0, UP.length).equals(UP))
    [target, rest] = [target.parent, rest.subarray(UP.length)]
  checkName(target, rest)
  return Buffer.concat([path.subarray(0, target.pathLength), SLASH, rest])
}

/** Rejects a name that would make an extractor leave the directory, or replace an earlier entry. */
function checkName({ cid, names: earlier }: Directory, name: Buffer): void {
  const key = name.toString('latin1')
  const isUnsafe = ['', '.', '..'].includes(key) || key.includes('/') || key.includes('\0')
  if (isUnsafe || earlier.has(key)) {
    const fault = isUnsafe ? 'an entry with the unsafe name' : 'two entries named'
    throw new Error(`${cid} has ${fault} ${JSON.stringify(name.toString())}: download it as a CAR`)
  }
  earlier.add(key)
}

const paddingOf = (size: number): Uint8Array => new Uint8Array((RECORD - (size % RECORD)) % RECORD)

function recordOf(fields: HeaderData): Uint8Array {
  const record = Buffer.alloc(RECORD)
  new Header({ uid: 0, gid: 0, size: 0, mode: 0, ...fields }).encode(record)
  return record
}

/** A name that is long or not ASCII goes into a GNU long-name entry, which holds any bytes. PAX requires UTF-8. */
function headerOf(fields: HeaderData, path: Buffer, target: Buffer = Buffer.alloc(0)): Uint8Array {
  const parts: Uint8Array[] = []
  const shortened = (name: Buffer, type: 'NextFileHasLongPath' | 'NextFileHasLongLinkpath'): string => {
    const text = name.toString('latin1')
    const short = text.slice(0, 99).replace(/[^ -~]/g, '_')
    if (short === text) return text
    const size = name.length + 1
    parts.push(recordOf({ type, path: '././@LongLink', size }), name, new Uint8Array(1), paddingOf(size))
    // A trailing slash would turn a file into a directory.
    return short.replace(/\/$/, '_')
  }
  const linkpath = shortened(target, 'NextFileHasLongLinkpath')
  const record = recordOf({ ...fields, linkpath, path: shortened(path, 'NextFileHasLongPath') })
  return Buffer.concat([...parts, record])
}
