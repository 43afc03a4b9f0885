// All file system calls are synchronous: that is faster for small files, and a signal never finds one in progress.
import { chmodSync, lstatSync, lutimesSync, mkdirSync, openSync, renameSync, symlinkSync, unlinkSync } from 'node:fs'
import type { Header } from 'tar'
import { escapeForTerminal } from '../format/escape.ts'
import { type EntryPath, entryPathOf, parentOf } from './entry-path.ts'
import { SPECIAL } from './mode-bits.ts'
import { unlock } from './read-only.ts'
import { SparseFile } from './sparse-file.ts'
import type { Stage } from './stage.ts'
import { type Entry, nextEntry, paddingOf, RECORD, Reader } from './tar-reader.ts'
import { REPAIR_FIX } from './unsaved.ts'

export interface UntarOptions {
  /** The paths that the archive is limited to. */
  readonly paths: readonly string[] | undefined
  /** Called before anything is written if the top entry is not a directory. */
  onFile(): void
  /** Whether stored permissions apply in spite of the umask. It is asked only if that makes a difference. */
  ignoresUmask?(): Promise<boolean>
  /** Called for each entry that has a time of its own, as those of a backup do. */
  onDated?(): void
  /** Called for each entry with its whole stored mode, unless the peer runs 2.0.0, which does not send that. */
  onMode?(path: EntryPath, mode: number): void
}

/**
 * Extracts a peer's tar archive, whose top entry becomes the content of the stage. Nothing can be written elsewhere: an
 * entry is only created directly in a real directory of the stage, and never over or through something that exists. The
 * extractor of the `tar` package is not used, because it decodes names as UTF-8 and replaces duplicates.
 * An entry is named and left out if the disk refuses it, or if the peer has marked it with a hard link
 * (docs/reference/apis.md#damaged-content).
 */
export async function untar(archive: AsyncIterable<Uint8Array>, stage: Stage, options: UntarOptions): Promise<void> {
  const chunks = archive[Symbol.asyncIterator]()
  const reader = new Reader(chunks)
  try {
    const top = await nextEntry(reader)
    if (top === undefined) throw new Error('the archive is empty')
    if (top.header.type !== 'Directory') options.onFile()
    // The peer names the top entry after its CID.
    stage.expect(top.path)
    const tree = new Tree(stage, options.paths)
    stage.signal.onabort = () => tree.interrupt()
    const umask = process.umask()
    let ignoresUmask: boolean | undefined
    for (let entry: Entry | undefined = top; entry !== undefined; entry = await nextEntry(reader)) {
      const { size = 0, mode = 0, ctime, type, devmaj, devmin = 0 } = entry.header
      // An entry with a ctime, such as a stream, has neither a time nor a mode of its own.
      const isMasked = (mode & umask) !== 0 && ctime === undefined && (type === 'File' || type === 'Directory')
      if (ctime === undefined) options.onDated?.()
      if (isMasked) ignoresUmask ??= (await options.ignoresUmask?.()) ?? false
      const path = entry === top ? '' : pathBelow(top, entry)
      if (devmaj === 1) options.onMode?.(path, mode | (devmin & SPECIAL))
      if (isMasked && ignoresUmask) withoutUmask(() => tree.begin(path, entry))
      else tree.begin(path, entry)
      if (size > 0) for await (const chunk of reader.stream(size)) tree.append(chunk)
      if (size > 0) await reader.skip(paddingOf(size))
    }
    await reader.skip(RECORD)
    tree.finishFrom(0)
  } finally {
    await chunks.return?.()
  }
}

/** A chmod afterwards could cost a directory the setgid bit that passes its group on. */
function withoutUmask(create: () => void): void {
  const umask = process.umask(0)
  try {
    create()
  } finally {
    process.umask(umask)
  }
}

const unsafe = ({ path }: Entry) =>
  new Error(`the name ${JSON.stringify(Buffer.from(path, 'latin1').toString())} is unsafe`)

function pathBelow(top: Entry, entry: Entry): EntryPath {
  if (entry.path === top.path && entry.header.type === 'Link') return ''
  const path = entry.path.slice(top.path.length + 1)
  if (!entry.path.startsWith(`${top.path}/`) || /^\/|(^|\/)\.{0,2}$/.test(path)) throw unsafe(entry)
  return path
}

interface Begun {
  readonly path: EntryPath
  readonly header: Header
}

/** Writes the entries of one archive. */
class Tree {
  readonly #stage: Stage
  /** The directories on the way to the wanted paths, which an earlier archive may have made. */
  readonly #shared = new Set<EntryPath>()
  /** The archive is in depth-first order, so only the last entry and its ancestors are unfinished. */
  readonly #open: Begun[] = []
  /** The last entry, if it is a file. It is unfinished until the next header, which may be its marker. */
  #file: { readonly path: EntryPath; readonly writer: SparseFile } | undefined
  /** The last entry that the disk has refused. What is below it is left out with it. */
  #refused: EntryPath | undefined

