/** Says how to get a lost pinset back. */

import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { ctlCommand, serviceCommand } from '../init/advice.ts'
import { shellWord } from '../shell-word.ts'
import { newestGoodBackup, UNRESTORED } from './files.ts'

const offlineRestore = (folder: string, file: string): string =>
  `\`${serviceCommand(folder)} state restore ${shellWord(file)}\``

/** For a peer that runs without the pins of the backup in `file`. */
export function restoreAdvice(config: ServiceConfig, configFolder: string, file: string): string {
  const ctl = ctlCommand(config)
  const how =
    ctl === undefined
      ? `stop the peer and run ${offlineRestore(configFolder, file)}`
      : `run \`${ctl} restore ${shellWord(file)}\` on the running peer's machine, as its user`
  return `To get the pins back, with their names and versions, ${how}. To give them up, delete ${file}${UNRESTORED}.`
}

/** For a peer that has backups but no consensus data. It may never get ready, if all members have lost theirs. */
export async function missingDataWarning(
  config: ServiceConfig,
  configFolder: string,
): Promise<ConfigWarning | undefined> {
  const { folder } = modeOf(config)
  if (config.cluster.follower_mode || (await folder.hasContent())) return undefined
  // The backups report an unreadable directory themselves.
  const backup = await newestGoodBackup(config.cluster.backup_folder).catch(() => undefined)
  if (backup === undefined || backup.trailer.pins === 0) return undefined
  return {
    text: `${folder.path} has no pinset, but this peer has a backup from ${backup.trailer.time}`,
    fix: `none needed if another peer has the pinset. Otherwise stop all peers, and run ${offlineRestore(configFolder, backup.file)}`,
  }
}
