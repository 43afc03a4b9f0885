import { type BlockDisk, keyOf } from '@cluster/connector-kit'
import type { Clock } from '@cluster/interface'
import { isIdentity } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import type { Exchange } from './exchange.ts'
import { DAG_PB, type Repo } from './repo.ts'

/** The bytes that a stored leaf adds to the progress of a pin, or undefined if the block has to be read or fetched. */
export async function leafBytes(repo: Repo, cid: CID, key: string, isLeaf: boolean): Promise<number | undefined> {
  if (isLeaf && isIdentity(cid)) return 0
  const [stat] = isLeaf || cid.code === DAG_PB ? await repo.stats([key]) : []
  return isLeaf || stat?.isLeaf ? stat?.size : undefined
}

/**
 * Block-level access to the embedded repository. The repository treats a corrupt block as missing, so writing or
 * fetching the block replaces it.
 */
export const diskOf = (repo: Repo, exchange: Exchange, clock: Clock, onMissing: () => Promise<void>): BlockDisk => ({
  clock,
  read: async (cid) => (await repo.get(keyOf(cid), 'hash')) ?? onMissing().then(() => 'missing' as const),
  hashesReads: true,
  wasCorrupt: (cid) => repo.isCorrupt(keyOf(cid)),
  hasLeaf: async (cid, isLeaf) => (await leafBytes(repo, cid, keyOf(cid), isLeaf)) !== undefined,
  async replace(blocks) {
    const { outset } = repo
    await repo.put(blocks.map(({ cid, data }) => ({ key: keyOf(cid), data })))
    await repo.sync(outset)
    return undefined
  },
  fetch: (cid, signal) => exchange.fetch(cid, signal),
})
