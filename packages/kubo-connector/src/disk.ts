import type { BlockDisk, ReadFailure } from '@cluster/connector-kit'
import { type BlockRun, type CidText, ClusterError, isClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import { fileOf, readBlockFiles } from './block-files.ts'
import { BlockSizes } from './block-sizes.ts'
import type { Flusher } from './flusher.ts'
import { Overwriter } from './overwrite.ts'
import type { Release } from './release.ts'
import type { KuboRpc } from './rpc.ts'

/** So many CIDs fit into a URL of the 8 KB that reverse proxies accept. */
const RUN_FILES_MAX = 100

const reference = z.object({ Err: z.string().nullish() })

const READ_FAILURES: readonly (readonly [RegExp, ReadFailure])[] = [
  // Kubo reports this error for a corrupt block if `Datastore.HashOnRead` is enabled.
  [/different hash than requested/, 'corrupt'],
  [/input\/output error|permission denied|structure needs cleaning|bad message|is a directory/, 'unreadable'],
  [/not found|could not find/, 'missing'],
]

async function blockGet(
  rpc: KuboRpc,
  cid: CID,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  const path = `block/get?arg=${cid}`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  return await rpc.bytes({ path, deadline, kind: 'long' })
}

/** Reads a block exactly as stored, even if it is corrupt: by default Kubo does not verify hashes on read. */
async function readBlock(
  rpc: KuboRpc,
  cid: CID,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array | ReadFailure> {
  const path = `block/get?arg=${cid}&offline=true`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  let failure: ReadFailure | undefined
  const isExpectedError = (message: string): boolean => {
    failure = READ_FAILURES.find(([pattern]) => pattern.test(message))?.[1]
    return failure !== undefined
  }
  const data = await rpc.bytes({ path, deadline, kind: 'long', isExpectedError })
  return failure ?? data
}

/**
 * Tells the operator how to delete a corrupt block's file from flatfs, Kubo's default datastore. `ipfs block rm` cannot
 * be used, because it refuses to remove a pinned block.
 */
function howToRemove(cid: CID): string {
  return `delete blocks/${fileOf(cid)} in Kubo's repository (\`ipfs repo verify --drop\` deletes all corrupt blocks, in any datastore)`
}

/** Has Kubo read and decode stored blocks without sending them. Returns why it cannot, or throws that. */
async function whyUnreadable(
  rpc: KuboRpc,
  cids: readonly CidText[],
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const path = `refs?arg=${cids.join('&arg=')}&recursive=true&max-depth=0&offline=true`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  const batches = await Array.fromAsync(rpc.objects(reference, { path, deadline, kind: 'long' }))
  return batches.flat().find(({ Err }) => Err)?.Err ?? undefined
}

/**
 * Call this before replacing a recursive pin with a direct one. Throws CONTENT_DAMAGED if the root block is missing or
 * undecodable, since Kubo could not create the direct pin. If the block is missing, Kubo would also hold its pin lock
 * while it waits for the block.
 */
export async function expectPinnableRoot(
  rpc: KuboRpc,
  cid: CidText,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const failure = await whyUnreadable(rpc, [cid], timeoutMs, signal)
  if (!failure) return
  const why =
    `its root cannot be read (${failure}). The recursive pin is kept until a direct pin can replace it: ` +
    `${howToRemove(parseCid(cid))}, then fetch it with \`ipfs block get ${cid}\`. To drop both pins, run \`ipfs pin rm ${cid}\``
  throw new ClusterError('CONTENT_DAMAGED', { cid, blocks: 1, why })
}

/** Every read of single blocks goes through this, so that none reaches Kubo while the block is being replaced. */
export interface KuboDisk extends BlockDisk {
  read(cid: CID, signal: AbortSignal | undefined): Promise<Uint8Array | ReadFailure>
  fetch(cid: CID, signal: AbortSignal | undefined): Promise<Uint8Array>
  /**
   * Reads the first few blocks, or none, from the files in `folder`. Kubo still decides which it serves: it may have a
   * denylist, or no longer use that folder.
   */
  readFiles(folder: string, cids: readonly CidText[], bytesMax: number, signal?: AbortSignal): Promise<BlockRun>
  sizes(cids: readonly CidText[], signal: AbortSignal | undefined): Promise<readonly (number | undefined)[]>
}

export function diskOf(rpc: KuboRpc, release: Release, flusher: Flusher, timeoutMs: number): KuboDisk {
  const read: KuboDisk['read'] = (cid, signal) => readBlock(rpc, cid, timeoutMs, signal)
  const overwriter = new Overwriter({ rpc, release, read, timeoutMs })
  const sizes = new BlockSizes(rpc, timeoutMs)
  return {
    clock: rpc.clock,
    read: async (cid, signal) => (overwriter.isReplacing(cid) ? 'corrupt' : read(cid, signal)),
    async replace(blocks, signal) {
      const failure = await overwriter.overwrite(blocks, signal)
      await flusher.flush({ signal })
      return failure
    },
    async fetch(cid, signal) {
      await overwriter.untilReplaced(cid, signal)
      return blockGet(rpc, cid, timeoutMs, signal)
    },
    async readFiles(folder, cids, bytesMax, signal) {
      const parsed = cids.slice(0, RUN_FILES_MAX).map(parseCid)
      const run = await readBlockFiles(folder, parsed, bytesMax)
      if (run.length === 0 || parsed.some((cid) => overwriter.isReplacing(cid))) return []
      try {
        return (await whyUnreadable(rpc, cids.slice(0, run.length), timeoutMs, signal)) ? [] : run
      } catch (err) {
        if (isClusterError(err, 'IPFS_FAILED')) return []
        throw err
      }
    },
    sizes: (cids, signal) => sizes.of(cids, (cid) => overwriter.isReplacing(parseCid(cid)), signal),
    howToRemove,
  }
}
