import { createCipheriv, createHash } from 'node:crypto'
import { createImporter } from '@cluster/importer'
import type { Block } from '@cluster/interface'
import { addOptions, file, upload } from '@cluster/testkit'

export const MIB = 1024 * 1024
/** More than the inner nodes of a DAG and the nodes of its lease. */
export const OVERHEAD = 64 * 1024
export const inMib = (bytes: number) => Math.floor((bytes + OVERHEAD) / MIB)

export const contentOf = (seed: string, size: number) =>
  createCipheriv('aes-256-ctr', createHash('sha256').update(seed).digest(), Buffer.alloc(16)).update(Buffer.alloc(size))

export async function dagOf(data: Uint8Array) {
  const blocks: Block[] = []
  const put = async (cid: unknown, block: Uint8Array) => void blocks.push({ cid: String(cid), data: block })
  const [root] = await createImporter(addOptions())(upload(file('file', data)), { put, emit: async () => {} })
  return { data, blocks, root: root?.cid ?? '' }
}
export type Dag = Awaited<ReturnType<typeof dagOf>>
