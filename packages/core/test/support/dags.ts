import { createHash } from 'node:crypto'
import { type Clock, ClusterError } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS, type UnixFSOptions } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { BlockReader } from '../../../replica/src/blocks/index.ts'
import { dagAt } from '../../src/content/files.ts'

/** The blocks of the DAGs that a test has built, which `open` reads. */
export const blocks = new Map<string, Uint8Array>()
export const counts = { reads: 0 }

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

async function blockGet(cid: string): Promise<Uint8Array> {
  counts.reads++
  return blocks.get(cid) ?? Promise.reject(new Error(`nobody has ${cid}`))
}

/** A single peer with an empty disk, whose IPFS node finds blocks with `fetchBlock`. */
export function depsOf(clock: Clock, fetchBlock: (cid: string) => Promise<Uint8Array>) {
  const absent = (cid: string) => Promise.reject(new ClusterError('CONTENT_NOT_HERE', { cid }))
  const ipfs = {
    blockGetRun: async (cids: readonly string[]) => cids.map(() => undefined),
    sourceCount: () => 0,
    resolve: async (name: string) => name,
  }
  const alone = { self: 'self', members: () => [], isConnected: () => false, policy: { distrusts: () => false } }
  const reader = new BlockReader({
    ...alone,
    ipfs,
    remote: { pullBlocks: absent },
    fetchBlock,
    clock,
  })
  return { reader, pinset: { get: async () => undefined }, ipfs, clock }
}
export const deps = depsOf(systemClock, blockGet)
export const open = (path: CID | string) => dagAt(deps, `/ipfs/${path}`)
export const bytesOf = async (chunks?: AsyncIterable<Uint8Array>) => Buffer.concat(await Array.fromAsync(chunks ?? []))
