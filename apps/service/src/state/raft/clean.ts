import type { RaftFolder } from '@cluster/core'
import type { Logger } from '@cluster/interface'
import type { RaftMode } from '../../config/consensus.ts'
import { type Marks, markData } from '../../upgrade/format-marker.ts'

/**
 * Renames a peer's raft directory to a backup, and makes the peer forget its former cluster and any pending join. If
 * `successor` is given, that directory becomes the new raft directory, and `marks` go into its marker.
 * Otherwise the peer is free to bootstrap a new
 * cluster, unless it has stopped because it was running a second one: then it rejoins the first.
 */
export async function cleanRaftFolder(
  { section, folder }: RaftMode,
  logger: Logger,
  successor?: RaftFolder,
  marks?: Marks,
): Promise<void> {
  const keep = section.backups_rotate
  // A repeated cleanup finds the record in the backup that the first one made.
  const last = (await folder.hasContent()) ? folder : folder.backups()[0]
  // An unreadable file must not prevent the cleanup.
  const members = (await last?.origin().catch(() => undefined))?.older?.members ?? []
  const backup = await (successor === undefined ? folder.replace(keep) : folder.replaceBy(successor, keep))
  await folder.forgetJoin()
  if (successor === undefined) await folder.writeStartNote({ peerset: [], members, isAnew: members.length === 0 })
  else await folder.forgetStart()
  await markData(folder, marks)
  const raftLogger = logger.child('raft')
  if (backup === undefined) raftLogger.info(`cleaning empty Raft data folder (${folder.path})`)
  else
    raftLogger.info(`cleaning and backing up Raft data folder (${folder.path})`, {
      backup,
      export: 'state export --old 0',
    })
}
