import { type Clock, ClusterError } from '@cluster/interface'
import { BlockReader, blocks } from '@cluster/replica/harness'
import { systemClock } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { dagAt } from '../../src/content/files.ts'
import { Downloads } from '../../src/holds/downloads.ts'

export const counts = { reads: 0 }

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
  return {
    reader,
    downloads: new Downloads(clock),
    pinset: { get: async () => undefined },
    ipfs: { ...ipfs, blockGet: absent },
    clock,
  }
}
export const deps = depsOf(systemClock, blockGet)
export const open = (path: CID | string) => dagAt(deps, `/ipfs/${path}`)
export const bytesOf = async (chunks?: AsyncIterable<Uint8Array>) => Buffer.concat(await Array.fromAsync(chunks ?? []))
