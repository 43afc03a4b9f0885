import type { AddOptions } from '@cluster/interface'
import { UnixFS } from 'ipfs-unixfs'
import type { Chunk } from './bytes-reader.ts'
import type { Node, NodeMaker } from './nodes.ts'

/** The default maximum of links per node: as many as fit into 8 KiB at 47 bytes each. */
const LINKS_MAX = 174
/** In a trickle DAG, a node links to this many subtrees of one depth before it moves on to the next depth. */
const DEPTH_REPEAT = 4

export type Layout = (
  chunks: AsyncIterable<Chunk>,
  make: NodeMaker,
  options: Pick<AddOptions, 'rawLeaves' | 'maxFileLinks'>,
) => Promise<Node>

/** Iterates over chunks with one chunk of lookahead. */
class Chunks implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Chunk>
  #next: Chunk | undefined

  private constructor(chunks: AsyncIterator<Chunk>) {
    this.#chunks = chunks
  }

  static async of(chunks: AsyncIterable<Chunk>): Promise<Chunks> {
    const made = new Chunks(chunks[Symbol.asyncIterator]())
    await made.#advance()
    return made
  }

  get done(): boolean {
    return this.#next === undefined
  }

  async take(): Promise<Chunk> {
    const taken = this.#next ?? []
    await this.#advance()
    return taken
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.()
  }

  async #advance(): Promise<void> {
    const next = await this.#chunks.next()
    this.#next = next.done ? undefined : next.value
  }
}

const leafOf = (make: NodeMaker, rawLeaves: boolean, type: 'file' | 'raw', chunk: Chunk): Promise<Node> =>
  rawLeaves ? make.raw(chunk) : make.leaf(type, chunk)

const parentOf = (make: NodeMaker, children: readonly Node[]): Promise<Node> =>
  make.unixFs(
    new UnixFS({ type: 'file', blockSizes: children.map(({ fileSize }) => fileSize) }),
    children.map((node) => ({ name: '', node })),
  )

/** The balanced DAG layout, which puts all leaves at the same depth. A file of one chunk is a single leaf. */
export const balanced: Layout = async (source, make, { rawLeaves, maxFileLinks = LINKS_MAX }) => {
  await using chunks = await Chunks.of(source)
  const leaf = async () => leafOf(make, rawLeaves, 'file', await chunks.take())
  const fill = async (depth: number, children: Node[]): Promise<Node> => {
    while (children.length < maxFileLinks && !chunks.done)
      children.push(depth === 1 ? await leaf() : await fill(depth - 1, []))
    return parentOf(make, children)
  }
  let root = await leaf()
  for (let depth = 1; !chunks.done; depth++) root = await fill(depth, [root])
  return root
}

/**
 * The trickle DAG layout, optimized for sequential reads: each node links to leaves first, then to ever deeper
 * subtrees.
 */
export const trickle: Layout = async (source, make, { rawLeaves, maxFileLinks = LINKS_MAX }) => {
  await using chunks = await Chunks.of(source)
  const fill = async (depthMax: number): Promise<Node> => {
    const children: Node[] = []
    while (children.length < maxFileLinks && !chunks.done)
      children.push(await leafOf(make, rawLeaves, 'raw', await chunks.take()))
    for (let depth = 1; depth < depthMax && !chunks.done; depth++)
      for (let i = 0; i < DEPTH_REPEAT && !chunks.done; i++) children.push(await fill(depth))
    return parentOf(make, children)
  }
  // The `await` is needed because `chunks` is disposed when this function returns.
  return await fill(Number.POSITIVE_INFINITY)
}
