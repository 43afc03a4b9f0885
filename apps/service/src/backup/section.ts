import { goDuration } from '@cluster/interface'
import { about, positiveInt } from '@cluster/interface/settings'
import * as z from 'zod'

export interface BackupSettings {
  /** Backup interval in milliseconds; 0 disables backups. */
  readonly intervalMs: number
  readonly folder: string
  readonly keep: number
  /** Whether each backup is also pinned in the cluster. */
  readonly isPinned: boolean
}

/** The settings for scheduled backups in the `cluster` section of service.json. */
export const backupKeys = z.object({
  backup_interval: about(
    goDuration.meta({ hidden: true }).prefault('24h'),
    'How often this peer backs up the cluster pinset to a file. In between, it keeps one interim pinset backup up to date. `0s` disables both.',
  ),
  backup_folder: about(
    z.string().meta({ hidden: true }).prefault('backups'),
    'Directory for scheduled pinset backups, relative to the configuration directory. Preferably on another disk.',
  ),
  backups_keep: about(positiveInt.meta({ hidden: true }).prefault(7), 'Number of scheduled pinset backups to keep.'),
  backup_pin: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    'Whether each scheduled pinset backup is also added to IPFS and pinned in the cluster, for as long as the file is kept. The CID is logged.',
  ),
})

export const backupSettingsOf = (keys: z.output<typeof backupKeys>): BackupSettings => ({
  intervalMs: keys.backup_interval,
  folder: keys.backup_folder,
  keep: keys.backups_keep,
  isPinned: keys.backup_pin,
})
