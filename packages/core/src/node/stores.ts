import { join } from 'node:path'
import type { Clock, DataFolder, Logger } from '@cluster/interface'
import { LevelSizeStore } from '../capacity/level-size-store.ts'
import { pendingCollectionFile } from '../capacity/pending-collection.ts'
import { NODE_KINDS } from '../common/rpc/member-nodes.ts'
import { RELEASES_FILE } from '../common/rpc/member-releases.ts'
import { recordsFile } from '../common/rpc/records-file.ts'
import { RELEASES } from '../common/rpc/release.ts'
import { adminStateFile } from '../membership/peers/admin-state-file.ts'
import { OWN_KINDS } from '../membership/peers/backup-guard.ts'
import { peerNamesFile } from '../membership/peers/peer-names-file.ts'
import { confirmationsFile } from '../replication/replicas/confirmations-file.ts'
import { trustedTimeFile } from '../services/pins/expiry/trusted-time-file.ts'
import { adoptionStore } from '../storage/adoption/folder-store.ts'
import { scrubFile, verifiedFile } from '../storage/blocks/index.ts'
import { levelHistoryStores } from '../storage/history/stores.ts'
import { LevelLedger } from '../storage/tracker/level-ledger.ts'
import { MemoryLedger } from '../storage/tracker/memory-ledger.ts'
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
