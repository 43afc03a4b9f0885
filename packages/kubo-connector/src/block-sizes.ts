import { cidOfKey, keyOf } from '@cluster/connector-kit'
import type { CidText } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { unlessAborted } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import type { KuboRpc } from './rpc.ts'

/** Kubo reads a block to tell its size, so a longer burst could time out on a slow disk. */
const BURST_BLOCKS = 64

const stat = z.object({ Size: z.number() })
const pathOf = (cid: string): string => `block/stat?arg=${cid}&offline=true`

/** `block/stat` takes one CID, so the requests are pipelined. A block that Kubo cannot read counts as missing. */
export async function blockSizes(
  rpc: KuboRpc,
  blocks: readonly CidText[],
  isUnreadable: (cid: CID) => boolean,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<readonly (number | undefined)[]> {
  // Kubo names a block in this form, whatever it was asked for.
  const cids = blocks.map((cid) => cidOfKey(keyOf(parseCid(cid))))
  const sizes = new Map<string, number | undefined>()
  for (let at = 0; at < cids.length; at += BURST_BLOCKS) {
    const some = cids
      .slice(at, at + BURST_BLOCKS)
      .filter((cid) => !isUnreadable(cid))
      .map(String)
    // A single request is cheaper on a pooled connection.
    const text = some.length > 1 ? await unlessAborted(rpc.burst(some.map(pathOf)), signal) : ''
    for (const [, cid = '', size] of text.matchAll(/"Key":"(\w+)","Size":(\d+)\}/g)) sizes.set(cid, Number(size))
    for (const [, cid = ''] of text.matchAll(/could not find (\w+)"/g)) sizes.set(cid, undefined)
    for (const cid of some) if (!sizes.has(cid)) sizes.set(cid, await blockSize(rpc, cid, timeoutMs, signal))
  }
  return cids.map((cid) => sizes.get(cid.toString()))
}

async function blockSize(rpc: KuboRpc, cid: string, timeoutMs: number, signal: AbortSignal | undefined) {
  const path = pathOf(cid)
  using deadline = rpc.deadline(path, timeoutMs, signal)
  const stats = await Array.fromAsync(rpc.objects(stat, { path, deadline, kind: 'short', isExpectedError: () => true }))
  return stats.flat()[0]?.Size
}
