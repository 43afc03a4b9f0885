import { existsSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock, Logger } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { onDisk, syncPath, writeDurably, writeStream } from '@cluster/runtime/files'
import type { RaftFolder } from '../consensus/raft-folder.ts'
import { damageIn } from '../level/damage.ts'
import { openIfIntact } from '../state/level-stores.ts'
import { computeDigest, readMeta } from '../state/pin-level.ts'
import { decodePinRecord } from '../state/pin-record.ts'
import type { Level } from '../state/stores.ts'
import { hasEntries } from '../tracker/ledger.ts'
import { ADOPTION_FILE, LevelLedger } from '../tracker/level-ledger.ts'
import { ADOPTION_STAGES, type AdoptionStore, type FormerState } from './store.ts'

/** A marker file in a former ledger's directory, meaning that its entries are out of date. */
const RETIRED = 'RETIRED'

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
}

/** Stores the stage next to the ledger's files, and finds former states in `raft.old.N`. Methods throw DISK_FAILED. */
export function adoptionStore(folder: RaftFolder, deps: Deps): AdoptionStore {
  const file = join(folder.ledgerPath, ADOPTION_FILE)
  const withLedger = () => folder.backups().filter(({ ledgerPath }) => existsSync(ledgerPath))
  return {
    async stage() {
      if (!existsSync(file)) return undefined
      const text = await onDisk(file, () => readFile(file, 'utf8'))
      return ADOPTION_STAGES.find((stage) => stage === text.trim())
    },
    setStage: (stage) =>
      onDisk(file, async () => {
        // LevelDB does not fsync its log, so a power failure could keep the stage but lose the entries.
        for (const name of await readdir(folder.ledgerPath))
          if (name.endsWith('.log')) await syncPath(join(folder.ledgerPath, name))
        await writeDurably(file, `${stage}\n`)
      }),
    async openFormer() {
      for (const backup of withLedger()) {
        // Do not fall back to older ledgers: they do not know what has been pinned since.
        if (existsSync(join(backup.ledgerPath, RETIRED)) || (await damageIn(backup.ledgerPath)) !== undefined) break
        const former = await openFormer(backup, deps)
        if (former !== undefined) return former
      }
      return undefined
    },
    async saveOrphans(cids) {
      const list = join(folder.path, 'orphans.txt')
      let isEmpty = true
      async function* lines(): AsyncIterable<string> {
        for await (const cid of cids) {
          isEmpty = false
          yield `${cid}\n`
        }
      }
      await writeStream(lines(), list)
      return isEmpty ? onDisk(list, () => rm(list)).then(() => undefined) : list
    },
    async retireFormer() {
      for (const { ledgerPath } of withLedger()) {
        const mark = join(ledgerPath, RETIRED)
        if (!existsSync(mark)) await onDisk(mark, () => writeDurably(mark, ''))
      }
    },
  }
}

/** Returns undefined if the backup's ledger is empty. */
async function openFormer(backup: RaftFolder, deps: Deps): Promise<FormerState | undefined> {
  await using opened = new AsyncDisposableStack()
  const ledger = opened.adopt(new LevelLedger(backup.ledgerPath, deps), (open) => open.stop())
  await ledger.start()
  if (!(await hasEntries(ledger))) return undefined
  const level = opened.adopt(await openIfIntact(backup.statePath), (open) => open?.close())
  const known = await Promise.all([backup.clusterId(), level && pointOf(level)]).catch((err: unknown) => {
    deps.logger.warn(`cannot read the former pinset in ${backup.path}`, { err })
    return []
  })
  const kept = opened.move()
  return {
    clusterId: known[0],
    point: known[1],
    ledger,
    async get(cid) {
      const record = level?.getSync(cidToBytes(cid))
      return record && decodePinRecord(record, cid)
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  }
}

async function pointOf(level: Level): Promise<FormerState['point']> {
  const { applied, digest } = await readMeta(level)
  // The first release did not store a digest.
  return { index: applied, digest: digest ?? (await computeDigest(level, {})).sum.text }
}
