/** The file that tells a starting peer to refuse anonymous clients (docs/reference/security.md#anonymous-access). */

import { existsSync } from 'node:fs'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { type ConsensusMode, modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'

type Folder = ConsensusMode['folder']

/** Outside the data directory, so that losing the data does not open the APIs. */
export const accountsMarkerOf = (folder: Folder): string => `${folder.path}.accounts`

export const hasAccounts = (config: Parameters<typeof modeOf>[0]): boolean =>
  existsSync(accountsMarkerOf(modeOf(config).folder))

/** Whether every API requires credentials, also one without users. */
export const requiresCredentials = (config: ServiceConfig): boolean =>
  config.cluster.require_credentials || hasAccounts(config)

/** Throws DISK_FAILED. */
export async function markAccounts(folder: Folder): Promise<void> {
  const file = accountsMarkerOf(folder)
  if (!existsSync(file)) await onDisk(file, () => writeDurably(file, ''))
}
