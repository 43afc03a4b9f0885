import { ClusterError } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import type { BlockDisk } from '../dag/read-back.ts'
import { blockPut } from './blocks.ts'
import type { KuboRpc } from './rpc.ts'

const removed = z.object({ Error: z.string().nullish() })

export async function blockGet(
  rpc: KuboRpc,
  cid: CID,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  const path = `block/get?arg=${cid}`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  return await rpc.bytes({ path, deadline, kind: 'long' })
}

/**
 * Reads a block as it is on the disk, even if it is damaged: Kubo does not check the hash. Undefined if there is none.
 */
export async function readBlock(
  rpc: KuboRpc,
  cid: CID,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array | undefined> {
  const path = `block/get?arg=${cid}&offline=true`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  let isMissing = false
  const isAnswer = (message: string): boolean => {
    isMissing = /not found|could not find/.test(message)
    return isMissing
  }
  const data = await rpc.bytes({ path, deadline, kind: 'long', isAnswer })
  return isMissing ? undefined : data
}

/**
 * Removes a damaged block, since Kubo does not overwrite a block that it has. Kubo also does not remove a block whose
 * CID is pinned. But it finds blocks by their hash alone. So this uses a CID with the same hash and another codec,
 * which is hardly ever pinned.
 */
async function removeBlock(rpc: KuboRpc, cid: CID, timeoutMs: number, signal: AbortSignal): Promise<void> {
  const other = CID.createV1(cid.code === raw.code ? dagPb.code : raw.code, cid.multihash)
  const path = `block/rm?arg=${other}`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  for await (const answers of rpc.objects(removed, { path, deadline, kind: 'long' })) {
    for (const { Error: why } of answers) {
      if (why) throw new ClusterError('IPFS_FAILED', { why: `IPFS does not replace damaged block ${cid}: ${why}` })
    }
  }
}

export const diskOf = (rpc: KuboRpc, timeoutMs: number): BlockDisk => ({
  clock: rpc.clock,
  read: (cid, signal) => readBlock(rpc, cid, timeoutMs, signal),
  async replace(cid, data, signal) {
    if ((await readBlock(rpc, cid, timeoutMs, signal)) !== undefined) await removeBlock(rpc, cid, timeoutMs, signal)
    const block = async function* () {
      yield { cid: cid.toString(), data }
    }
    await blockPut(rpc, block(), { signal })
  },
  fetch: (cid, signal) => blockGet(rpc, cid, timeoutMs, signal),
})
