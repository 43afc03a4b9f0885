/**
 * A ledger describes one IPFS repository, whose ID is recorded in its directory. A peer starts its node only on that
 * repository, unless the operator has declared it replaced (docs/reference/startup.md#the-embedded-repository).
 */

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataFolder, IpfsConnector, Logger } from '@cluster/interface'
import { hasPinRecord, type IpfsPort, ipfsPortOf } from '@cluster/peer-kit/ipfs'
import { fromDisk, makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import { hadReplica, Ledger } from '../tracker/ledger.ts'
import type { PinLedger } from '../tracker/ledger-store.ts'

/** Stands for the ID until the peer has used a repository that has one. Kubo's has none. */
const NONE = 'none'

export interface LastRepository {
  /** The repository's ID. Undefined if a release before 1.2.0 wrote the ledger. */
  readonly id: string | undefined
  readonly isReplaced: boolean
}

const fileIn = ({ ledgerPath }: DataFolder): string => join(ledgerPath, 'REPOSITORY')

async function recordedIn(folder: DataFolder): Promise<string | undefined> {
  const file = fileIn(folder)
  const id = existsSync(file) ? (await fromDisk(file, () => readFile(file, 'utf8'))).trim() : ''
  return /^[!-~]{1,128}$/.test(id) ? id : undefined
}

/**
 * Checks that a node that has not started has the repository that the peer in `folder` used last. `createPeer` does this
 * itself. Writes nothing. Throws WRONG_REPOSITORY, DISK_FAILED.
 */
export async function checkRepository(ipfs: IpfsConnector, folder: DataFolder | undefined): Promise<LastRepository> {
  // A cleanup, a restore or a removal sets the ledger aside, but leaves the content where it is.
  const last = folder && [folder, ...folder.backups()].find(({ ledgerPath }) => existsSync(ledgerPath))
  const id = last === undefined ? NONE : await recordedIn(last)
  return { id, isReplaced: id !== NONE && (await ipfsPortOf(ipfs).expectRepository(id)).isReplaced }
}

/** Ties the open ledger to the repository of the started node. Call this before the peer stores anything. */
export async function recordRepository(
  { ipfs, ledger, logger }: { readonly ipfs: IpfsPort; readonly ledger: PinLedger; readonly logger: Logger },
  folder: DataFolder | undefined,
  last: LastRepository,
): Promise<void> {
  if (folder === undefined) return
  const id = ipfs.repositoryId() ?? last.id ?? NONE
  if (last.isReplaced) {
    const lostReplicas = await giveUpLostReplicas(new Ledger(ledger), ipfs)
    const fields = { former: last.id, id, lostReplicas }
    logger.child('cluster').warn('the IPFS repository has been replaced: fetching its pins from other peers', fields)
  }
  if ((await recordedIn(folder)) === id) return
  const file = fileIn(folder)
  await onDisk(file, () => makeFolder(folder.ledgerPath).then(() => writeDurably(file, `${id}\n`)))
}

/** No part of a replica is left on another disk, so it must not hold up a collection or a drain. Returns their number. */
async function giveUpLostReplicas(ledger: Ledger, ipfs: IpfsPort): Promise<number> {
  let count = 0
  for await (const entries of ledger.list(hadReplica)) {
    await Promise.all(
      entries.map(async ([cid, { isAdopted }]) => {
        if (await hasPinRecord(ipfs, { cid, maxDepth: 1 })) return
        count++
        await ledger.set(cid, { state: 'requested', isAdopted })
      }),
    )
  }
  return count
}
