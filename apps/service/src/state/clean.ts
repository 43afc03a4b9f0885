import { RaftFolder } from '@cluster/core'
import type { Logger } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'
import { markData } from '../upgrade/format-marker.ts'

/**
 * Renames a peer's raft directory to a backup, and makes the peer forget its former cluster and any pending join. If
 * `successor` is given, that directory becomes the new raft directory. Otherwise the peer is free to bootstrap a new
 * cluster.
 */
export async function cleanRaftFolder(
  { consensus: { raft } }: ServiceConfig,
  logger: Logger,
  successor?: RaftFolder,
): Promise<void> {
  const folder = new RaftFolder(raft.data_folder)
  const keep = raft.backups_rotate
  const backup = await (successor === undefined ? folder.replace(keep) : folder.replaceBy(successor, keep))
  await folder.forgetJoin()
  if (successor === undefined) await folder.writeStartNote({ peerset: [], members: [], isAnew: true })
  else await folder.forgetStart()
  await markData(folder)
  const raftLogger = logger.child('raft')
  if (backup === undefined) raftLogger.info(`cleaning empty Raft data folder (${folder.path})`)
  else raftLogger.info(`cleaning and backing up Raft data folder (${folder.path})`, { backup })
}
