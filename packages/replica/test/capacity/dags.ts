import { createCipheriv, createHash } from 'node:crypto'
import { createImporter } from '@cluster/importer'
import type { AddSource, CidText } from '@cluster/interface'
import { addOptions, upload } from '@cluster/testkit'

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
  const importFiles = createImporter(addOptions({ chunker: 'size-1000', wrap: sources.length > 1 }))
  const [root] = await importFiles(upload(...sources), {
    put: async (cid, data) => void blocks.push([cid.toString(), data]),
    emit: async () => {},
  })
  if (root === undefined) throw new RangeError('no source')
  return { ...root, blocks: new Map(blocks.reverse()) }
}
