import type { AbortOptions, AddedOutput, AddOptions, Operations, UploadPart } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, collect, pieces, upload } from '@cluster/testkit'
import { CarBufferWriter } from '@ipld/car'
import { CHUNK_BYTES, type Dag } from './dag.ts'

export const UPLOAD_KINDS = ['plain', 'local', 'car', 'sharded', 'incremental'] as const
export type UploadKind = (typeof UPLOAD_KINDS)[number]

export interface Sending extends AbortOptions {
  readonly kind?: UploadKind
  /** The client awaits this after half of its data. A pause turns a small upload into one with several batches. */
  readonly midway?: (() => Promise<unknown>) | undefined
  /** Called for each block that an incremental upload leaves out. */
  readonly onSkipped?: () => void
}

const FORMAT = { cidVersion: 1, rawLeaves: true, chunker: `size-${CHUNK_BYTES}` } as const
const SHARDED = { shard: true, shardSize: BigInt(3.5 * CHUNK_BYTES) }

/** Uploads a DAG as a client would, and returns the last result. */
export async function addDag(
  api: Operations,
  dag: Dag,
  pin: Partial<AddOptions>,
  sending: Sending,
): Promise<AddedOutput> {
  const { kind, signal } = sending
  const call = signal ? { signal } : {}
  const options = addOptions({ ...FORMAT, ...pin, local: kind === 'local', ...(kind === 'sharded' && SHARDED) })
  const send = () => {
    if (kind === 'car') return api.addCar(halves(carOf(dag), sending), options, call)
    if (kind === 'incremental' && api.addBlocks) return api.addBlocks(partsOf(api, dag, sending), options, call)
    return api.add(upload({ type: 'file', path: 'file', content: halves(dag.bytes, sending) }), options, call)
  }
  const outputs = await collect(send())
  const [cids, last] = [outputs.map(({ cid }) => cid), outputs.at(-1)]
  if (!last || !cids.includes(dag.cid)) throw new RangeError(`the add of ${dag.cid} returned ${cids}`)
  return last
}

async function* halves(bytes: Uint8Array, { midway }: Sending): AsyncGenerator<Uint8Array> {
  yield* pieces(bytes.subarray(0, bytes.length >> 1))
  await midway?.()
  yield* pieces(bytes.subarray(bytes.length >> 1))
}

function carOf({ cid, blocks, size }: Dag): Uint8Array {
  const writer = CarBufferWriter.createWriter(new ArrayBuffer(2 * size), { roots: [parseCid(cid)] })
  for (const block of blocks) writer.write({ cid: parseCid(block.cid), bytes: block.data })
  return writer.close({ resize: true })
}

async function* partsOf(api: Operations, { cid, blocks, size }: Dag, sending: Sending): AsyncGenerator<UploadPart> {
  const sample = blocks.map((block) => ({ cid: block.cid, size: block.data.length }))
  const missing = await api.missingBlocks?.(sample)
  const ordered = [...blocks.slice(1), ...blocks.slice(0, 1)]
  // As with the real client, files that start alike have the same key.
  yield { type: 'start', key: ordered[0]?.cid ?? '', sample: sample.slice(0, 8) }
  for (const [i, block] of ordered.entries()) {
    if (i === ordered.length >> 1) await sending.midway?.()
    const isSkipped = block.cid !== cid && !missing?.includes(block.cid)
    if (isSkipped) sending.onSkipped?.()
    yield isSkipped ? { type: 'skipped', bytes: block.data.length } : { type: 'block', ...block }
  }
  yield { type: 'output', output: { name: 'file', cid, bytes: undefined, size: BigInt(size) } }
  yield { type: 'end', roots: [cid] }
}
