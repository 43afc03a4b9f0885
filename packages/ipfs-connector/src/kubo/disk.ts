import { type CidText, ClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { base32upper } from 'multiformats/bases/base32'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import type { BlockDisk, ReadFailure } from '../dag/block-disk.ts'
import { Overwriter } from './overwrite.ts'
import type { Release } from './release.ts'
import type { KuboRpc } from './rpc.ts'

const reference = z.object({ Err: z.string().nullish() })

const READ_FAILURES: readonly (readonly [RegExp, ReadFailure])[] = [
  // With `Datastore.HashOnRead`.
  [/different hash than requested/, 'corrupt'],
  [/input\/output error/, 'unreadable'],
  [/not found|could not find/, 'missing'],
]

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

/** Reads a block as it is on the disk, even if it is damaged: by default Kubo does not check the hash. */
export async function readBlock(
  rpc: KuboRpc,
  cid: CID,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array | ReadFailure> {
  const path = `block/get?arg=${cid}&offline=true`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  let failure: ReadFailure | undefined
  const isAnswer = (message: string): boolean => {
    failure = READ_FAILURES.find(([pattern]) => pattern.test(message))?.[1]
    return failure !== undefined
  }
  const data = await rpc.bytes({ path, deadline, kind: 'long', isAnswer })
  return failure ?? data
}

/** Names the file in flatfs, Kubo's default datastore. `ipfs block rm` would refuse, since the block is pinned. */
function howToRemove(cid: CID): string {
  const name = base32upper.baseEncode(cid.multihash.bytes)
  return `delete blocks/${name.slice(-3, -1)}/${name}.data in Kubo's repository (\`ipfs repo verify --drop\` deletes all corrupt blocks, in any datastore)`
}

/**
 * Throws CONTENT_DAMAGED if Kubo lacks the root of a recursive pin, or cannot decode it. It could then not make the
 * direct pin that is to take its place, and would wait for a missing block while it holds its pin lock.
 */
export async function expectPinnableRoot(
  rpc: KuboRpc,
  cid: CidText,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const path = `refs?arg=${cid}&recursive=true&max-depth=0&offline=true`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  const answers = await Array.fromAsync(rpc.objects(reference, { path, deadline, kind: 'long' }))
  const failure = answers.flat().find(({ Err }) => Err)?.Err
  if (!failure) return
  const why =
    `its root cannot be read (${failure}). The recursive pin stays until a direct pin can take its place: ` +
    `${howToRemove(parseCid(cid))}, then fetch it with \`ipfs block get ${cid}\`. To give up both pins, run \`ipfs pin rm ${cid}\``
  throw new ClusterError('CONTENT_DAMAGED', { cid, blocks: 1, why })
}

export function diskOf(rpc: KuboRpc, release: Release, timeoutMs: number): BlockDisk {
  const read: BlockDisk['read'] = (cid, signal) => readBlock(rpc, cid, timeoutMs, signal)
  const overwriter = new Overwriter({ rpc, release, read, timeoutMs })
  return {
    clock: rpc.clock,
    read,
    replace: (blocks, signal) => overwriter.overwrite(blocks, signal),
    fetch: (cid, signal) => blockGet(rpc, cid, timeoutMs, signal),
    howToRemove,
  }
}
