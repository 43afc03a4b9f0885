// Walks two trees side by side. A plain listing is a comparison with nothing.
import { type ContentEntry, type FolderOptions, finderOf } from '@cluster/interface'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { GetBlock } from './blocks.ts'
import { changeOf, entryOf, type Found } from './entry.ts'
import type { ResolvedPath } from './paths.ts'
import { type Item, inRounds, READS_PER_ROUND } from './rounds.ts'
import { directoryLinks, nodeOf, prefixLengthOf, shardNodeOf, type UnixFsNode, withNode } from './unixfs.ts'
import { addName, malformed, whyUnreadable, withNodeOr } from './unreadable.ts'

/** The approximate memory of a link or an entry, besides its strings. */
const ITEM_BYTES = 512

/** The result of `resolvePath`, and the source of the blocks below it. */
export interface Tree extends Pick<ResolvedPath, 'cid' | 'name' | 'blocks'> {
  readonly get: GetBlock
}

type Options = Omit<FolderOptions, 'base'> & { readonly base?: Tree | undefined }
type Items = readonly Item<ContentEntry>[]

/** In its strings, and in paths, each character is a byte. A CID object would keep the parent block in memory. */
interface Link {
  readonly tree: Tree
  readonly cid: string
  readonly name: string
  readonly size: number | undefined
  /** A raw block is a file, and its link has its size, unless the link omits that optional field. */
  readonly needsBlock: boolean
  /** Only in a HAMT. */
  readonly bucket?: string | undefined
  readonly shardOf?: CID | undefined
  /** Why the name cannot be part of a path. */
  readonly fault?: string
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
const cidOf = ({ cid }: Link): CID => CID.decode(new Uint8Array(Buffer.from(cid, 'latin1')))
const isShard = ({ shardOf }: Link): boolean => shardOf !== undefined

const linkOf = (tree: Tree, cid: CID, name: Buffer, size: number | undefined): Link => ({
  tree,
  cid: textOf(cid.bytes),
  name: name.toString('latin1'),
  size,
  needsBlock: cid.code !== raw.code || !size,
})

function rootOf(tree: Tree): Link {
  const parent = tree.blocks.at(-1)
  const size = parent && nodeOf(parent).links.find(({ Hash }) => tree.cid.equals(Hash))?.Tsize
  return linkOf(tree, tree.cid, Buffer.from(tree.name), size)
}

interface Opened extends Found {
  readonly link: Link
  /** Set if the block cannot be read or decoded. */
  readonly error?: string | undefined
}

/** A comparison cannot tell what a part that is left out would have changed. */
const skips = ({ skipsUnreadable, base }: Options): boolean => skipsUnreadable === true && base === undefined

const unopened = (link: Link, error = link.fault): Opened => ({
  link,
  cid: cidOf(link),
  size: link.size,
  node: undefined,
  error,
})

async function open(link: Link, skipsUnreadable: boolean): Promise<Opened> {
  if (!link.needsBlock) return unopened(link)
  const [cid, { get }] = [cidOf(link), link.tree]
  const use = (node: UnixFsNode): Opened => ({
    link,
    cid,
    size: link.size,
    node: link.shardOf ? shardNodeOf(node, link.shardOf) : node,
  })
  const instead = (why: string) => unopened(link, why)
  try {
    const block = { cid, bytes: await get(cid) }
    return await (skipsUnreadable ? withNodeOr(get, block, use, instead) : withNode(get, block, use))
  } catch (err) {
    return instead(whyUnreadable(err, skipsUnreadable))
  }
}

const isDirectory = (opened: Opened): opened is Opened & { node: UnixFsNode } => opened.node?.type === 'directory'

function linksIn(opened: Opened, checksNames: boolean): Link[] {
  if (!isDirectory(opened)) return []
  const { node, link } = opened
  const prefixLength = node.unixFs && prefixLengthOf(node.unixFs)
  const names = new Set<string>()
  return directoryLinks(node).map(({ cid, name, size, shardOf }, i) => {
    const fault = checksNames && !shardOf ? addName(names, name, cid) : undefined
    return {
      ...linkOf(link.tree, cid, name, size),
      bucket: node.links[i]?.Name?.slice(0, prefixLength),
      shardOf,
      ...(shardOf && { needsBlock: true }),
      ...(fault !== undefined && { needsBlock: false, fault: `it ${fault}` }),
    }
  })
}

/** A step that holds `links`, and opens the first `count` of them for `next`. */
function stepOf(
  options: Options,
  path: string,
  links: readonly Link[],
  count: number,
  next: (opened: readonly Opened[]) => Promise<Items> | Items,
): Item<ContentEntry> {
  const wanted = links.slice(0, count)
  return {
    bytes: links.reduce((sum, { cid, name }) => sum + ITEM_BYTES + cid.length + name.length, path.length),
    reads: wanted.filter(({ needsBlock }) => needsBlock).length,
    async read() {
      const opened = await Promise.all(wanted.map((link) => open(link, skips(options))))
      return async () => next(opened)
    },
  }
}

/** Whether these are one link of each tree. */
const isPair = (links: readonly Link[]): boolean => links.length === 2 && links[0]?.tree !== links[1]?.tree
const isShared = (links: readonly Link[]): boolean =>
  isPair(links) && links[0]?.cid === links[1]?.cid && links[0]?.name === links[1]?.name

/** Returns the steps for some links of a directory. For each name among or below them, they cover both trees. */
function match(options: Options, prefix: string, links: readonly Link[]): Items {
  if (isShared(links)) return []
  if (links.length > 1 && links.every(({ tree }) => tree === links[0]?.tree))
    return links.flatMap((link) => match(options, prefix, [link]))
  const shards = links.filter(isShard)
  if (shards.length > 0) {
    const sorted = [...shards, ...links.filter((link) => !isShard(link))]
    const count = Math.min(shards.length, READS_PER_ROUND)
    const next = async (opened: readonly Opened[]) => [
      ...(await leftOut(prefix, opened)),
      ...descend(options, prefix, opened, sorted.slice(count)),
    ]
    return [stepOf(options, prefix, sorted, count, next)]
  }
  return [...Map.groupBy(links, ({ name }) => name)]
    .filter(([, same]) => !isShared(same))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, same]) =>
      // A malformed directory can repeat a name.
      (isPair(same) ? [same] : same.map((link) => [link])).map((group) =>
        stepOf(options, prefix, group, group.length, (opened) =>
          group[0]?.fault ? leftOut(prefix, opened) : visit(options, prefix + name, opened),
        ),
      ),
    )
}

