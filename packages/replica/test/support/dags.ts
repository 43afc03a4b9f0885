import { createHash } from 'node:crypto'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS, type UnixFSOptions } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

/** The blocks of the DAGs that a test has built. */
export const blocks = new Map<string, Uint8Array>()

export function put(code: number, bytes: Uint8Array): CID {
  const cid = CID.createV1(code, Digest.create(0x12, createHash('sha256').update(bytes).digest()))
  blocks.set(cid.toString(), bytes)
  return cid
}
export const leaf = (text: string) => put(0x55, Buffer.from(text))
/** Each `~` in a name becomes the byte 0xff, which is not valid UTF-8. */
export function node(options: UnixFSOptions, links: readonly (readonly [string, CID])[] = []): CID {
  const Links = links.map(([Name, Hash]) => ({ Name, Hash }))
  const bytes = Buffer.from(dagPb.encode({ Data: new UnixFS(options).marshal(), Links }))
  for (const [name] of links)
    if (name.includes('~')) bytes.write(name.replace('~', '\xff'), bytes.indexOf(name), 'latin1')
  return put(dagPb.code, bytes)
}
export const directory = (...links: (readonly [string, CID])[]) => node({ type: 'directory' }, links)
export const shard = (...links: (readonly [string, CID])[]) =>
  node({ type: 'hamt-sharded-directory', fanout: 256n }, links)
export const file = (size: number, ...parts: CID[]) =>
  node(
    { type: 'file', blockSizes: parts.map(() => BigInt(size)) },
    parts.map((part) => ['', part]),
  )
