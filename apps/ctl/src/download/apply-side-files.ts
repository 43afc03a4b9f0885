// Gives the entries of a stage their owners, hard links and special bits (docs/internals/save.md#owners-and-hard-links).
import { createHash } from 'node:crypto'
import {
  chmodSync,
  closeSync,
  existsSync,
  fstatSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  unlinkSync,
} from 'node:fs'
import { basename, dirname, posix } from 'node:path'
import { reasonOf } from '@cluster/importer/disk'
import { decodeFileName } from '@cluster/interface'
import { escapeForTerminal } from '../format/escape.ts'
import { type Id, localIds, type Owner, parseSideFile, SIDE_FILE_BYTES_MAX, type SideFile } from '../side-file.ts'
import { below, type EntryPath, entryPathOf, parentOf, shown } from './entry-path.ts'
import { withGroupAsOthers } from './mode-bits.ts'
import { changing } from './read-only.ts'
import { type SpecialEntries, setSpecialBits } from './special-bits.ts'
import type { Stage } from './stage.ts'

export interface Ownership {
  /** The owner to set for the top of the stage. */
  readonly inherited: Owner | undefined
  /** Whether the stored numbers win over the names. */
  readonly isNumeric: boolean
  /** Set for a backup with special bits, or whose directories have inherited setgid. */
  readonly special?: Special | undefined
}

interface Special {
  readonly entries: SpecialEntries
  /** The saved owner of the top of the stage, also if it is not to be set. */
  readonly top: Owner | undefined
  /** See `Backups.distrust`. */
  readonly distrust: string | undefined
}

/** Removes the side files from a stage, applies them, and sets the special bits. */
export function applySideFiles(stage: Stage, { inherited, isNumeric, special }: Ownership): void {
  if (inherited === undefined && special === undefined && stage.sideFiles.size === 0) return
  const folder = openSync(dirname(stage.content), 'r')
  try {
    const restorer = new Restorer(stage, folder, isNumeric)
    restorer.run(inherited)
    // A change of the owner clears setuid and setgid.
    if (special) restorer.setSpecialBits(special)
    stage.defer(() => restorer.warn())
  } finally {
    closeSync(folder)
  }
}

const NOT_PRIVATE = 'this disk cannot keep other users out of the download'

/** A file or symlink, or a directory after all its entries. */
interface Found {
  readonly path: EntryPath
  readonly owner: Owner | undefined
  /** Set for a file: the path of its first link, which may be its own, and may lie outside the download. */
  readonly first?: EntryPath
}

/** The entries for which the same thing could not be done. */
interface Missed {
  count: number
  readonly example: string
}

class Restorer {
  readonly #stage: Stage
  /** The directory of the stage. */
  readonly #folder: string
  readonly #isPrivate: boolean
  readonly #idsOf: ReturnType<typeof ownerResolver>
  /** By their directories. */
  readonly #sides = new Map<EntryPath, SideFile>()
  /** Set if the owners in a side file, or those above the download, may be missing. */
  #lacksOwners: boolean
  #unowned: Missed | undefined
  #copied: Missed | undefined

  /** Whoever owns the directory around the stage can replace the stage, but not what its descriptor leads to. */
  constructor(stage: Stage, folder: number, isNumeric: boolean) {
    const { uid, mode } = fstatSync(folder)
    this.#stage = stage
    this.#idsOf = ownerResolver(isNumeric)
    this.#lacksOwners = stage.unsaved.count > 0
    this.#folder = existsSync(`/proc/self/fd/${folder}`) ? `/proc/self/fd/${folder}` : dirname(stage.content)
    this.#isPrivate = uid === process.geteuid?.() && (mode & 0o022) === 0
  }

