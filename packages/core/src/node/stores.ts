import { join } from 'node:path'
import type { Clock, DataFolder, Logger } from '@cluster/interface'
import {
  adoptionStore,
  LevelLedger,
  LevelSizeStore,
  levelHistoryStores,
  MemoryLedger,
  pendingCollectionFile,
  verifiedFile,
} from '@cluster/replica'
import { jsonFilesIn } from '@cluster/runtime/files'
import type { PeerAdapters } from './peer-adapters.ts'

type Stores = Pick<
  PeerAdapters,
  'ledger' | 'history' | 'sizes' | 'adoption' | 'files' | 'verified' | 'pendingCollection' | 'blockIndexFolder'
>

/** The stores that belong to one pinset. They are in the provider's directory, so that they are replaced with it. */
export function storesIn(folder: DataFolder | undefined, { clock, logger }: { clock: Clock; logger: Logger }): Stores {
  if (folder === undefined) return { ledger: new MemoryLedger() }
  const tracker = { clock, logger: logger.child('pintracker') }
  return {
    ledger: new LevelLedger(folder.ledgerPath, tracker),
    history: levelHistoryStores(folder.historyPath),
    sizes: new LevelSizeStore(folder.sizesPath, { clock, logger: logger.child('diskinfo') }),
    adoption: adoptionStore(folder, tracker),
    files: jsonFilesIn(folder.path),
    verified: verifiedFile(folder.path),
    pendingCollection: pendingCollectionFile(folder.path),
    blockIndexFolder: join(folder.path, 'block-index'),
  }
}
