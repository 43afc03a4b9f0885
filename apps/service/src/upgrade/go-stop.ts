import { hash } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { ErrorData, Logger } from '@cluster/interface'
import { writeDurably } from '@cluster/runtime/files'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { unlessMissing } from './go-datastore.ts'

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
  const paths = await goFiles(options)
  if (paths === undefined) return undefined
  const stats = await Promise.all(paths.names.map((name) => stat(join(paths.folder, name)).catch(unlessMissing)))
  const files = stats.flatMap((file, i) => (file?.isFile() ? [{ ...file, name: paths.names[i] }] : []))
  if (files.length === 0) return undefined
  const digest = hash('sha256', JSON.stringify(files.map(({ name, size }) => [name, size])))
  const record = join(options.configFolder, RECORD)
  const [, known, time] = /^(\w+) (\d{1,15})\n$/.exec(await readFile(record, 'utf8').catch(() => '')) ?? []
  if (known === digest) return Number(time)
  const stoppedAt = Math.ceil(files.reduce((latest, { mtimeMs }) => Math.max(latest, mtimeMs), 0))
  await writeDurably(record, `${digest} ${stoppedAt}\n`).catch((err: unknown) =>
    options.logger.child('cluster').warn('cannot record when the Go peer stopped', { err }),
  )
  return stoppedAt
}

/** Lists Go's crdt datastore, or the raft directory that a removed Go peer has set aside. */
async function goFiles({ config, formerData }: GoStopOptions) {
  const isCrdt = formerData?.kind === 'go'
  // Go keeps its log only if it has a snapshot. A log in an older backup may therefore be from before a rollback.
  const folder = isCrdt ? formerData.folder : modeOf(config).folder.backups()[0]?.path
  if (folder === undefined) return undefined
  // The log grows in large steps, so only the names of the snapshots tell two runs apart.
  const names = await readdir(folder, { recursive: true }).catch((): string[] => [])
  return isCrdt || names.includes(GO_RAFT_LOG) ? { folder, names: names.sort() } : undefined
}