/** The directory stands for the unknown names in an unreadable shard, and for a name that cannot be part of a path. */
function leftOut(prefix: string, blocks: readonly Opened[]): Promise<Items> {
  const name = Buffer.from(prefix.slice(0, -1) || '.', 'latin1')
  const itemOf = async (block: Opened) => ({
    result: { ...(await entryOf(name, block)), isFolder: true, error: block.error },
    bytes: ITEM_BYTES + name.length,
  })
  return Promise.all(blocks.filter(({ error }) => error !== undefined).map(itemOf))
}

/** Continues with the links in blocks of a directory, and with `rest`. */
function descend(options: Options, prefix: string, blocks: readonly Opened[], rest: readonly Link[] = []): Items {
  const hasText = prefix === '' && options.search ? finderOf(options.search) : undefined
  // Only the blocks of the wanted entries are read.
  const isWanted = (link: Link) => !hasText || isShard(link) || hasText(Buffer.from(link.name, 'latin1').toString())
  const links = [...blocks.flatMap((block) => linksIn(block, skips(options))).filter(isWanted), ...rest]
  const [a, b] = blocks.map(({ node }) => node?.unixFs)
  // HAMTs of the same fanout have a name in the same bucket. Any other pair is matched once all its shards are read.
  const isAligned =
    rest.length === 0 && isPair(blocks.map(({ link }) => link)) && a?.type === b?.type && a?.fanout === b?.fanout
  const groups = isAligned ? [...Map.groupBy(links, ({ bucket }) => bucket).values()] : [links]
  return groups.flatMap((group) => match(options, prefix, group))
}

async function describe(options: Options, name: Buffer, opened: Opened): Promise<ContentEntry> {
  const { link, node, error } = opened
  try {
    return { ...(await entryOf(name, opened)), ...(error !== undefined && { error }) }
  } catch (err) {
    // Only now is a block decoded that is not UnixFS.
    if (node === undefined || !skips(options)) throw err
    return describe(options, name, unopened(link, malformed(node.cid, err)))
  }
}

/** Returns the entry at a path, which is undefined for the root, and the steps below it. */
async function visit(options: Options, path: string | undefined, opened: readonly Opened[]): Promise<Items> {
  const { base, includesSelf, isRecursive } = options
  const before = opened.find(({ link }) => link.tree === base)
  const after = opened.find((each) => each !== before)
  if (before && after && isDirectory(before) !== isDirectory(after))
    return [...(await visit(options, path, [before])), ...(await visit(options, path, [after]))]
  const shown = after ?? before
  if (shown === undefined) return []
  const isRoot = path === undefined
  const below = isRoot || isRecursive || base ? descend(options, isRoot ? '' : `${path}/`, opened) : []
  const change = base && changeOf(before, after)
  const isListed = base ? change !== undefined : !(isRoot && isDirectory(shown))
  if (!isListed && !(isRoot && includesSelf)) return below
  const name = path ?? (isDirectory(shown) ? '.' : shown.link.name)
  const entry = await describe(isRoot ? {} : options, Buffer.from(name, 'latin1'), shown)
  const result = { ...entry, ...(change && { change }) }
  return [{ result, bytes: ITEM_BYTES + name.length + shown.link.cid.length + (result.target?.length ?? 0) }, ...below]
}

/** Lists a directory in depth-first order, in chunks. A file lists itself. What `base` shares with it is not read. */
export function listingOf(tree: Tree, options: Options = {}): AsyncIterable<readonly ContentEntry[]> {
  // Links are told apart by their tree, which may also be the base.
  const roots = [...(options.base ? [options.base] : []), { ...tree }].map(rootOf)
  return inRounds(stepOf({}, '', roots, roots.length, (opened) => visit(options, undefined, opened)))
}
