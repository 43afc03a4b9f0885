import { join } from 'node:path'
import type { Clock, DataFolder, Logger } from '@cluster/interface'
import { MemoryLedger, type ReplicaStores, replicaStoresIn } from '@cluster/replica'
import { jsonFilesIn } from '@cluster/runtime/files'
import type { PeerAdapters } from './peer-adapters.ts'

type Stores = ReplicaStores & Pick<PeerAdapters, 'files' | 'blockIndexFolder'>

/** The stores that belong to one pinset. They are in the provider's directory, so that they are replaced with it. */
export function storesIn(folder: DataFolder | undefined, deps: { clock: Clock; logger: Logger }): Stores {
  if (folder === undefined) return { ledger: new MemoryLedger() }
  const { path } = folder
  return { ...replicaStoresIn(folder, deps), files: jsonFilesIn(path), blockIndexFolder: join(path, 'block-index') }
}
