import { put } from '@cluster/replica/harness'
import { CarBufferReader } from '@ipld/car/buffer-reader'
import * as dagCbor from '@ipld/dag-cbor'
import type { CID } from 'multiformats/cid'
import { bytesOf } from './dags.ts'

/** Returns the top of `depth` nodes, each of which `above` builds on the one before. */
export function chain(depth: number, bottom: CID, above: (below: CID, level: number) => CID): CID {
  let top = bottom
  for (let level = 1; level <= depth; level++) top = above(top, level)
  return top
}
export const cbor = (value: unknown): CID => put(dagCbor.code, dagCbor.encode(value))
export const cidsIn = async (car: AsyncIterable<Uint8Array>) =>
  CarBufferReader.fromBytes(await bytesOf(car))
    .cids()
    .map(String)
