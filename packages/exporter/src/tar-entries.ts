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
import { addName, whyUnreadable, withNodeOr } from './unreadable.ts'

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
   * Goes on if an entry cannot be decoded or archived, or if `get` throws CONTENT_UNAVAILABLE, and marks the entry with a
   * hard link to the error message. UnixFS has no hard links, and an extractor that does not know the marker fails at it.
   * A file that has begun is first filled with zeros. The marker of a directory that has begun means that some of its
   * entries are left out.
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

interface Walk extends Pick<TarOptions, 'skipsUnreadable'> {
  readonly selection: PathSelection | undefined
}

interface Owned {
  /** The link to the file or directory whose block has this link. */
  readonly owner?: Owned
  /** Set once nothing more below this link is wanted. */
  isDropped?: boolean
}

/** Only the root is in no directory. */
type EntryLink = Owned & Omit<DirectoryLink, 'size'> & { readonly directory?: Directory; readonly fileSize?: undefined }
type PartLink = Owned & FilePart & { readonly owner: Owned; readonly fileSize: number }
type Link = EntryLink | PartLink
type Found = { readonly link: Link } & ({ readonly node: UnixFsNode } | { readonly why: string })

/** Walks the directories and the content of their files as one DAG, so that reading ahead stops at neither. */
function blocksOf(get: GetBlock, root: EntryLink, rootBytes: Uint8Array, { selection, skipsUnreadable }: Walk) {
  return walkInOrder<Link, Found>(get, {
    root,
    bytes: rootBytes,
    open(link, bytes) {
      const block = { cid: link.cid, bytes }
      const use = (node: UnixFsNode) => open(link, node, selection)
      // Without the root, there is nothing to go on with.
      if (!skipsUnreadable || link.owner === undefined) return withNode(get, block, use)
      return withNodeOr(get, block, use, (why) => ({ value: { link, why }, links: [] }))
    },
    isSkipped(link) {
      // Each link is asked before those below it, which hands the flag down.
      if (link.owner?.isDropped) link.isDropped = true
      return link.isDropped === true
    },
    onError: (link, err) => ({ link, why: whyUnreadable(err, skipsUnreadable) }),
  })
}

export async function* tarItemsOf(get: GetBlock, root: UnixFsNode, options: TarOptions): AsyncGenerator<TarItem> {
  const { allowsParentNames = false, paths, skipsUnreadable } = options
  const selection = paths && new PathSelection(paths)
  const top = Buffer.from(options.name ?? root.cid.toString())
  const topFault = addName(new Set(), top, root.cid)
  if (topFault !== undefined) throw new Error(`the archive ${topFault}`)
  const rootLink = { cid: root.cid, name: top, shardOf: undefined }
  /** The paths of the latest directory, and of the latest entry. */
  let [directoryPath, path]: [Buffer, Buffer] = [top, top]
  let isWhole = true
  /** Sets `path`. An entry whose name cannot be used is left out, and its directory stands for it. */
  const enter = (found: Found, link: EntryLink, directory: Directory): Found => {
    const isFile = 'node' in found && found.node.type === 'file'
    const added = link.shardOf ? undefined : addEntry(directory, directoryPath, link, allowsParentNames && isFile)
    path = added instanceof Buffer ? added : directoryPath.subarray(0, directory.pathLength)
    if (typeof added !== 'string') return found
    if (!skipsUnreadable) throw new Error(`${directory.cid} ${added}`)
    link.isDropped = true
    return { link, why: `it ${added}` }
  }
  for await (const block of blocksOf(get, rootLink, root.bytes, { selection, skipsUnreadable })) {
    const { link } = block
    const found = link.fileSize === undefined && link.directory ? enter(block, link, link.directory) : block
    if ('why' in found) {
      if (link.fileSize === undefined) isWhole = false
      else link.owner.isDropped = true
      yield { type: 'unreadable', path, why: found.why }
    } else if (link.fileSize !== undefined) yield { type: 'content', data: found.node.data }
    else if (link.shardOf === undefined) {
      selection?.see(path.toString('latin1', top.length + SLASH.length))
      if (found.node.type === 'directory') directoryPath = path
      yield { type: 'entry', path, node: found.node }
    }
  }
  // A path that has not been seen may be below an unreadable block.
  if (isWhole) selection?.checkAllSeen()
}

/** Throws for a block that is malformed, or that an archive cannot hold. */
function open(
  link: Link,
  found: UnixFsNode,
  selection: PathSelection | undefined,
): { value: Found; links: readonly Link[] } {
  const opened = (node: UnixFsNode, links: readonly Link[]) => ({ value: { link, node }, links })
  const withParts = (node: UnixFsNode, offset: number, owner: Owned, fileSize: number) =>
    opened(
      node,
      partsOf(node, offset, { start: 0, end: fileSize }).map((part) => ({ ...part, owner, fileSize })),
    )
  if (link.fileSize !== undefined) return withParts(partOf(link, found), link.offset, link.owner, link.fileSize)
  const { cid, shardOf, directory } = link
  const node = shardOf === undefined ? found : shardNodeOf(found, shardOf)
  if (node.type === 'other') throw new Error(`${cid} is not UnixFS: download it as a CAR`)
  if (!Number.isSafeInteger(node.size)) throw new Error(`${cid} declares the impossible size of ${node.size} bytes`)
  if (node.type === 'file') return withParts(node, 0, link, node.size)
  if (node.type === 'directory')
    return opened(node, linksIn(node, link, (shardOf && directory) ?? directoryAt(link, selection), selection))
  if (node.data.includes(0)) throw new Error(`the target of the symlink ${cid} contains a NUL byte`)
  return opened(node, [])
}

function directoryAt({ cid, name, directory: parent }: EntryLink, selection: PathSelection | undefined): Directory {
  if (parent === undefined) return { cid, parent, pathLength: name.length, names: new Set(), prefix: selection && '' }
  const path = parent.prefix === undefined ? undefined : parent.prefix + name.toString('latin1')
  const prefix = path === undefined || selection?.has(path) ? undefined : `${path}/`
  return { cid, parent, pathLength: parent.pathLength + SLASH.length + name.length, names: new Set(), prefix }
}

/** The wanted entries in one block of a directory, and then its further blocks. */
function linksIn(node: UnixFsNode, owner: Owned, directory: Directory, selection: PathSelection | undefined): Link[] {
  const { prefix } = directory
  const isWanted = ({ name }: EntryLink) => prefix === undefined || selection?.leadsTo(prefix + name.toString('latin1'))
  const links = directoryLinks(node).map((link) => ({ ...link, owner, directory }))
  return [...links.filter((link) => !link.shardOf && isWanted(link)), ...links.filter(({ shardOf }) => shardOf)]
}

/**
 * Adds a name to its directory, and returns the path of the entry, or what is wrong with the name. `path` starts with that
 * of the directory.
 */
function addEntry(
  directory: Directory,
  path: Buffer,
  { cid, name }: EntryLink,
  allowsParent: boolean,
): Buffer | string {
  let [target, rest] = [directory, name]
  while (allowsParent && target.parent !== undefined && rest.subarray(0, UP.length).equals(UP))
    [target, rest] = [target.parent, rest.subarray(UP.length)]
  return addName(target.names, rest, cid) ?? Buffer.concat([path.subarray(0, target.pathLength), SLASH, rest])
}
