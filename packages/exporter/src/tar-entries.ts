import { walkInOrder } from '@cluster/connector-kit'
import type { CID } from 'multiformats/cid'
import type { GetBlock } from './blocks.ts'
import { PathSelection } from './path-selection.ts'
import {
  type DirectoryLink,
  directoryLinks,
  type FilePart,
  partOf,
  partsOf,
  shardNodeOf,
  type UnixFsNode,
  withNode,
} from './unixfs.ts'
import { whyUnreadable } from './unreadable.ts'

const SLASH = Buffer.from('/')
const UP = Buffer.from('../')

export interface TarOptions {
  /** The name of the top entry. Default: the CID. */
  readonly name?: string | undefined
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

/** An entry is followed by the `content` of its further blocks. What is `unreadable` ends a file, or stands for an entry. */
export type TarItem =
  | { readonly type: 'entry'; readonly path: Buffer; readonly node: UnixFsNode }
  | { readonly type: 'content'; readonly data: Uint8Array }
  | { readonly type: 'unreadable'; readonly path: Buffer; readonly why: string }

interface Directory {
  readonly cid: CID
  readonly parent: Directory | undefined
  /** The directory's path is a prefix of every path below it, so only its length is kept. */
  readonly pathLength: number
  /** The entries so far. */
  readonly names: Set<string>
  /** Set if only some of the entries are wanted: what precedes their names in the selection. */
  readonly prefix: string | undefined
}

interface File {
  readonly size: number
  isLost: boolean
}

/** Only the root is in no directory. */
type EntryLink = Omit<DirectoryLink, 'size'> & { readonly directory?: Directory; readonly file?: undefined }
type Link = EntryLink | (FilePart & { readonly file: File })
type Found = { readonly link: Link } & ({ readonly node: UnixFsNode } | { readonly why: string })

/** Walks the directories and the content of their files as one DAG, so that reading ahead stops at neither. */
export async function* tarItemsOf(get: GetBlock, root: UnixFsNode, options: TarOptions): AsyncGenerator<TarItem> {
  const { allowsParentNames = false, paths, skipsUnreadable } = options
  const selection = paths && new PathSelection(paths)
  const top = Buffer.from(options.name ?? root.cid.toString())
  checkName({ cid: root.cid, names: new Set() }, top)
  const blocks = walkInOrder<Link, Found>(get, {
    root: { cid: root.cid, name: top, shardOf: undefined },
    bytes: root.bytes,
    open: (link, bytes) => withNode(get, { cid: link.cid, bytes }, (node) => open(link, node, selection)),
    isSkipped: ({ file }) => file?.isLost === true,
    onError: (link, err) => ({ link, why: whyUnreadable(err, skipsUnreadable) }),
  })
  /** The paths of the latest directory, and of the latest entry. */
  let [directoryPath, path]: [Buffer, Buffer] = [top, top]
  let isWhole = true
  for await (const found of blocks) {
    const { link } = found
    const node = 'node' in found ? found.node : undefined
    if (link.file === undefined && link.directory !== undefined)
      path = link.shardOf
        ? directoryPath.subarray(0, link.directory.pathLength)
        : addEntry(link.directory, directoryPath, link.name, allowsParentNames && node?.type === 'file')
    if ('why' in found) {
      if (link.file === undefined) isWhole = false
      else link.file.isLost = true
      yield { type: 'unreadable', path, why: found.why }
    } else if (link.file !== undefined) yield { type: 'content', data: found.node.data }
    else if (link.shardOf === undefined) {
      selection?.see(path.toString('latin1', top.length + SLASH.length))
      if (found.node.type === 'directory') directoryPath = path
      yield { type: 'entry', path, node: found.node }
    }
  }
  // A path that has not been seen may be below an unreadable block.
  if (isWhole) selection?.checkAllSeen()
}

function open(link: Link, found: UnixFsNode, selection: PathSelection | undefined) {
  const opened = (node: UnixFsNode, links: readonly Link[]) => ({ value: { link, node }, links })
  const withParts = (node: UnixFsNode, offset: number, file: File) =>
    opened(
      node,
      partsOf(node, offset, { start: 0, end: file.size }).map((part) => ({ ...part, file })),
    )
  if (link.file !== undefined) return withParts(partOf(link, found), link.offset, link.file)
  const { shardOf, directory } = link
  const node = shardOf === undefined ? found : shardNodeOf(found, shardOf)
  if (node.type === 'file') return withParts(node, 0, { size: node.size, isLost: false })
  if (node.type !== 'directory') return opened(node, [])
  return opened(node, linksIn(node, (shardOf && directory) ?? directoryAt(link, selection), selection))
}

function directoryAt({ cid, name, directory: parent }: EntryLink, selection: PathSelection | undefined): Directory {
  if (parent === undefined) return { cid, parent, pathLength: name.length, names: new Set(), prefix: selection && '' }
  const path = parent.prefix === undefined ? undefined : parent.prefix + name.toString('latin1')
  const prefix = path === undefined || selection?.has(path) ? undefined : `${path}/`
  return { cid, parent, pathLength: parent.pathLength + SLASH.length + name.length, names: new Set(), prefix }
}

/** The wanted entries in one block of a directory, and then its further blocks. */
function linksIn(node: UnixFsNode, directory: Directory, selection: PathSelection | undefined): Link[] {
  const { prefix } = directory
  const isWanted = ({ name }: EntryLink) => prefix === undefined || selection?.leadsTo(prefix + name.toString('latin1'))
  const links = directoryLinks(node).map((link) => ({ ...link, directory }))
  return [...links.filter((link) => !link.shardOf && isWanted(link)), ...links.filter(({ shardOf }) => shardOf)]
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
function checkName({ cid, names: earlier }: Pick<Directory, 'cid' | 'names'>, name: Buffer): void {
  const key = name.toString('latin1')
  const isUnsafe = ['', '.', '..'].includes(key) || key.includes('/') || key.includes('\0')
  if (isUnsafe || earlier.has(key)) {
    const fault = isUnsafe ? 'an entry with the unsafe name' : 'two entries named'
    throw new Error(`${cid} has ${fault} ${JSON.stringify(name.toString())}: download it as a CAR`)
  }
  earlier.add(key)
}
