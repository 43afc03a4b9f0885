import type { RaftFolder } from '@cluster/core'
import type { Logger } from '@cluster/interface'
import type { RaftMode } from '../../config/consensus.ts'
import { markData } from '../../upgrade/format-marker.ts'

/**
 * Renames a peer's raft directory to a backup, and makes the peer forget its former cluster and any pending join. If
 * `successor` is given, that directory becomes the new raft directory. Otherwise the peer is free to bootstrap a new
 * cluster.
 */
export async function cleanRaftFolder(
  { section, folder }: RaftMode,
  logger: Logger,
  successor?: RaftFolder,
): Promise<void> {
  const keep = section.backups_rotate
  const backup = await (successor === undefined ? folder.replace(keep) : folder.replaceBy(successor, keep))
  await folder.forgetJoin()
  if (successor === undefined) await folder.writeStartNote({ peerset: [], members: [], isAnew: true })
  else await folder.forgetStart()
  await markData(folder)
  const raftLogger = logger.child('raft')
  if (backup === undefined) raftLogger.info(`cleaning empty Raft data folder (${folder.path})`)
  else raftLogger.info(`cleaning and backing up Raft data folder (${folder.path})`, { backup })
}
