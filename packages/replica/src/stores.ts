import type { Clock, DataFolder, Logger, Startable } from '@cluster/interface'
import { adoptionStore } from './adoption/folder-store.ts'
import type { AdoptionStore } from './adoption/store.ts'
import type { VerifiedStore } from './blocks/verified.ts'
import { verifiedFile } from './blocks/verified-file.ts'
import { LevelSizeStore } from './capacity/level-size-store.ts'
import { type PendingCollection, pendingCollectionFile } from './capacity/pending-collection.ts'
import type { SizeStore } from './capacity/size-store.ts'
import { type HistoryStores, levelHistoryStores } from './history/stores.ts'
import type { PinLedger } from './tracker/ledger-store.ts'
import { LevelLedger } from './tracker/level-ledger.ts'

/** What the replica remembers across a restart. */
export interface ReplicaStores {
  ledger: PinLedger & Startable
  /** If this store is omitted, a restart forgets which blocks were verified recently. */
  verified?: VerifiedStore
  /** If this store is omitted, a restart forgets that the peer was about to collect garbage. */
  pendingCollection?: PendingCollection
  /** Caches the content sizes of pins. If this store is omitted, a restart forgets the sizes. */
  sizes?: SizeStore
  /**
   * Persists the history of unpins and overwritten pins. If these stores are omitted, a restart loses that history. The
   * restart then also ends all grace periods, during which removed content stays in IPFS.
   */
  history?: HistoryStores
  /**
   * Lets a peer that rejoins with a fresh state find the pins that it created in IPFS earlier. If this store is
   * omitted, those pins are never removed.
   */
  adoption?: AdoptionStore
}

export function replicaStoresIn(
  folder: DataFolder,
  { clock, logger }: { clock: Clock; logger: Logger },
): ReplicaStores {
  const tracker = { clock, logger: logger.child('pintracker') }
  return {
    ledger: new LevelLedger(folder.ledgerPath, tracker),
    history: levelHistoryStores(folder.historyPath),
    sizes: new LevelSizeStore(folder.sizesPath, { clock, logger: logger.child('diskinfo') }),
    adoption: adoptionStore(folder, tracker),
    verified: verifiedFile(folder.path),
    pendingCollection: pendingCollectionFile(folder.path),
  }
}
