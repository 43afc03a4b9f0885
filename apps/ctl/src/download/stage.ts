import { hash } from 'node:crypto'
import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, posix, resolve, sep } from 'node:path'
import { errnoOf, hasDefaultAcl, removeDefaultAcl } from '@cluster/importer/disk'
import { mayBeSideFile } from '../side-file.ts'
import { below, type EntryPath } from './entry-path.ts'
import { SETGID } from './mode-bits.ts'
import { discard } from './read-only.ts'
import type { Part, Unsaved } from './unsaved.ts'

const PREFIX = '.ipfs-cluster-partial-'
const DISK_FULL: readonly unknown[] = ['ENOSPC', 'EDQUOT']

export const isStageName = (name: string): boolean => name.startsWith(PREFIX)

/** As long as the name from `mkdtemp`, so that the rename makes no path too long. */
const keptFolderOf = (target: string): string =>
  `${dirname(target)}${sep}${PREFIX}${hash('sha256', resolve(target)).slice(0, 6)}`

/** The name has the inode of the stage, so that a directory that has come with downloaded content is never taken for one. */
const cidFileIn = (folder: string): string => `${folder}${sep}cid-${lstatSync(folder, { bigint: true }).ino}`

/** The CID of what a stage holds. */
function cidIn(folder: string): string | undefined {
  try {
    return readFileSync(cidFileIn(folder), 'utf8')
  } catch {
    return undefined
  }
}

export const hasKeptStage = (target: string): boolean => cidIn(keptFolderOf(target)) !== undefined

/**
 * The temporary directory of a download. While it is in use, it has a random name. Only `keep` gives it the name that
 * the next download looks for, so neither a concurrent download nor one after a crash sees a file that is half written.
 */
export class Stage {
  /** The file or directory that is being downloaded. A kept stage has only finished files in it. */
  readonly content: string
  readonly unsaved: Unsaved
  /** The files that may be side files, until their content is read. */
  readonly sideFiles = new Set<EntryPath>()
  /** The modes of the directories that have one stored. Only those of a backup have setuid and setgid. */
  readonly directoryModes = new Map<EntryPath, number>()
  /** The saved groups of the directories that could not be given them. */
  readonly lostGroups = new Map<EntryPath, number>()
  /** The directories that are merged with existing ones, and so never reach the target themselves. */
  readonly merged = new Set<EntryPath>()
  /** Whether this is a backup that records its owners. */
  hasSavedOwners = false
  /** Whether there is anything worth keeping. */
  hasData = false
  readonly #folder: string
  readonly #keptFolder: string
  readonly #interrupted = new AbortController()
  readonly #reports: { readonly report: () => void; readonly directory: EntryPath | undefined }[] = []
  #cid: string | undefined
  #isAbandoned = false

  constructor(target: string, unsaved: Unsaved) {
    this.#folder = mkdtempSync(`${dirname(target)}${sep}${PREFIX}`)
    this.#keptFolder = keptFolderOf(target)
    this.content = `${this.#folder}${sep}content`
    this.unsaved = unsaved
  }

  /** Aborted before the stage is kept. A writer must then take its unfinished file out of `content`, synchronously. */
  get signal(): AbortSignal {
    return this.#interrupted.signal
  }

  /** The CID of the content, once it is known. */
  get cid(): string | undefined {
    return this.#cid
  }

