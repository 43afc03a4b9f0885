import { createHash } from 'node:crypto'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

export const blocks = new Map<string, Uint8Array>()
export function put(code: number, bytes: Uint8Array): CID {
  const cid = CID.createV1(code, Digest.create(0x12, createHash('sha256').update(bytes).digest()))
  blocks.set(cid.toString(), bytes)
  return cid
}
export const get = async (cid: { toString(): string }) =>
  blocks.get(cid.toString()) ?? Promise.reject(new Error(`no ${cid}`))
export const leaf = (text: string) => put(0x55, Buffer.from(text))
export const directory = (entries: Record<string, CID>, data = new UnixFS({ type: 'directory' })) => {
  const Links = Object.entries(entries).map(([Name, Hash]) => ({ Name, Hash }))
  return put(dagPb.code, dagPb.encode(dagPb.prepare({ Data: data.marshal(), Links })))
}
export const document = (value: unknown) => put(0x0129, Buffer.from(JSON.stringify(value)))
