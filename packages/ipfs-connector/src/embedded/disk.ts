import { type BlockDisk, keyOf } from '@cluster/connector-kit'
import type { Clock } from '@cluster/interface'
import type { Exchange } from './exchange.ts'
import type { Repo } from './repo.ts'

/**
 * Block-level access to the embedded repository. The repository treats a corrupt block as missing, so writing or
 * fetching the block replaces it.
 */
export const diskOf = (repo: Repo, exchange: Exchange, clock: Clock): BlockDisk => ({
  clock,
  read: async (cid) => (await repo.get(keyOf(cid))) ?? 'missing',
  async replace(blocks) {
    const { outset } = repo
    await repo.put(blocks.map(({ cid, data }) => ({ key: keyOf(cid), data })))
    await repo.sync(outset)
    return undefined
  },
  fetch: (cid, signal) => exchange.fetch(cid, signal),
})
