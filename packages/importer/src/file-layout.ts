import type { AddOptions } from '@cluster/interface'
import type { Node, NodeMaker } from './nodes.ts'

/** The default maximum of links per node: as many as fit into 8 KiB at 47 bytes each. */
const LINKS_MAX = 174
/** In a trickle DAG, a node links to this many subtrees of one depth before it moves on to the next depth. */
const DEPTH_REPEAT = 4

export type Layout = (
  chunks: AsyncIterable<Uint8Array>,
  make: NodeMaker,
  options: Pick<AddOptions, 'rawLeaves' | 'maxFileLinks'>,
  /** Goes into the root only. */
  metadata?: Uint8Array,
) => Promise<Node>

/** Iterates over chunks. It looks ahead only when asked, because that invalidates the chunk that was taken last. */
class Chunks implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Uint8Array>
  #next: IteratorResult<Uint8Array> | undefined

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  async hasMore(): Promise<boolean> {
    this.#next ??= await this.#chunks.next()
    return !this.#next.done
  }

  /** Returns an empty chunk at the end. */
  async take(): Promise<Uint8Array> {
    const next = this.#next ?? (await this.#chunks.next())
    this.#next = next.done ? next : undefined
    return next.done ? new Uint8Array() : next.value
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.()
  }
}

const leafOf = (make: NodeMaker, rawLeaves: boolean, type: 'file' | 'raw', chunk: Uint8Array): Promise<Node> =>
  rawLeaves ? make.raw(chunk) : make.leaf(type, chunk)

const parentOf = (make: NodeMaker, children: readonly Node[], metadata?: Uint8Array): Promise<Node> =>
  make.unixFs(
    { type: 'file', blockSizes: children.map(({ fileSize }) => fileSize) },
    children.map((node) => ({ name: '', node })),
    metadata,
  )

export interface Leaves {
  hasMore(): Promise<boolean>
  take(): Promise<Node>
}

/** Builds the levels of a balanced DAG above `first` and the leaves that follow it. */
export async function balancedAbove(
  first: Node,
  leaves: Leaves,
  make: NodeMaker,
  { maxFileLinks = LINKS_MAX, metadata }: { maxFileLinks?: number; metadata?: Uint8Array | undefined } = {},
): Promise<Node> {
  const fill = async (depth: number, children: Node[], ifLast?: Uint8Array): Promise<Node> => {
    while (children.length < maxFileLinks && (await leaves.hasMore()))
      children.push(depth === 1 ? await leaves.take() : await fill(depth - 1, []))
    return parentOf(make, children, ifLast && !(await leaves.hasMore()) ? ifLast : undefined)
  }
  let root = first
  for (let depth = 1; await leaves.hasMore(); depth++) root = await fill(depth, [root], metadata)
  return root
}

/** The balanced DAG layout, which puts all leaves at the same depth. A file of one chunk is a single leaf. */
export const balanced: Layout = async (source, make, { rawLeaves, maxFileLinks = LINKS_MAX }, metadata) => {
  await using chunks = new Chunks(source)
  const leaves: Leaves = {
    hasMore: () => chunks.hasMore(),
    take: async () => leafOf(make, rawLeaves, 'file', await chunks.take()),
  }
  let first = await chunks.take()
  if (metadata && (!rawLeaves || first.length === 0)) {
    // Only looking ahead tells whether this leaf is the root, and that invalidates the chunk.
    first = Buffer.from(first)
    if (!(await chunks.hasMore())) return make.unixFs({ type: 'file', data: first }, [], metadata)
  }
  const leaf = await leafOf(make, rawLeaves, 'file', first)
  // A raw leaf gets a parent for its metadata, so that a new time does not store the bytes again.
  if (metadata && !(await chunks.hasMore())) return parentOf(make, [leaf], metadata)
  // The `await` is needed because `chunks` is disposed when this function returns.
  return await balancedAbove(leaf, leaves, make, { maxFileLinks, metadata })
}

/**
 * The trickle DAG layout, optimized for sequential reads: each node links to leaves first, then to ever deeper
 * subtrees.
 */
export const trickle: Layout = async (source, make, { rawLeaves, maxFileLinks = LINKS_MAX }, metadata) => {
  await using chunks = new Chunks(source)
  const fill = async (depthMax: number, own?: Uint8Array): Promise<Node> => {
    const children: Node[] = []
    while (children.length < maxFileLinks && (await chunks.hasMore()))
      children.push(await leafOf(make, rawLeaves, 'raw', await chunks.take()))
    for (let depth = 1; depth < depthMax && (await chunks.hasMore()); depth++)
      for (let i = 0; i < DEPTH_REPEAT && (await chunks.hasMore()); i++) children.push(await fill(depth))
    return parentOf(make, children, own)
  }
  // The `await` is needed because `chunks` is disposed when this function returns.
  return await fill(Number.POSITIVE_INFINITY, metadata)
}
