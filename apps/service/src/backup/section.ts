import { goDuration } from '@cluster/interface'
import { about, positiveInt } from '@cluster/interface/settings'
import * as z from 'zod'
import type { BackupSettings } from './scheduled.ts'

/** The settings for scheduled backups in the `cluster` section of service.json. */
export const backupKeys = z.object({
  backup_interval: about(
    goDuration.meta({ hidden: true }).prefault('0s'),
    'How often this peer backs up the cluster pinset to a file, for example `24h`. `0s` disables backups. Enabling it on one peer is enough.',
  ),
  backup_folder: about(
    z.string().meta({ hidden: true }).prefault('backups'),
    'Directory for scheduled backups, relative to the configuration directory. Preferably on another disk.',
  ),
  backups_keep: about(positiveInt.meta({ hidden: true }).prefault(7), 'Number of scheduled backups to keep.'),
  backup_pin: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    'Whether each scheduled backup is also added to IPFS and pinned in the cluster, for as long as the file is kept. The CID is logged.',
  ),
})

export const backupSettingsOf = (keys: z.output<typeof backupKeys>): BackupSettings => ({
  intervalMs: keys.backup_interval,
  folder: keys.backup_folder,
  keep: keys.backups_keep,
  isPinned: keys.backup_pin,
})
