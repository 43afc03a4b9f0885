// Goes on from the stage of an interrupted download of the same content.
import { chmodSync, constants, lstatSync, lutimesSync, openSync, readdirSync, renameSync } from 'node:fs'
import { dirname } from 'node:path'
import type { ContentEntry } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { type EntryPath, parentOf } from './entry-path.ts'
import { changing, discard } from './read-only.ts'
import { SparseFile } from './sparse-file.ts'
import type { Stage } from './stage.ts'

/** `begun` is a file of which the stage has the beginning, or a directory, which may lack entries. */
type Progress = 'absent' | 'begun' | 'finished'

/** Tells how far a stage has got with each entry of a listing. */
export class StagedEntries {
  readonly #stage: Stage
  /** The names in the directories on the way to the latest entry. On a disk that ignores case, a lookup may find another. */
  readonly #open: { readonly path: EntryPath; readonly names: ReadonlySet<string> }[] = []

  constructor(stage: Stage) {
    this.#stage = stage
  }

  /** Call this in depth-first order, and only for the entries of a directory that has begun. Removes what does not match. */
  progressOf(path: EntryPath, entry: ContentEntry): Progress {
    const at = this.#stage.pathOf(path)
    if (isFile(entry)) this.#stage.noteFile(path, entry.mode, entry.mtime !== undefined)
    if (entry.isFolder && entry.mode !== undefined) this.#stage.directoryModes.set(path, entry.mode & 0o1777)
    const found = this.#isListed(path) ? lstatSync(at, { throwIfNoEntry: false }) : undefined
    const isBegun = () => lstatSync(this.#stage.unfinishedOf(path), { throwIfNoEntry: false })?.isFile() === true
    if (found === undefined) return isFile(entry) && isBegun() ? 'begun' : 'absent'
    // The type of an unreadable entry is unknown.
    if (entry.error !== undefined) return found.isDirectory() ? 'absent' : 'finished'
    // A file can be short after a power failure.
    const isFileWhole = isFile(entry) ? found.isFile() && BigInt(found.size) === entry.size : found.isSymbolicLink()
    if (!(entry.isFolder ? found.isDirectory() && (found.mode & 0o500) === 0o500 : isFileWhole)) {
      changing(directoryOf(this.#stage, path), () => discard(at))
      return 'absent'
    }
    // If the disk has refused the time, this names the entry again.
    if (found.mtimeMs !== (entry.mtime?.secs ?? 0) * 1000) setTime(this.#stage, path, entry)
    if (!entry.isFolder) return 'finished'
    this.#open.push({ path, names: new Set(readdirSync(at, 'latin1')) })
    return 'begun'
  }

  #isListed(path: EntryPath): boolean {
    if (path === '') return true
    const parent = parentOf(path)
    this.#open.length = this.#open.findLastIndex((each) => each.path === parent) + 1
    const name = path.slice(path.lastIndexOf('/') + 1)
    const has = (each: string) => this.#open.at(-1)?.names.has(each) === true
    // Some disks of macOS store names decomposed.
    return has(name) || has(Buffer.from(Buffer.from(name, 'latin1').toString().normalize('NFD')).toString('latin1'))
  }
}

export const isFile = ({ isFolder, target, error }: ContentEntry): boolean =>
  !isFolder && target === undefined && error === undefined

const directoryOf = (stage: Stage, path: EntryPath): Buffer =>
  path === '' ? Buffer.from(dirname(stage.content)) : stage.pathOf(parentOf(path))

function setTime(stage: Stage, path: EntryPath, { mtime }: ContentEntry): void {
  if (mtime === undefined) return
  stage.attempt(path, () => lutimesSync(stage.pathOf(path), new Date(), new Date(mtime.secs * 1000)), 'the time')
}

/** A file of which the stage has the beginning. */
export interface Unfinished {
  readonly path: EntryPath
  readonly entry: ContentEntry
}

/** Appends what `read` returns from an offset on, and puts the file in its place in the stage. */
export async function finishFile(
  stage: Stage,
  { path, entry }: Unfinished,
  read: (offset: number) => AsyncIterable<Uint8Array>,
): Promise<void> {
  const aside = stage.unfinishedOf(path)
  try {
    await appendRest(aside, Number(entry.size), read)
    const directory = directoryOf(stage, path)
    const { atime, mtime } = lstatSync(directory)
    changing(directory, () => renameSync(aside, stage.pathOf(path)))
    setTime(stage, path, entry)
    if (path !== '') stage.attempt(parentOf(path), () => lutimesSync(directory, atime, mtime), 'the time')
  } catch (err) {
    if (err instanceof RestError && (path === '' || !isAboutFile(err))) throw err
    if (err instanceof RestError) stage.unsaved.unreadable(path, err.message)
    else stage.skip(path, err)
    discard(aside)
  }
}

/** A failed connection has no code, and neither has the answer of a proxy. */
const isAboutFile = ({ code, status }: RestError): boolean => code !== undefined && status !== 401 && status !== 429

async function appendRest(path: string, size: number, read: (offset: number) => AsyncIterable<Uint8Array>) {
  const { size: offset, mode } = lstatSync(path)
  const isReadOnly = (mode & 0o200) === 0
  if (isReadOnly) chmodSync(path, mode | 0o200)
  const file = new SparseFile(openSync(path, constants.O_WRONLY), offset)
  const append = async () => {
    if (file.length < size) for await (const chunk of read(file.length)) file.append(chunk)
  }
  try {
    if (isReadOnly) chmodSync(path, mode)
    // The peer also breaks the connection at a lost block. It says why only if the request begins there.
    await append().catch((err: unknown) => (err instanceof RestError ? append() : Promise.reject(err)))
  } finally {
    file.close({ keepsLastZeros: true, flushes: true })
  }
  const found = lstatSync(path).size
  if (found === size) return
  discard(path)
  throw new Error(`the peer has sent ${found} bytes of it instead of ${size}`)
}
