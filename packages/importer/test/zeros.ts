import { addOptionsOf } from '@cluster/interface'
import { CID } from 'multiformats/cid'
import { parseChunker } from '../src/chunkers.ts'
import { balanced, trickle } from '../src/file-layout.ts'
import { hasherNamed } from '../src/hashers.ts'
import type { ImportOptions } from '../src/index.ts'
import { type Node, NodeMaker, type PutBlock } from '../src/nodes.ts'
import { pieces } from './uploads.ts'

/** Replaces the zeros of every chunk with the same bytes. */
type Paint = (chunk: Uint8Array) => void

/** Builds each leaf only once, so that a file of zeros costs no more than its inner nodes. */
class ZerosMaker extends NodeMaker {
  readonly #leaves = new Map<number, Promise<Node>>()

  override raw(chunk: Uint8Array): Promise<Node> {
    return this.#once(chunk, () => super.raw(chunk))
  }

  override leaf(type: 'raw' | 'file', chunk: Uint8Array): Promise<Node> {
    return this.#once(chunk, () => super.leaf(type, chunk))
  }

  #once({ length }: Uint8Array, build: () => Promise<Node>): Promise<Node> {
    const leaf = this.#leaves.get(length) ?? build()
    this.#leaves.set(length, leaf)
    return leaf
  }
}

/** Every chunker cuts zeros into chunks of one size. */
async function* chunksOfZeros(size: number, chunker: string, paint?: Paint): AsyncIterable<Uint8Array> {
  const [chunk = new Uint8Array()] = await Array.fromAsync(
    parseChunker(chunker)(pieces(new Uint8Array(2 << 20))),
    ({ length }) => new Uint8Array(length),
  )
  paint?.(chunk)
  for (let left = size; left > 0; left -= chunk.length) yield chunk.subarray(0, left)
}

/** Builds the DAG of a file of `size` zeros, in milliseconds for each gigabyte. */
export async function importZeros(
  size: number,
  given: Partial<ImportOptions>,
  put: PutBlock,
  paint?: Paint,
): Promise<CID> {
  const options = addOptionsOf(given)
  const make = new ZerosMaker(hasherNamed(options.hashFunction), options.cidVersion, put)
  const layout = options.layout === 'trickle' ? trickle : balanced
  return CID.decode((await layout(chunksOfZeros(size, options.chunker, paint), make, options)).cid)
}