  run(inherited: Owner | undefined): void {
    for (const path of this.#stage.sideFiles)
      if (!this.#stage.attempt(path, () => this.#take(path))) this.#lacksOwners = true
    if (inherited === undefined && this.#sides.size === 0) return
    this.#linkAll(inherited)
    for (const { path, owner } of this.#walk('', inherited)) if (owner !== undefined) this.#chown(path, owner)
  }

  setSpecialBits({ entries, top, distrust }: Special): void {
    const stage = this.#stage
    const isWhole = stage.unsaved.count === 0
    const inheritsGroup = stage.inheritedGroup !== undefined
    const doubt = this.#lacksOwners ? 'its owner may be among what could not be restored' : undefined
    for (const { path, owner, first } of this.#walk('', top)) {
      const [mode, error] = [entries.modes.get(path), entries.errors.get(path)]
      // Otherwise the archive has most likely failed at the same block, and the entry is named.
      if (error !== undefined && isWhole) stage.unsaved.unreadable(path, error, 'the special bits')
      if (mode === undefined && (first !== undefined || !inheritsGroup)) continue
      const restored = { path, at: this.#at(path), mode: mode ?? 0, saved: owner && this.#idsOf(owner) }
      if (this.#isPrivate)
        stage.attempt(path, () => setSpecialBits(stage, restored, distrust ?? doubt), 'the special bits')
      else if (mode !== undefined) stage.defer(() => stage.unsaved.withheld(path, mode, NOT_PRIVATE), path)
    }
  }

  warn(): void {
    const warnOf = (missed: Missed | undefined, what: string, fix: string) => {
      if (missed === undefined) return
      process.stderr.write(
        `${escapeForTerminal(`warning: ${what}: ${missed.count}, such as ${missed.example}${fix}`)}\n`,
      )
    }
    warnOf(this.#unowned, 'entries whose owner or group could not be set', '. Fix: run the command as root')
    warnOf(this.#copied, 'hard links that have become copies', '')
  }

  #at(path: EntryPath): Buffer {
    return below(`${this.#folder}/${basename(this.#stage.content)}`, path)
  }

  #take(path: EntryPath): void {
    const at = this.#at(path)
    // The download may have left it out.
    const stats = lstatSync(at, { throwIfNoEntry: false })
    const side = stats?.isFile() && stats.size <= SIDE_FILE_BYTES_MAX && parseSideFile(readFileSync(at, 'utf8'))
    this.#lacksOwners ||= stats !== undefined && !side
    if (!side) return
    this.#sides.set(parentOf(path), side)
    this.#changeEntry(path, () => unlinkSync(at))
  }

  /** The directory of the entry keeps its mode and its time. */
  #changeEntry(path: EntryPath, change: () => void): void {
    const directory = this.#at(parentOf(path))
    const { atime, mtime } = lstatSync(directory)
    changing(directory, change)
    this.#stage.attempt(parentOf(path), () => lutimesSync(directory, atime, mtime), 'the time')
  }

  /** Takes its paths only from the disk, and follows no symlink. */
  *#walk(path: EntryPath, given: Owner | undefined): Generator<Found> {
    const side = this.#sides.get(path)
    const owner = side?.owners.get('.') ?? given
    const at = this.#at(path)
    const list = () => {
      if (lstatSync(at).isDirectory()) entries = readdirSync(at, { withFileTypes: true, encoding: 'buffer' })
    }
    let entries: readonly { name: Buffer; isFile(): boolean; isDirectory(): boolean }[] = []
    this.#stage.attempt(path, list, 'the owner')
    for (const entry of entries) {
      const name = decodeFileName(entry.name)
      const child = posix.join(path, entry.name.toString('latin1'))
      const own = side?.owners.get(name) ?? owner
      const link = side?.links.get(name)
      if (entry.isDirectory()) yield* this.#walk(child, own)
      else if (!entry.isFile()) yield { path: child, owner: own }
      else yield { path: child, owner: own, first: link === undefined ? child : firstOf(path, link) }
    }
    yield { path, owner }
  }

  #linkAll(inherited: Owner | undefined): void {
    const groups = new Map<EntryPath | undefined, Found[]>()
    for (const [directory, { links }] of this.#sides)
      for (const link of links.values()) groups.set(firstOf(directory, link), [])
    if (groups.size === 0) return
    for (const found of this.#walk('', inherited)) groups.get(found.first)?.push(found)
    const buffer = Buffer.allocUnsafe(1024 * 1024)
    for (const files of groups.values()) {
      const kept = new Map<string, EntryPath>()
      if (files.length > 1) for (const file of files) this.#link(file, kept, buffer)
    }
  }

  /** `kept` has the earlier files of the group, by all that a link would share. */
  #link({ path, owner }: Found, kept: Map<string, EntryPath>, buffer: Buffer): void {
    const [at, spare] = [this.#at(path), `${this.#folder}/link`]
    let key: string | undefined
    try {
      const { mode, mtimeMs } = lstatSync(at)
      key = JSON.stringify([mode, mtimeMs, owner, digestOf(at, buffer)])
      const same = kept.get(key)
      if (same === undefined) return void kept.set(key, path)
      // A rename between two links of one file, as after a resumed download, leaves both.
      rmSync(spare, { force: true })
      linkSync(this.#at(same), spare)
      this.#changeEntry(path, () => renameSync(spare, at))
    } catch (err) {
      // The disk has no hard links, or no more for that file. The copy has the same content.
      if (key !== undefined) kept.set(key, path)
      this.#copied ??= { count: 0, example: `${shown(path)} (${reasonOf(err)})` }
      this.#copied.count++
    }
  }

  #chown(path: EntryPath, { user, group }: Owner): void {
    const at = this.#at(path)
    const { uid, gid } = this.#idsOf({ user, group })
    const count = () => {
      this.#unowned ??= { count: 0, example: `${shown(path)} (${user.name ?? user.id}:${group.name ?? group.id})` }
      this.#unowned.count++
    }
    const change = () => {
      const stats = lstatSync(at)
      if (stats.uid === uid && stats.gid === gid) return
      if (process.geteuid?.() === 0) {
        if (!this.#isPrivate) throw new Error(NOT_PRIVATE)
        return lchownSync(at, uid, gid)
      }
      if (stats.uid === uid && this.#isPrivate && trySetGroup(at, gid)) return
      if (stats.isDirectory()) this.#stage.defer(count, path)
      else count()
      if (stats.gid === gid || stats.isSymbolicLink()) return
      if (stats.isDirectory()) this.#stage.lostGroups.set(path, gid)
      if (this.#isPrivate) chmodSync(at, withGroupAsOthers(stats.mode))
    }
    this.#stage.attempt(path, change, 'the owner')
  }
}

const idsByName = (ids: readonly Id[]): ReadonlyMap<string | undefined, number> =>
  new Map(ids.map(({ name, id }) => [name, id]))

/** Returns a function that finds the numbers of a saved owner on this machine. */
export function ownerResolver(isNumeric: boolean): (owner: Owner) => { uid: number; gid: number } {
  const users = idsByName(isNumeric ? [] : localIds('/etc/passwd'))
  const groups = idsByName(isNumeric ? [] : localIds('/etc/group'))
  return ({ user, group }) => ({ uid: users.get(user.name) ?? user.id, gid: groups.get(group.name) ?? group.id })
}

/** Only ever compared with other paths. */
const firstOf = (directory: EntryPath, link: string): EntryPath => posix.join(directory, entryPathOf(link))

function trySetGroup(path: Buffer, gid: number): boolean {
  try {
    lchownSync(path, -1, gid)
    return true
  } catch {
    // The user is not in that group, which the caller reports.
    return false
  }
}

function digestOf(path: Buffer, buffer: Buffer): string {
  const digest = createHash('sha256')
  const file = openSync(path, 'r')
  try {
    for (let read = readSync(file, buffer); read > 0; read = readSync(file, buffer))
      digest.update(buffer.subarray(0, read))
  } finally {
    closeSync(file)
  }
  return digest.digest('hex')
}
