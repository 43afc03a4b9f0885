import { createCipheriv, hash } from 'node:crypto'
import { createImporter, importCar, verifyBlock } from '@cluster/importer'
import type { AddedOutput, CidText, ClusterApi, UploadPart } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { fakeApi } from './server-for-test.ts'

export const MIB = 1024 * 1024

/** Deterministic random bytes without repeated blocks. */
export const noise = (seed: string, bytes: number): Buffer =>
  createCipheriv('aes-256-ctr', hash('sha256', seed, 'buffer'), Buffer.alloc(16)).update(Buffer.alloc(bytes))

/** Yields `data` through one buffer, which each piece overwrites. */
export async function* reusing(data: Uint8Array, size = 100_000): AsyncIterable<Uint8Array> {
  const buffer = Buffer.alloc(size)
  for (let at = 0; at < data.length; at += size) {
    const piece = data.subarray(at, at + size)
    buffer.set(piece)
    yield buffer.subarray(0, piece.length)
  }
  buffer.fill(0)
}

type Output = Omit<AddedOutput, 'allocations'>
const allocated = (output: Output): AddedOutput => ({ ...output, allocations: output.cid ? [FAKE_PEER_ID] : undefined })

/** A cluster that really imports and verifies uploads. `parts` are those of the last incremental upload. */
export function blockCluster() {
  const stored = new Set<CidText>()
  const parts: UploadPart[] = []
  const put = async (cid: object) => void stored.add(String(cid))
  const uploads: Required<Pick<ClusterApi, 'add' | 'addCar' | 'missingBlocks' | 'addBlocks'>> = {
    async *add(sources, options) {
      const outputs: Output[] = []
      try {
        await createImporter(options)(sources, { put, emit: async (output) => void outputs.push(output) })
      } finally {
        yield* outputs.map(allocated)
      }
    },
    async *addCar(car) {
      yield allocated(await importCar(car, put, { isRootLast: true }))
    },
    missingBlocks: async (blocks) => blocks.map(({ cid }) => cid).filter((cid) => !stored.has(cid)),
    async *addBlocks(upload) {
      parts.length = 0
      for await (const part of upload) {
        parts.push(part)
        if (part.type === 'block') {
          verifyBlock(parseCid(part.cid), part.data)
          stored.add(part.cid)
        }
        if (part.type === 'output') yield allocated(part.output)
        if (part.type === 'end') yield allocated({ name: '', cid: undefined, bytes: undefined, size: undefined })
      }
    },
  }
  return { api: Object.assign(fakeApi(), uploads), stored, parts }
}