  /** Takes over the stage that an earlier download has kept, if it is as private as this one. */
  resume(): void {
    const [own, kept] = [lstatSync(this.#folder), lstatSync(this.#keptFolder, { throwIfNoEntry: false })]
    if (kept?.uid !== own.uid || ((kept.mode ^ own.mode) & ~SETGID) !== 0) return
    renameSync(this.#keptFolder, this.#folder)
    this.#cid = cidIn(this.#folder)
    this.hasData = true
  }

  /** The group that new entries get from the directory around the stage, if any. */
  get inheritedGroup(): number | undefined {
    const { mode, gid } = lstatSync(this.#folder)
    return (mode & SETGID) !== 0 || gid !== process.getegid?.() ? gid : undefined
  }

  /** Whether new entries get an ACL or a group from that directory. */
  get inheritsRights(): boolean {
    return this.inheritedGroup !== undefined || hasDefaultAcl(this.#folder)
  }

  /** Ends that. The entries inherit nothing when they are moved to the target either. */
  disinherit({ keepsGroup }: { keepsGroup: boolean }): void {
    removeDefaultAcl(this.#folder)
    if (keepsGroup) return
    const folder = openSync(this.#folder, constants.O_DIRECTORY | constants.O_NOFOLLOW)
    try {
      fchmodSync(folder, 0o700)
      fchownSync(folder, -1, process.getegid?.() ?? -1)
    } catch {
      // The disk gives all entries the same group, like exFAT.
    } finally {
      closeSync(folder)
    }
  }

  /** Call this before each write of an archive. Throws rather than mix two versions, as of an IPNS name. */
  expect(cid: string): void {
    if (this.#cid === undefined) writeFileSync(cidFileIn(this.#folder), cid)
    else if (this.#cid !== cid) throw new Error(`the content has changed from ${this.#cid} to ${cid}`)
    this.#cid = cid
  }

  clear(): void {
    for (const name of readdirSync(this.#folder)) discard(`${this.#folder}${sep}${name}`)
    this.sideFiles.clear()
    this.directoryModes.clear()
    this.#cid = undefined
    this.hasData = false
  }

  /** Call this for each file that is, or is going to be, in the stage. */
  noteFile(path: EntryPath, mode: number | undefined, hasTime: boolean): void {
    if (mayBeSideFile(posix.basename(path), mode, hasTime)) this.sideFiles.add(path)
  }

  pathOf(path: EntryPath): Buffer {
    return below(this.content, path)
  }

  /** Where the beginning of a file waits for its rest. */
  unfinishedOf(path: EntryPath): string {
    return `${this.#folder}${sep}unfinished-${hash('sha256', path).slice(0, 32)}`
  }

  /** Names an entry that has failed, unless the whole disk has: then it throws `err`. */
  skip(path: EntryPath, err: unknown, part?: Part): void {
    // Without the top entry, there is no rest to save.
    if ((path === '' && part === undefined) || DISK_FULL.includes(errnoOf(err)) || !this.#isWritable()) throw err
    this.unsaved.refused(path, err, part)
  }

  /** Runs one step for an entry, and returns whether it has succeeded. See `skip`. */
  attempt(path: EntryPath, step: () => void, part?: Part): boolean {
    try {
      step()
      return true
    } catch (err) {
      this.skip(path, err, part)
      return false
    }
  }

  /** Puts a report off until the content is in its place. One about a `directory` is dropped if that is merged. */
  defer(report: () => void, directory?: EntryPath): void {
    this.#reports.push({ report, directory })
  }

  runReports(): void {
    for (const { report, directory } of this.#reports.splice(0))
      if (directory === undefined || !this.merged.has(directory)) report()
  }

  /** Call this if `content` may have a file that is not finished. The stage is then never kept. */
  abandon(): void {
    this.#isAbandoned = true
  }

  /** Leaves what has arrived for the next download. Returns its directory, or undefined if it is not kept. */
  keep(): string | undefined {
    this.#interrupted.abort()
    if (this.#isAbandoned || !this.hasData || this.#cid === undefined) return undefined
    try {
      renameSync(this.#folder, this.#keptFolder)
      return join(this.#keptFolder)
    } catch {
      // The disk has failed, or a concurrent download has kept its own stage.
      return undefined
    }
  }

  /** Removes the stage, unless it has been kept. */
  discard(): void {
    discard(this.#folder)
  }

  /** File systems disagree on their error codes, so a write shows whether the disk still works. */
  #isWritable(): boolean {
    const probe = `${this.#folder}${sep}probe`
    try {
      writeFileSync(probe, 'x')
      rmSync(probe)
      return true
    } catch {
      return false
    }
  }
}
