import { rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { diskSpaceOf } from '@cluster/core'
import { addSourcesOf } from '@cluster/importer/input'
import {
  addOptionsOf,
  type BackupTrailer,
  type CidText,
  type Clock,
  type ClusterApi,
  ClusterError,
  type ConsensusSession,
  errorText,
  isOneOf,
  type Logger,
  nanosOf,
  PINSET_BACKUP,
  PinKey,
  type Pinset,
} from '@cluster/interface'
import { saveBackup } from '@cluster/runtime/backup'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import {
  compareNames,
  isInterim,
  lastTimeIn,
  listBackups,
  nameOf,
  newestGoodBackup,
  SUPERSEDED,
  timeOf,
  trailerOf,
} from './files.ts'
import { LostBackups } from './loss.ts'
import type { BackupSettings } from './section.ts'
import { errorFileIn } from './status.ts'
import { withoutSecrets } from './without-secrets.ts'

export interface BackupDeps {
  readonly cluster: Required<Pick<ClusterApi, 'backup' | 'add' | 'history'>>
  readonly session: Pick<ConsensusSession, 'sync' | 'accountLog'> & {
    readonly pinset: Pick<Pinset, 'appliedIndex' | 'count' | 'get'>
    status(): { readonly cluster: string | undefined }
  }
  /** A follower cannot restore, and gets its pinset from others. */
  readonly isFollower: boolean
  /** Says how to restore from a file. */
  readonly adviceFor: (file: string) => string
  readonly configFolder: string
  readonly clock: Clock
  readonly logger: Logger
}

/** Delay before a failed backup is retried. */
const RETRY_MS = 10 * 60_000
/** Errors of a cluster that is unavailable. Other conditions report those, and they often pass within seconds. */
const UNAVAILABLE = ['NO_LEADER', 'NOT_LEADER', 'CATCHING_UP', 'NOT_SYNCED', 'BUSY', 'PEER_UNREACHABLE', 'RPC_LOST']
/** The pause between two interim backups grows with the pinset, so that their cost stays constant. */
const PAUSE_MS_PER_PIN = 100
/** Roughly what a pin takes in a backup. */
const PIN_BYTES = 500

/** Decides which backup is due, and writes it. Its methods must not overlap. */
export class BackupSchedule {
  readonly #deps: BackupDeps
  readonly #settings: BackupSettings
  readonly #lost: LostBackups
  #isOpen = false
  #hasUnrestored = false
  /** When the newest scheduled backup was made. */
  #scheduledMs: number | undefined
  /** The index of the pinset in the newest backup of any kind. */
  #savedIndex: number | undefined
  /** Monotonic times. */
  #savedAt = Number.NEGATIVE_INFINITY
  #retryAt = Number.NEGATIVE_INFINITY

  constructor(deps: BackupDeps, settings: BackupSettings) {
    this.#deps = deps
    this.#settings = settings
    this.#lost = new LostBackups(settings.folder, deps)
  }

  /** Does what is due. Returns false if that has to wait for the cluster. Records errors instead of throwing them. */
  async step(signal: AbortSignal): Promise<boolean> {
    const { configFolder, session, clock, logger } = this.#deps
    const { intervalMs, folder } = this.#settings
    if (clock.monotonic() < this.#retryAt) return true
    try {
      if (!this.#isOpen) await this.#open(signal)
      else if (this.#hasUnrestored) this.#hasUnrestored = (await this.#lost.review(signal)).length > 0
      const age = clock.now() - (this.#scheduledMs ?? Number.NEGATIVE_INFINITY)
      // The age is negative if the clock was set back.
      if (age >= intervalMs || age < -intervalMs) await this.#saveScheduled(signal)
      else if (clock.monotonic() - this.#savedAt >= session.pinset.count * PAUSE_MS_PER_PIN)
        await this.saveChanges(signal)
    } catch (err) {
      if (signal.aborted || isOneOf(err, UNAVAILABLE)) return false
      this.#retryAt = clock.monotonic() + Math.min(RETRY_MS, intervalMs)
      // The retry then writes a backup, whose success clears the error.
      this.#savedIndex = undefined
      // If this fails too, the log and the age of the last backup still tell.
      await writeFile(errorFileIn(configFolder), errorText(err), { mode: 0o600 }).catch(() => undefined)
      logger.error('pinset backup failed, will retry', { folder, err })
    }
    return true
  }

  /** Replaces the interim backup if the pinset has changed. */
  async saveChanges(signal: AbortSignal): Promise<void> {
    const { session, clock } = this.#deps
    // Until the schedule is open, that file may be the only record of a lost pinset.
    if (this.#isOpen && session.pinset.appliedIndex() !== this.#savedIndex)
      await this.#save('interim', clock.now(), signal)
  }

  /** Resumes the schedule from the files, and protects them if they have a pinset that this peer has lost. */
  async #open(signal: AbortSignal): Promise<void> {
    const { session, isFollower, adviceFor, clock, logger } = this.#deps
    const { folder } = this.#settings
    const newest = await newestGoodBackup(folder)
    // Within one log, what the pinset lacks has been unpinned.
    if (newest !== undefined && this.#isOfThisLog(newest.trailer)) this.#savedIndex = newest.trailer.index
    else if (newest !== undefined && !isFollower) {
      await session.sync?.whenSynced({ signal })
      await this.#lost.markIfLost(newest.file, signal)
    }
    const unrestored = await this.#lost.review(signal)
    for (const file of unrestored) logger.warn(`the pinset lacks pins of this peer's pinset backup. ${adviceFor(file)}`)
    const listing = await listBackups(folder)
    await this.#remove(listing.partial)
    this.#hasUnrestored = unrestored.length > 0
    this.#scheduledMs = lastTimeIn(listing, clock.now())
    this.#isOpen = true
  }

  #isOfThisLog({ cluster, index }: BackupTrailer): boolean {
    const { session } = this.#deps
    return cluster === (session.status().cluster ?? null) && index <= session.pinset.appliedIndex()
  }

  async #saveScheduled(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#deps
    const { folder, keep, isPinned } = this.#settings
    const now = clock.now()
    const name = await this.#save('pins', now, signal)
    const file = join(folder, name)
    this.#scheduledMs = now
    logger.info('the pinset was backed up', { file })
    const { all, unrestored } = await listBackups(folder)
    const lostMs = Math.max(...unrestored.map(timeOf))
    // The backups up to a lost pinset stay. Those that a wrong clock has dated in the future must not displace this one.
    const older = all.filter((other) => timeOf(other) > lostMs && timeOf(other) <= timeOf(name) && other !== name)
    const scheduled = [name, ...older.filter((other) => !isInterim(other))]
    // The interim backup of a former log goes once there are `keep` newer scheduled ones.
    const oldestKept = scheduled[keep - 1]
    if (oldestKept !== undefined) await this.#remove(older.slice(older.indexOf(oldestKept) + 1))
    if (isPinned)
      logger.info('the backup is pinned in the cluster', {
        cid: await pinFile(this.#deps, this.#settings, file, signal),
      })
  }

  /** Writes a backup, reads it back, and then deletes the interim ones that it replaces. Returns its name. */
  async #save(kind: 'pins' | 'interim', ms: number, signal: AbortSignal): Promise<string> {
    const { cluster, session, configFolder, clock } = this.#deps
    const { folder } = this.#settings
    await onDisk(folder, () => makeFolder(folder))
    await requireSpace(folder, session.pinset.count * PIN_BYTES)
    const { all, unrestored, superseded } = await listBackups(folder)
    const replaced = (await this.#replaceable(all, kind)).filter((other) => !unrestored.includes(other))
    const staying = [...unrestored, ...all.filter((other) => isInterim(other) && !replaced.includes(other))]
    let name = nameOf(kind, ms)
    // After a quick restart, or with a clock that resumes from its last time, a backup that must stay has this name.
    for (let later = ms + 1_000; staying.includes(name); later += 1_000) name = nameOf(kind, later)
    this.#savedIndex = (await saveBackup(cluster.backup({ signal }), join(folder, name))).index
    this.#savedAt = clock.monotonic()
    await rm(errorFileIn(configFolder), { force: true })
    await onDisk(folder, async () => {
      await rm(join(folder, name + SUPERSEDED), { force: true })
      const misdated = all.filter((other) => compareNames(other, name) < 0 && !superseded.includes(other))
      for (const other of misdated) await writeDurably(join(folder, other + SUPERSEDED), '')
    })
    await this.#remove(replaced.filter((other) => other !== name))
    return name
  }

  /**
   * The interim backups that the next backup replaces. That of a former log may be the only record of a revocation. The
   * first backup of this log shows a later restore what the log has had, and so what it has removed.
   */
  async #replaceable(all: readonly string[], next: 'pins' | 'interim'): Promise<readonly string[]> {
    const damaged: string[] = []
    const own: { readonly name: string; readonly index: number }[] = []
    for (const name of all) {
      const trailer = await trailerOf(join(this.#settings.folder, name))
      if (trailer === undefined) damaged.push(name)
      else if (this.#isOfThisLog(trailer)) own.push({ name, index: trailer.index })
    }
    const later = own.sort((a, b) => a.index - b.index).slice(next === 'interim' ? 1 : 0)
    return [...damaged, ...later.map(({ name }) => name)].filter(isInterim)
  }

  async #remove(names: readonly string[]): Promise<void> {
    const { folder } = this.#settings
    for (const name of names.flatMap((each) => [each, each + SUPERSEDED]))
      await onDisk(folder, () => rm(join(folder, name), { force: true }))
  }
}

/** The log usually shares the disk, so a backup may take only a negligible part of the reserve. */
async function requireSpace(folder: string, bytes: number): Promise<void> {
  const { free, reserve, available } = await onDisk(folder, () => diskSpaceOf(folder))
  if (bytes <= Math.max(free - reserve, available / 100)) return
  const why = `a backup of about ${Math.ceil(bytes / 1e6)} MB would use up the reserve of the disk`
  throw new ClusterError('DISK_FAILED', { file: folder, why })
}

/** Pins a backup file in the cluster, without S3 keys. The pin expires when backup rotation is due to delete the file. */
async function pinFile(
  { cluster, clock }: BackupDeps,
  { intervalMs, keep }: BackupSettings,
  file: string,
  signal: AbortSignal,
): Promise<CidText> {
  const name = basename(file)
  const expireAt = nanosOf(Math.ceil(clock.now() + keep * intervalMs))
  // The mark keeps the file, which has the CIDs of all pins, away from nodes that serve strangers.
  const options = addOptionsOf({ name, expireAt, cidVersion: 1, metadata: { [PinKey.savedFrom]: PINSET_BACKUP } })
  const sources = addSourcesOf({ path: name, content: withoutSecrets(file) })
  let root: CidText | undefined
  for await (const { cid } of cluster.add(sources, options, { signal })) root = cid ?? root
  if (root === undefined) throw new ClusterError('INTERNAL', { why: `adding ${file} to IPFS returned no CID` })
  return root
}
