import { existsSync } from 'node:fs'
import { open, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, type DataFolder, isClusterError, type Logger } from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import { computeDigest, damageIn, decodePinRecord, openIfIntact, readMeta } from '@cluster/pinset'
import { fromDisk, onDisk, syncPath, writeDurably, writeStream } from '@cluster/runtime/files'
import { cidToBytes } from '@cluster/runtime/forms'
import { isPin, Ledger } from '../tracker/ledger.ts'
import { ADOPTION_FILE, LevelLedger } from '../tracker/level-ledger.ts'
import { ADOPTION_STAGES, type AdoptionStore, type FormerState } from './store.ts'

/**
 * The name of a marker file. If it exists in the directory of an old ledger (the record of the IPFS pins that this peer
 * created), that ledger is out of date.
 */
const RETIRED = 'RETIRED'

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * An `AdoptionStore` on disk. Next to the ledger's files, it saves how far this peer has got in finding the IPFS pins
 * that it created before it rejoined. It reads the peer's old pinsets from the `raft.old.N` directories. Its methods
 * throw DISK_FAILED.
 */
export function adoptionStore(folder: DataFolder, deps: Deps): AdoptionStore {
  const file = join(folder.ledgerPath, ADOPTION_FILE)
  const list = join(folder.path, 'orphans.txt')
  const withLedger = () => folder.backups().filter(({ ledgerPath }) => existsSync(ledgerPath))
  return {
    async stage() {
      if (!existsSync(file)) return undefined
      const text = await fromDisk(file, () => readFile(file, 'utf8'))
      return ADOPTION_STAGES.find((stage) => stage === text.trim())
    },
    setStage: (stage) =>
      onDisk(file, async () => {
        // Fsync LevelDB's log files first, because LevelDB does not. Otherwise, after a power failure, the new stage
        // could be on disk while the ledger entries written before it are lost.
        for (const name of await readdir(folder.ledgerPath))
          if (name.endsWith('.log')) await syncPath(join(folder.ledgerPath, name))
        await writeDurably(file, `${stage}\n`)
      }),
    async openFormer() {
      for (const backup of withLedger()) {
        // If this backup's ledger is outdated or corrupt, do not fall back to an older backup. Its ledger would lack
        // the pins that were created later.
        if (existsSync(join(backup.ledgerPath, RETIRED)) || (await damageIn(backup.ledgerPath)) !== undefined) break
        const former = await openFormer(backup, deps)
        if (former !== undefined) return former
      }
      return undefined
    },
    async saveOrphans(cids) {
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
    async *savedOrphans() {
      if (!existsSync(list)) return
      await using saved = await fromDisk(list, () => open(list))
      // The operator may have edited the file.
      for await (const line of saved.readLines()) if (isCid(line)) yield line
    },
    async retireFormer() {
      for (const { ledgerPath } of withLedger()) {
        const mark = join(ledgerPath, RETIRED)
        if (!existsSync(mark)) await onDisk(mark, () => writeDurably(mark, ''))
      }
    },
  }
}

/**
 * Opens two databases in an old raft directory: the pinset, and the ledger of the IPFS pins that this peer created.
 * Returns undefined if the ledger is empty.
 */
async function openFormer(backup: DataFolder, deps: Deps): Promise<FormerState | undefined> {
  await using opened = new AsyncDisposableStack()
  const ledger = opened.adopt(new LevelLedger(backup.ledgerPath, deps), (open) => open.stop())
  await ledger.start()
  if (!(await new Ledger(ledger).some(isPin))) return undefined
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
  // Compute the pinset digest if it is missing, since the first release did not store one.
  return { index: applied, digest: digest ?? (await computeDigest(level, {})).sum.text }
}

function isCid(text: string): boolean {
  try {
    return cidToBytes(text).length > 0
  } catch (err) {
    if (isClusterError(err, 'BAD_REQUEST')) return false
    throw err
  }
}
