import { hash } from 'node:crypto'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { identity } from 'multiformats/hashes/identity'
import { keyOf } from '../src/block-key.ts'
import { walkDag } from '../src/walk.ts'

const blocks = new Map<string, Uint8Array>()
export const signal: AbortSignal = new AbortController().signal

export function stored(...value: unknown[]): CID {
  const data = dagCbor.encode(value)
  const cid = CID.createV1(dagCbor.code, Digest.create(0x12, hash('sha256', data, 'buffer')))
  blocks.set(keyOf(cid), data)
  return cid
}
export const inline = (...value: unknown[]): CID => CID.createV1(dagCbor.code, identity.digest(dagCbor.encode(value)))
export const dataOf = (cid: CID) =>
  cid.multihash.code === identity.code ? cid.multihash.digest : blocks.get(keyOf(cid))

export function chainOf(length: number, blockAt: (index: number) => typeof stored): CID {
  let cid = blockAt(0)()
  for (let index = 1; index < length; index++) cid = blockAt(index)(cid)
  return cid
}

export async function countBlocks(root: CID): Promise<number> {
  let count = 0
  const visit = async (cid: CID) => {
    count++
    return dataOf(cid)
  }
  await walkDag({ root, depth: -1, signal, visit })
  return count
}
