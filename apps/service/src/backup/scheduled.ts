import { createReadStream } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import {
  type AddOptions,
  type CidText,
  type Clock,
  type ClusterApi,
  ClusterError,
  defaultPinOptions,
  type Logger,
  nanosOf,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { makeFolder, onDisk, writeStream } from '@cluster/runtime/files'

export interface BackupSettings {
  /** Milliseconds between two backups; 0 for none. */
  readonly intervalMs: number
  readonly folder: string
  readonly keep: number
  /** Whether each is pinned in the cluster, too. */
  readonly isPinned: boolean
}

export interface BackupDeps {
  readonly cluster: Pick<ClusterApi, 'backup' | 'add'>
  readonly settings: BackupSettings
  readonly clock: Clock
  readonly logger: Logger
}

/** As `pins-20261220T181448Z.backup`: the time in UTC. */
const NAME = /^pins-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.backup$/
const nameOf = (ms: number): string => `pins-${new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')}.backup`
const timeOf = (name: string): number => Date.parse(name.replace(NAME, '$1-$2-$3T$4:$5:$6Z'))

/** Milliseconds until the next try, if a backup has failed. */
const AGAIN_MS = 10 * 60_000

/** Runs `keepBackups`, and restarts it when the settings change. */
export class ScheduledBackups {
  readonly #deps: Omit<BackupDeps, 'settings'>
  readonly #signal: AbortSignal
  #settings: BackupSettings | undefined
  #former = new AbortController()

  /** The backups end when `signal` fires. */
  constructor(deps: Omit<BackupDeps, 'settings'>, signal: AbortSignal) {
    this.#deps = deps
    this.#signal = signal
  }

  configure(settings: BackupSettings): void {
    if (isDeepStrictEqual(settings, this.#settings)) return
    this.#settings = settings
    this.#former.abort()
    this.#former = new AbortController()
    void keepBackups({ ...this.#deps, settings }, AbortSignal.any([this.#signal, this.#former.signal]))
  }
}

/**
 * Saves the pinset at each interval, until `signal` fires. The interval counts from the latest file, also after a
 * restart.
 */
export async function keepBackups(deps: BackupDeps, signal: AbortSignal): Promise<void> {
  const { settings, clock, logger } = deps
  const { intervalMs, folder } = settings
  if (intervalMs === 0) return
  while (!signal.aborted) {
    try {
      const latest = (await backupsIn(folder))[0]
      const dueMs = latest === undefined ? 0 : timeOf(latest) + intervalMs - clock.now()
      // If the clock was set back, the latest backup seems to come from the future.
      if (dueMs > 0) await pause(clock, Math.min(dueMs, intervalMs), signal)
      if (!signal.aborted) await saveNow(deps, signal)
    } catch (err) {
      if (signal.aborted) return
      logger.error('the pinset was not backed up, which is tried again', { folder, err })
      // The pause only rejects when `signal` fires, which ends the loop.
      await pause(clock, Math.min(AGAIN_MS, intervalMs), signal).catch(() => undefined)
    }
  }
}

/** The names, the newest first. */
async function backupsIn(folder: string): Promise<readonly string[]> {
  await onDisk(folder, () => makeFolder(folder))
  return (await readdir(folder))
    .filter((name) => NAME.test(name))
    .sort()
    .reverse()
}

async function saveNow(deps: BackupDeps, signal: AbortSignal): Promise<void> {
  const { cluster, settings, clock, logger } = deps
  const { folder, keep, isPinned } = settings
  if (cluster.backup === undefined) throw new ClusterError('BAD_REQUEST', { why: 'this cluster makes no backups' })
  const file = join(folder, nameOf(clock.now()))
  await writeStream(cluster.backup({ signal }), file)
  logger.info('the pinset was backed up', { file })
  // Files that a wrong clock has dated in the future must not displace the new one.
  const older = (await backupsIn(folder)).filter((name) => name < basename(file))
  for (const name of older.slice(keep - 1)) await rm(join(folder, name))
  if (isPinned) logger.info('the backup is pinned in the cluster', { cid: await pinFile(deps, file, signal) })
}

/** The pin expires when the file goes, too. */
async function pinFile({ cluster, settings, clock }: BackupDeps, file: string, signal: AbortSignal): Promise<CidText> {
  const { intervalMs, keep } = settings
  const options: AddOptions = {
    ...defaultPinOptions(),
    name: basename(file),
    expireAt: nanosOf(Math.ceil(clock.now() + keep * intervalMs)),
    ...{ local: false, recursive: false, hidden: false, wrap: false, shard: false, noPin: false, noCopy: false },
    ...{ streamChannels: true, progress: false, format: 'unixfs', layout: 'balanced', chunker: 'size-262144' },
    ...{ rawLeaves: true, hashFunction: 'sha2-256', cidVersion: 1 },
  }
  const source = { type: 'file', path: basename(file), content: createReadStream(file) } as const
  let root: CidText | undefined
  const sources = async function* () {
    yield source
  }
  for await (const { cid } of cluster.add(sources(), options, { signal })) root = cid ?? root
  if (root === undefined) throw new ClusterError('INTERNAL', { why: `${file} was added without a CID` })
  return root
}
