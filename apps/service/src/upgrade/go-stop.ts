import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ErrorData, Logger } from '@cluster/interface'
import { writeDurably } from '@cluster/runtime/files'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { readRecord, scanGoFiles } from './go-files.ts'

const RECORD = 'go-stopped'
const GO_RAFT_LOG = 'raft.db'

interface GoStopOptions {
  readonly configFolder: string
  readonly config: Pick<ServiceConfig, 'consensus'>
  readonly formerData?: ErrorData<'FORMER_DATA'> | undefined
  readonly logger: Logger
}

/**
 * Returns when a Go peer last wrote to its data in this directory, in Unix milliseconds, or undefined if there is no
 * such data. The time is recorded with the names and sizes of Go's files, because a copy of the directory may have new
 * modification times, and a later time would make users' IPFS pins count as Go's.
 */
export async function goStoppedAt(options: GoStopOptions): Promise<number | undefined> {
  const folder = goFolder(options)
  if (folder === undefined) return undefined
  const { fingerprint, lastWrite } = await scanGoFiles(folder)
  if (lastWrite === undefined) return undefined
  const record = join(options.configFolder, RECORD)
  const [, known, time] = /^(\w+) (\d{1,15})\n$/.exec((await readRecord(record)) ?? '') ?? []
  if (known === fingerprint) return Number(time)
  await writeDurably(record, `${fingerprint} ${lastWrite}\n`).catch((err: unknown) =>
    options.logger.child('cluster').warn('cannot record when the Go peer stopped', { err }),
  )
  return lastWrite
}

/** Finds Go's crdt datastore, or the raft directory that a removed Go peer has set aside. */
function goFolder({ config, formerData }: GoStopOptions): string | undefined {
  if (formerData?.kind === 'go') return formerData.folder
  // Go keeps its log only if it has a snapshot. A log in an older backup may therefore be from before a rollback.
  const backup = modeOf(config).folder.backups()[0]?.path
  // Usually the backup is this program's own, which must not prevent a start even if it is unreadable.
  return backup !== undefined && existsSync(join(backup, GO_RAFT_LOG)) ? backup : undefined
}
