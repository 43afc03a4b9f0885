import { hash } from 'node:crypto'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import type { Store } from './store.ts'

/** Returns the four bytes that were in memory. */
export type Garbage = () => Uint8Array

const TAG = { fileSize: 0x18, blockSize: 0x20, seconds: 0x08 }

function corrupt(message: Uint8Array, garbage: Garbage): Uint8Array {
  const unixFs = UnixFS.unmarshal(message)
  const fields = [
    [TAG.fileSize, Number(unixFs.fileSize())],
    ...unixFs.blockSizes.map((size) => [TAG.blockSize, Number(size)]),
    [TAG.seconds, Number(unixFs.mtime?.secs)],
  ].filter(([, value = 0]) => value >= 2 ** 31 && value < 2 ** 32)
  const result = Buffer.from(message)
  let at = 0
  for (const [tag = 0, value = 0] of fields) {
    at = result.indexOf(Uint8Array.of(tag, ...varint.encodeTo(value, new Uint8Array(5))), at) + 1
    result.set([value % 256, ...garbage()], at)
    at += 5
  }
  return result
}

/** Stores a DAG again as releases up to 1.3.0 would have written it, and returns its root. */
export async function malform(store: Pick<Store, 'get' | 'put'>, root: CID, garbage: Garbage): Promise<CID> {
  const done = new Map<string, CID>()
  async function rewrite(cid: CID): Promise<CID> {
    if (cid.code !== dagPb.code) return cid
    const { Data = new Uint8Array(), Links } = dagPb.decode(await store.get(cid))
    for (const link of Links) {
      const key = Buffer.from(link.Hash.bytes).toString('latin1')
      link.Hash = done.get(key) ?? (await rewrite(link.Hash))
      done.set(key, link.Hash)
    }
    const bytes = dagPb.encode({ Data: corrupt(Data, garbage), Links })
    const rewritten = CID.create(cid.version, dagPb.code, Digest.create(0x12, hash('sha256', bytes, 'buffer')))
    await store.put(rewritten, bytes)
    return rewritten
  }
  return rewrite(root)
}
