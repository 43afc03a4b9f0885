import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '@cluster/interface'
import { Repo } from './repo.ts'

/**
 * Converts the repository of a stopped embedded node, in place, for releases before 1.1.0, which keep blocks in
 * LevelDB. It can be interrupted and repeated, and the next start of this version migrates the repository again.
 * `folder` is the node's setting of that name. Throws LOCKED, IPFS_NO_SPACE, DISK_FAILED.
 */
export async function downgradeRepo(folder: string, log: Logger): Promise<void> {
  const repo = join(folder, 'repo')
  if (!existsSync(repo)) return
  await Repo.downgrade(repo, (why) => log.warn('the embedded IPFS repository is corrupt', { folder, why }), { log })
}
