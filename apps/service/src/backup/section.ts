import { goDuration } from '@cluster/interface'
import { about, positiveInt } from '@cluster/interface/settings'
import * as z from 'zod'
import type { BackupSettings } from './scheduled.ts'

/** The keys of section `cluster` of service.json for scheduled backups. */
export const backupKeys = z.object({
  backup_interval: about(
    goDuration.meta({ hidden: true }).prefault('0s'),
    'How often this peer saves the pinset of the cluster to a file, as `24h`. `0s`: never. One peer with it is enough.',
  ),
  backup_folder: about(
    z.string().meta({ hidden: true }).prefault('backups'),
    'Folder of the scheduled backups, relative to the configuration folder. Another disk is a better place.',
  ),
  backups_keep: about(positiveInt.meta({ hidden: true }).prefault(7), 'How many scheduled backups are kept.'),
  backup_pin: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    'Whether each scheduled backup is also added to IPFS and pinned in the cluster, for as long as the file is kept. The log has its CID.',
  ),
})

export const backupSettingsOf = (keys: z.output<typeof backupKeys>): BackupSettings => ({
  intervalMs: keys.backup_interval,
  folder: keys.backup_folder,
  keep: keys.backups_keep,
  isPinned: keys.backup_pin,
})