  constructor(stage: Stage, paths: readonly string[] = []) {
    this.#stage = stage
    for (const path of paths)
      for (let at = parentOf(entryPathOf(path)); !this.#shared.has(at); at = parentOf(at)) this.#shared.add(at)
  }

  begin(path: EntryPath, entry: Entry): void {
    if (this.#refused !== undefined && `${path}/`.startsWith(`${this.#refused}/`)) return
    this.#refused = undefined
    const isMarker = entry.header.type === 'Link'
    const begun = isMarker ? this.#open.findLast((each) => each.path === path) : undefined
    if (begun !== undefined) {
      this.#mark(begun, entry.target.toString())
      return
    }
    const parentPath = parentOf(path)
    const parent = this.#open.findLastIndex((each) => each.header.type === 'Directory' && each.path === parentPath)
    if (parent < 0 && path !== '') throw unsafe(entry)
    this.finishFrom(parent + 1)
    if (isMarker) this.#stage.unsaved.unreadable(path, entry.target.toString())
    else if (this.#stage.attempt(path, () => this.#create(path, entry))) this.#open.push({ path, header: entry.header })
    else this.#refused = path
  }

  append(chunk: Uint8Array): void {
    const file = this.#file
    if (file === undefined) return
    try {
      file.writer.append(chunk)
    } catch (err) {
      this.#refused = file.path
      this.#dropFile()
      this.#stage.skip(file.path, err)
    }
  }

  /** Finishes the open entries from this depth on. */
  finishFrom(depth: number): void {
    this.#closeFile()
    for (const begun of this.#open.splice(depth).reverse()) this.#finish(begun)
  }

  /** Sets the unfinished file aside, and leaves the rest as it is at the end of an archive. */
  interrupt(): void {
    const file = this.#file
    try {
      if (file !== undefined) {
        this.#forgetFile()
        renameSync(this.#stage.pathOf(file.path), this.#stage.unfinishedOf(file.path))
        // The zeros at the end may be the peer's filling for a lost block.
        file.writer.close({ keepsLastZeros: false, flushes: true })
        this.#stage.hasData = true
      }
      this.finishFrom(0)
    } catch {
      this.#stage.abandon()
    }
  }

  #mark({ path, header }: Begun, why: string): void {
    const isDirectory = header.type === 'Directory'
    // The peer has filled a file with zeros.
    if (isDirectory) this.#closeFile()
    else this.#dropFile()
    if (!isDirectory && path === '') throw new Error(`${escapeForTerminal(why)}. Fix: ${REPAIR_FIX}`)
    this.#stage.unsaved.unreadable(path, why, isDirectory ? 'some entries' : undefined)
  }

  /** Creates an entry with its mode less the umask, so that other users never have more access than at the end. */
  #create(path: EntryPath, { header, target }: Entry): void {
    const { type, mode = 0o644 } = header
    const at = this.#stage.pathOf(path)
    if (type === 'File') this.#file = { path, writer: new SparseFile(openSync(at, 'wx', mode & 0o777)) }
    else if (type === 'SymbolicLink') symlinkSync(target, at)
    else if (type !== 'Directory') throw new Error(`it has the unsupported type ${type}`)
    else if (this.#shared.has(path) && lstatSync(at, { throwIfNoEntry: false })?.isDirectory()) unlock(at)
    else mkdirSync(at, { mode: (mode & 0o1777) | 0o700 })
    if (type === 'File') this.#stage.noteFile(path, mode, header.ctime === undefined)
    // The peer makes up 0755 for a directory without a mode, and such a directory usually has no time either.
    if (type === 'Directory' && (mode !== 0o755 || header.ctime === undefined))
      this.#stage.directoryModes.set(path, mode & 0o1777)
  }

  #closeFile(): void {
    if (this.#file === undefined) return
    const { path, writer } = this.#file
    this.#file = undefined
    try {
      writer.close({ keepsLastZeros: true, flushes: path === '' })
    } catch (err) {
      this.#open.pop()
      this.#remove(path)
      this.#stage.skip(path, err)
    }
  }

  #forgetFile(): void {
    this.#file = undefined
    this.#open.pop()
  }

  #dropFile(): void {
    if (this.#file === undefined) return
    const { path, writer } = this.#file
    this.#forgetFile()
    try {
      writer.close({ keepsLastZeros: false, flushes: false })
    } catch {
      // A network disk repeats the error of a write here.
    }
    this.#remove(path)
  }

  #remove(path: EntryPath): void {
    try {
      unlinkSync(this.#stage.pathOf(path))
    } catch (err) {
      this.#stage.abandon()
      throw err
    }
  }

  /** Applies what has to wait until an entry has all its content: its time, and the owner's permissions on a directory. */
  #finish({ path, header }: Begun): void {
    const { type, mode = 0o700, mtime, ctime } = header
    const at = this.#stage.pathOf(path)
    this.#stage.hasData ||= path !== '' || type !== 'Directory'
    // An entry with a ctime has no stored time: see `tarOf` in @cluster/exporter.
    if (mtime !== undefined && ctime === undefined)
      this.#stage.attempt(path, () => lutimesSync(at, new Date(), mtime), 'the time')
    const denied = ~mode & 0o700
    if (type === 'Directory' && denied !== 0)
      this.#stage.attempt(path, () => chmodSync(at, lstatSync(at).mode & 0o7777 & ~denied), 'the permissions')
  }
}
