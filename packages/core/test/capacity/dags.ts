import { createCipheriv, createHash } from 'node:crypto'
import type { AddSource, CidText } from '@cluster/interface'
import { parseChunker } from '../../src/content/adder/chunkers.ts'
import { hasherNamed } from '../../src/content/adder/hashers.ts'
import { importSources } from '../../src/content/adder/import.ts'
import { NodeMaker } from '../../src/content/adder/nodes.ts'
import { addOptions, upload } from '../support/uploads.ts'

/** Deterministic random bytes without repeated blocks. */
export const noise = (seed: string, bytes: number): Buffer =>
  createCipheriv('aes-256-ctr', createHash('sha256').update(seed).digest(), Buffer.alloc(16)).update(
    Buffer.alloc(bytes),
  )

export interface Dag {
  readonly cid: CidText
  readonly size: number
  /** Parents come before their children. */
  readonly blocks: ReadonlyMap<CidText, Uint8Array>
}

/** Builds a UnixFS DAG with CIDv0 and 1 kB chunks. Multiple sources are wrapped in a directory. */
export async function dagOf(...sources: readonly AddSource[]): Promise<Dag> {
  const blocks: [CidText, Uint8Array][] = []
  const make = new NodeMaker(hasherNamed('sha2-256'), 0, async (cid, data) => void blocks.push([cid.toString(), data]))
  const options = addOptions({ wrap: sources.length > 1 })
  const [root] = await importSources(
    { make, chunker: parseChunker('size-1000'), options, emit: async () => {} },
    upload(...sources),
  )
  if (root === undefined) throw new RangeError('no source')
  return { cid: root.cid.toString(), size: Number(root.size), blocks: new Map(blocks.reverse()) }
}
