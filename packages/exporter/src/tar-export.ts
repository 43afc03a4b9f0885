import type { CID } from 'multiformats/cid'
import { Header, type HeaderData } from 'tar'
import { DepthFirstWalk, type GetBlock } from './depth-first.ts'
import { type DirectoryLink, directoryLinks, fileBlocks, nodeOf, shardNodeOf, type UnixFsNode } from './unixfs.ts'

const RECORD = 512
const SLASH = Buffer.from('/')
const UP = Buffer.from('../')

interface Directory {
  readonly cid: CID
  readonly parent: Directory | undefined
  /** The directory's path is a prefix of every path below it, so only its length is kept. */
  readonly pathLength: number
  /** The entries so far. */
  readonly names: Set<string>
}

/** Only the root is in no directory. */
type Link = Omit<DirectoryLink, 'size'> & { readonly directory?: Directory }

/**
 * Streams a UnixFS DAG as a tar archive. Entries without a modification time get `now`, and only they have a ctime,
 * which tells them from stored times. A name with a slash is an error.
 * With `allowsParentNames`, a file named `../a` goes into the parent directory instead, if that is part of the archive.
 */
export async function* tarOf(
  get: GetBlock,
  root: UnixFsNode,
  now: Date,
  { allowsParentNames = false } = {},
): AsyncGenerator<Uint8Array> {
  /** The path of the latest directory. */
  let path: Buffer = Buffer.from(root.cid.toString())
  const walk = new DepthFirstWalk<Link>(get, { cid: root.cid, bytes: root.bytes, name: path, shardOf: undefined })
  const enter = (node: UnixFsNode, directory: Directory): void => {
    const links = directoryLinks(node).map((link) => ({ ...link, directory }))
    walk.descend([...links.filter(({ shardOf }) => !shardOf), ...links.filter(({ shardOf }) => shardOf)])
  }
  for await (const { name, shardOf, directory, ...block } of walk) {
    if (directory !== undefined && shardOf !== undefined) {
      enter(shardNodeOf(block, shardOf), directory)
      continue
    }
    const node = nodeOf(block)
    const entryPath = directory ? addEntry(directory, path, name, allowsParentNames && node.type === 'file') : path
    yield* entryOf(get, node, entryPath, now)
    if (node.type !== 'directory') continue
    path = entryPath
    enter(node, { cid: node.cid, parent: directory, pathLength: path.length, names: new Set() })
  }
  yield new Uint8Array(2 * RECORD)
}

async function* entryOf(get: GetBlock, node: UnixFsNode, path: Buffer, now: Date): AsyncGenerator<Uint8Array> {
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
    for await (const { data } of fileBlocks(get, node)) yield data
    yield paddingOf(node.size)
  } else {
    yield headerOf({ ...fields(0o755), type: 'Directory' }, path)
  }
}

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
