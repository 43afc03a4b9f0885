/** The files that tell a starting peer whether to admit anonymous clients (docs/operations/accounts.md#starting-peers). */

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { type ConsensusMode, modeOf } from '../config/consensus.ts'

type Folder = ConsensusMode['folder']

/** Outside the data directory, so that losing the data does not open the APIs. */
export const accountsMarkerOf = (folder: Folder): string => `${folder.path}.accounts`

/** Inside the data directory, so that it is gone when the peer loses its data or joins another cluster. */
export const noAccountsMarkerOf = (folder: Folder): string => join(folder.path, 'no-accounts')

/** With accounts, every API requires credentials, whatever its settings. */
export const hasAccounts = (config: Parameters<typeof modeOf>[0]): boolean =>
  existsSync(accountsMarkerOf(modeOf(config).folder))

/** Throws DISK_FAILED. */
export function markAccounts(folder: Folder, isEnabled: boolean): Promise<void> {
  const file = isEnabled ? accountsMarkerOf(folder) : noAccountsMarkerOf(folder)
  return onDisk(file, async () => {
    // With neither marker, the peer admits no anonymous client. So a crash or a full disk in between is safe.
    if (isEnabled) await rm(noAccountsMarkerOf(folder), { force: true })
    if (!existsSync(file)) await writeDurably(file, '')
  })
}
