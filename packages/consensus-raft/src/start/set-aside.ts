import type { OwnLog } from '../storage/own-log.ts'
import { EXPORT_HINT } from '../storage/raft-folder.ts'
import type { StartDeps } from './deps.ts'

/** Renames the raft directory to a backup, and logs how to read it. */
export async function setLogAside({ folder, logger, backupsRotate }: StartDeps, log: OwnLog): Promise<void> {
  const kept = await log.release(() => folder.replace(backupsRotate))
  if (kept !== undefined)
    logger.info(
      `cleaning and backing up Raft data folder (${folder.path}): the old state is in ${kept}. ${EXPORT_HINT}`,
    )
}
