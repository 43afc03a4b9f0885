import { type AbortOptions, type Block, ClusterError, type IpfsConnector } from '@cluster/interface'
import { withMethods } from '@cluster/runtime'
import { hasRoot } from '../tracker/ipfs-pins.ts'
import { hadReplica, type Ledger } from '../tracker/ledger.ts'

/** The blocks stay in memory until they are verified. Larger uploads travel in batches, which have their own check. */
const BYTES_MAX = 1024 * 1024

/**
 * Makes a small upload replace corrupt copies of its blocks. Kubo reports success without writing a block that it has
 * used recently, and the user may then delete the only intact copy. Reading all uploads back would slow them down, so
 * that is done only for content that is added again, and on a peer that has found damage.
 */
export const overwritingCorrupt = (ipfs: IpfsConnector, ledger: Pick<Ledger, 'get' | 'hasDamage'>): IpfsConnector =>
  withMethods(ipfs, {
    async blockPut(blocks, options = {}) {
      const kept: Block[] = []
      let bytes = 0
      async function* keeping(): AsyncGenerator<Block> {
        for await (const block of blocks) {
          bytes += Math.max(1, block.data.length)
          if (bytes <= BYTES_MAX) kept.push(block)
          else kept.length = 0
          yield block
        }
      }
      await ipfs.blockPut(keeping(), options)
      // The root is the last block of an imported file, and usually the first of a CAR file.
      const ends = await Promise.all([kept[0], kept.at(-1)].map((block) => block && ledger.get(block.cid)))
      if (!ledger.hasDamage && !ends.some(hadReplica)) return
      for (const block of kept) await overwriteIfCorrupt(ipfs, block, options)
    },
  })

async function overwriteIfCorrupt(ipfs: IpfsConnector, { cid, data }: Block, { signal }: AbortOptions): Promise<void> {
  const options = { ...(signal && { signal }) }
  if (await hasRoot(ipfs, cid, options)) return
  const read = await ipfs.readBack?.({ cid, maxDepth: 0 }, { ...options, copiesOf: () => ReadableStream.from([data]) })
  if (read !== undefined && read.bad > 0) throw new ClusterError('IPFS_FAILED', { why: read.why })
}
