import { type AddOptions, ClusterError, encodeFileName } from '@cluster/interface'
import { type Hashed, hamtDirectory } from './hamt.ts'
import { linkBytes, type NamedLink, type Node, type NodeMaker } from './nodes.ts'

/** A directory is encoded as a HAMT if its estimated size exceeds this many bytes. */
const FLAT_MAX = 256 * 1024
/** The size of the block of an empty directory. */
const EMPTY_BYTES = 4

type Estimation = AddOptions['hamtSizeEstimation']

/** The node of a file, as `SIZE CID`. All of them stay in memory, where a string takes far less room. */
type Packed = string

const pack = ({ cid, size }: Node): Packed => [size, cid.toBase64()].join(' ')

function unpack(packed: Packed): Node {
  const [size = '', cid = ''] = packed.split(' ')
  return { cid: Buffer.from(cid, 'base64'), size: BigInt(size), fileSize: 0n }
}

class Directory {
  readonly children = new Map<string, Directory | Packed>()
  shards: Hashed[] | undefined
  metadata: Uint8Array | undefined
  onBuilt: ((node: Node) => void) | undefined
}

/** Collects the directories of an upload, and encodes them as UnixFS nodes once all their entries are known. */
export class DirectoryTree {
  readonly #root = new Directory()

  get isEmpty(): boolean {
    return this.#root.children.size === 0
  }

  addDirectory(path: readonly string[], metadata?: Uint8Array, onBuilt?: Directory['onBuilt']): void {
    const directory = this.#reach(path)
    directory.metadata ??= metadata
    directory.onBuilt ??= onBuilt
  }

  /** Adds a stored shard to the directory at `path`, which makes that a HAMT. */
  addShard(path: readonly string[], buckets: Uint8Array, node: Node): void {
    const directory = this.#reach(path)
    directory.shards ??= []
    directory.shards.push({ name: '', hash: buckets, node })
  }

  add(path: readonly string[], node: Node): void {
    const name = path.at(-1)
    if (name === undefined) throw new ClusterError('BAD_REQUEST', { why: 'an entry of a directory has no name' })
    const { children } = this.#reach(path.slice(0, -1))
    if (children.has(name))
      throw new ClusterError('BAD_REQUEST', { why: `directory already has entry by that name: ${path.join('/')}` })
    children.set(name, pack(node))
  }

  /** Builds the nodes of all directories, children first. The last one is the root, with an empty path. */
  async *close(make: NodeMaker, estimation?: Estimation): AsyncIterable<{ path: string; node: Node }> {
    const open = [pendingDirectory('', '', this.#root)]
    for (let at = open.at(-1); at !== undefined; at = open.at(-1)) {
      const next = at.below.next()
      if (!next.done) {
        const { name, child } = next.value
        open.push(pendingDirectory(name, at.path === '' ? name : `${at.path}/${name}`, child))
        continue
      }
      open.pop()
      const node = await directoryNode(make, at, estimation)
      at.onBuilt?.(node)
      open.at(-1)?.links.push({ name: at.name, node })
      yield { path: at.path, node }
    }
  }

  #reach(path: readonly string[]): Directory {
    let at = this.#root
    for (const name of path) {
      const child = at.children.get(name)
      if (child instanceof Directory) {
        at = child
        continue
      }
      if (child !== undefined)
        throw new ClusterError('BAD_REQUEST', { why: `${path.join('/')} is both a file and a directory` })
      const made = new Directory()
      at.children.set(name, made)
      at = made
    }
    return at
  }
}

/** A directory whose subdirectories still have to be built. */
interface PendingDirectory {
  readonly name: string
  readonly path: string
  readonly links: NamedLink[]
  readonly shards: readonly Hashed[]
  readonly metadata: Uint8Array | undefined
  readonly onBuilt: Directory['onBuilt']
  readonly below: Iterator<{ name: string; child: Directory }>
}

function pendingDirectory(name: string, path: string, directory: Directory): PendingDirectory {
  const links: NamedLink[] = []
  const directories: { name: string; child: Directory }[] = []
  for (const [name, child] of directory.children) {
    if (child instanceof Directory) directories.push({ name, child })
    else links.push({ name, node: unpack(child) })
  }
  const { shards = [], metadata, onBuilt } = directory
  return { name, path, links, shards, metadata, onBuilt, below: sorted(directories).values() }
}

function needsHamt({ links, metadata }: PendingDirectory, estimation: Estimation): boolean {
  let size = estimation === 'block' ? EMPTY_BYTES + (metadata?.length ?? 0) : 0
  for (const link of links) {
    size +=
      estimation === 'block' ? linkBytes(link).length : encodeFileName(link.name).length + link.node.cid.byteLength
    if (size > FLAT_MAX) return true
  }
  return false
}

async function directoryNode(make: NodeMaker, directory: PendingDirectory, estimation: Estimation): Promise<Node> {
  const { links, shards, metadata } = directory
  // A HAMT has its own order, so skip the sort, which would take seconds for a huge directory.
  if (shards.length > 0 || needsHamt(directory, estimation)) return hamtDirectory(make, links, shards, metadata)
  return make.unixFs({ type: 'directory' }, sorted(links), metadata)
}

/** Sorts by the bytes of the names, as links are sorted in a block. */
const sorted = <T extends { name: string }>(entries: readonly T[]): readonly T[] =>
  entries
    .map((entry) => ({ entry, bytes: encodeFileName(entry.name) }))
    .sort((a, b) => Buffer.compare(a.bytes, b.bytes))
    .map(({ entry }) => entry)
