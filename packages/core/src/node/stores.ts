import { join } from 'node:path'
import type { Clock, DataFolder, Logger } from '@cluster/interface'
import { NODE_KINDS, RELEASES, RELEASES_FILE, recordsFile } from '@cluster/peer-kit/rpc'
import {
  adoptionStore,
  LevelLedger,
  LevelSizeStore,
  levelHistoryStores,
  MemoryLedger,
  pendingCollectionFile,
  scrubFile,
  verifiedFile,
} from '@cluster/replica'
import { trustedTimeFile } from '../claims/expiry/trusted-time-file.ts'
import { confirmationsFile } from '../holdings/confirmations-file.ts'
import { adminStateFile } from '../membership/peers/admin-state-file.ts'
import { OWN_KINDS } from '../membership/peers/backup-guard.ts'
import { peerNamesFile } from '../membership/peers/peer-names-file.ts'
import type { PeerAdapters } from './peer-adapters.ts'

type Stores = Pick<
  PeerAdapters,
  | 'ledger'
  | 'history'
  | 'sizes'
  | 'adoption'
  | 'trustedTime'
  | 'adminStates'
  | 'peerNames'
  | 'peerReleases'
  | 'peerNodes'
  | 'confirmations'
  | 'scrub'
  | 'verified'
  | 'pendingCollection'
  | 'blockIndexFolder'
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
    trustedTime: trustedTimeFile(folder.path),
    adminStates: adminStateFile(folder.path),
    peerNames: peerNamesFile(folder.path),
    peerReleases: recordsFile(join(folder.path, RELEASES_FILE), RELEASES),
    peerNodes: {
      members: recordsFile(join(folder.path, 'peer-nodes.json'), NODE_KINDS),
      own: recordsFile(join(folder.path, 'own-node.json'), OWN_KINDS),
    },
    confirmations: confirmationsFile(folder.path),
    scrub: scrubFile(folder.path),
    verified: verifiedFile(folder.path),
    pendingCollection: pendingCollectionFile(folder.path),
    blockIndexFolder: join(folder.path, 'block-index'),
  }
}
