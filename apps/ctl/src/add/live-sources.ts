/** Reads folders that are in use, for a backup (docs/internals/save.md). */

import { accessSync, closeSync, constants, existsSync, openSync, realpathSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import {
  type Entry,
  errnoOf,
  FileChangedError,
  nativePath,
  reasonOf,
  SpecialFileError,
  sourceOf,
  statOf,
  TooDeepError,
  type WalkOptions,
  walk,
  withoutSlash,
} from '@cluster/importer/disk'
import type { AddSource, DagLink } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { quoted } from '../pin-names.ts'
import type { Owner } from '../side-file.ts'
import { isLocal, type SourceOptions, sourcesOf } from '../sources.ts'
import { DirectoryPrints, fingerprintOf } from './directory-prints.ts'
import { cacheFolder, type FileCache } from './file-cache.ts'
import { besidePeer, isVirtual } from './left-out.ts'
import { MountPoints } from './mount-points.ts'
import { SideFiles } from './side-files.ts'

/** After these errors, the entry that was listed no longer exists. */
const VANISHED: readonly unknown[] = ['ENOENT', 'ENOTDIR', 'EISDIR']
/** More than a peer's configuration directory has. */
const NAMED_MAX = 24

const emptyError = (what: string): ClientError =>
  new ClientError(
    '',
    `${what} is empty, and would displace a good version. Fix: check the path, and that its disk is mounted`,
  )

export interface LiveOptions extends SourceOptions {
  /** If set, only the root is printed, so the upload need not name the entries of unchanged directories. */
  quieter?: boolean
  /** If set, the upload gets side files for owners and hard links. */
  sideFiles?: { readonly isWrapped: boolean } | undefined
}

export class LiveSources {
  /** The existing entries that are left out. */
  readonly unreadable = new Set<string>()
  /** How many files `scan` has found. */
  files = 0
  /** The absolute paths of the mount points that `scan` has found files on. */
  readonly mounts = new Set<string>()
  /** Set if `read` has failed, but another call would get further. */
  mustRestart = false
  readonly #paths: readonly string[]
  readonly #options: LiveOptions
  readonly #warned = new Set<string>()
  readonly #scanned = new DirectoryPrints()

  constructor(paths: readonly string[], options: LiveOptions) {
    this.#paths = paths
    this.#options = options
  }

  /**
   * Finds the unreadable entries, which the peer must know of when the upload starts, and returns the size of the others.
   * Throws ClientError for a path without data, such as a bare mount point.
   */
  scan(): number {
    for (const path of nestedIn(this.#paths.filter(isLocal)))
      this.#warn(
        `${path} is an argument, and also lies in another. If it comes from a pattern for --ignore, quote that`,
      )
    let total = 0
    for (const root of this.#paths.filter(isLocal)) {
      let bytes = 0
      const faults = this.unreadable.size
      const mounts = new MountPoints(root)
      for (const entry of this.#walk(root)) {
        const mount = mounts.of(entry)
        if (!entry.stats.isFile()) {
          this.#scanned.add(entry)
          continue
        }
        this.files++
        if (mount !== undefined) this.mounts.add(mount)
        if (!this.#mayRead(entry.path)) continue
        bytes += Number(entry.stats.size)
        this.#scanned.add(entry)
      }
      this.#scanned.finish()
      const stats = statOf(withoutSlash(root))
      if (stats.isSymbolicLink())
        throw new ClientError(
          '',
          `${quoted(root)} is a symbolic link, and has no content. Fix: add its target${existsSync(root) ? `, ${quoted(realpathSync(root))}` : ''}`,
        )
      if (bytes === 0 && stats.isDirectory() && this.unreadable.size === faults) throw emptyError(quoted(root))
      total += bytes
    }
    if (total === 0 && this.unreadable.size > 0)
      throw new ClientError('', 'no file can be read, so no version was made. Fix: check the permissions, and the disk')
    return total
  }

  /** The owner of all that no side file names, if owners are recorded. */
  owner(): Owner | undefined {
    const isWrapped = this.#options.sideFiles?.isWrapped
    if (isWrapped === undefined) return undefined
    const [root = ''] = this.#paths
    return new SideFiles(isWrapped).ownerOfTop(isWrapped ? undefined : statOf(withoutSlash(root)))
  }

  /** Throws at its end, before the peer commits, if the version would be wrong. */
  async *read(cache?: FileCache): AsyncIterable<AddSource> {
    const wasComplete = this.unreadable.size === 0
    this.mustRestart = false
    cache?.beginUpload()
    const sides = this.#options.sideFiles && new SideFiles(this.#options.sideFiles.isWrapped)
    for (const root of this.#paths) {
      if (!isLocal(root)) {
        yield* sourcesOf([root], this.#options)
        continue
      }
      const before = folderIdOf(root)
      const linked = new WeakSet<Entry>()
      for (const entry of this.#walk(root, (entry) => !linked.has(entry))) {
        const source = sourceOf(entry, this.#options)
        if (source.type === 'file')
          yield* this.#file(
            entry,
            { ...source, stored: sides?.dagOf(entry), ...cache?.reuseOf(entry, Date.now()) },
            sides,
          )
        else yield* this.#withSideFiles(entry, this.#cached(entry, source, cache, linked), sides)
      }
      yield* sides?.finishArgument() ?? []
      // All its remaining files have then "vanished".
      if (folderIdOf(root) !== before)
        throw new ClientError(
          '',
          `${quoted(root)} was moved or unmounted while it was being read. Fix: run the command again`,
        )
    }
    yield* sides?.finish() ?? []
    this.mustRestart ||= wasComplete && this.unreadable.size > 0
    if (this.mustRestart)
      throw new ClientError(
        '',
        'files became unreadable during the upload, so no version was made. Fix: check the disk, and run the command again',
      )
  }

  /** Lets a directory that is unchanged since the last backup be linked. It is then added to `linked`. */
  #cached(entry: Entry, source: AddSource, cache: FileCache | undefined, linked: WeakSet<Entry>): AddSource {
    if (source.type === 'symlink') cache?.addSymlink(entry)
    if (source.type !== 'directory' || cache === undefined) return source
    const print = this.#options.quieter ? this.#scanned.prints.get(entry.name) : undefined
    const reuse = cache.reuseOfDirectory(entry, print)
    const onImported = (dag: DagLink) => {
      reuse.onImported?.(dag)
      if (reuse.stored) linked.add(entry)
    }
    return { ...source, ...reuse, onImported }
  }

  *#walk(root: string, descends: WalkOptions['descends'] = () => true): Iterable<Entry> {
    const { hidden, onHidden, ignores: byRules } = this.#options
    // The cache changes with each backup, so a folder that holds it would never be unchanged.
    const cache = `${relative(root, cacheFolder())}/`
    const ignores = (path: string) => path === cache || byRules?.(path, root) === true
    const onFault = (path: string, err: unknown) => this.#skip(path, err)
    for (const entry of walk(root, {
      hidden,
      ignores,
      onHidden,
      onFault,
      descends,
      ...this.#leavingOut(withoutSlash(root)),
    }))
      if (!(entry.stats.isFile() && this.unreadable.has(entry.path))) yield entry
  }

  /** A peer's directory that the user names is saved whole. */
  #leavingOut(root: string): Pick<WalkOptions, 'entersMount' | 'select'> {
    let isNamed = false
    return {
      entersMount: (path) => {
        if (!isVirtual(path)) return true
        this.#say(`note: left out the content of ${path}: it is a virtual file system`)
        return false
      },
      select: (path, names) => {
        const others = isNamed ? undefined : besidePeer(path, names)
        isNamed ||= others !== undefined && path === root
        if (others === undefined || isNamed) return names
        const kept = new Set(others)
        const left = names.filter((name) => !kept.has(name))
        const listed = [...left.slice(0, NAMED_MAX), ...(left.length > NAMED_MAX ? ['and more'] : [])].join(', ')
        this.#say(`note: left out the keys and the data of the cluster peer in ${path}: ${listed}`, `peer ${path}`)
        return others
      },
    }
  }

  #withSideFiles(entry: Entry, source: AddSource, sides: SideFiles | undefined): Iterable<AddSource> {
    return sides?.add(entry, source, () => !this.unreadable.has(entry.path)) ?? [source]
  }

  /** Opening each file would make a virus scanner or a cloud drive fetch it. */
  #mayRead(path: string): boolean {
    try {
      accessSync(nativePath(path), constants.R_OK)
      return true
    } catch {
      return this.#canOpen(path)
    }
  }

  /** `access` ignores the capabilities of a backup user, such as CAP_DAC_READ_SEARCH. */
  #canOpen(path: string): boolean {
    try {
      closeSync(openSync(nativePath(path), constants.O_RDONLY | constants.O_NONBLOCK))
      return true
    } catch (err) {
      this.#skip(path, err)
      return false
    }
  }

  /** Reads the first chunk ahead, since an entry cannot be withdrawn from an upload. */
  async *#file(
    entry: Entry,
    source: Extract<AddSource, { type: 'file' }>,
    sides?: SideFiles,
  ): AsyncIterable<AddSource> {
    const chunks = source.content[Symbol.asyncIterator]()
    try {
      const first = source.stored ? undefined : await chunks.next()
      yield* this.#withSideFiles(entry, { ...source, content: this.#content(entry, chunks, first) }, sides)
    } catch (err) {
      this.#skip(entry.path, err)
    } finally {
      await chunks.return?.()
    }
  }

  async *#content(
    entry: Entry,
    chunks: AsyncIterator<Uint8Array>,
    first: IteratorResult<Uint8Array> | undefined,
  ): AsyncIterable<Uint8Array> {
    try {
      for (let next = first ?? (await chunks.next()); !next.done; next = await chunks.next()) yield next.value
      if (!hasChanged(entry)) return
    } catch (err) {
      if (!(err instanceof FileChangedError)) {
        // The upload goes on, so that one restart covers all bad files.
        this.mustRestart = true
        return this.#skip(entry.path, err)
      }
    }
    this.#warn(`${entry.path} changed while it was being read, and is stored as read`)
  }

  #skip(path: string, err: unknown): void {
    if (err instanceof SpecialFileError) this.#warn(`skipped ${path}: it is a socket, a pipe or a device`)
    else if (VANISHED.includes(errnoOf(err))) this.#warn(`skipped ${path}: it has vanished`)
    else {
      const why = err instanceof TooDeepError ? TooDeepError.why : `cannot be read (${reasonOf(err)})`
      if (!this.unreadable.has(path)) this.#warn(`skipped ${path}: it ${why}`)
      this.unreadable.add(path)
    }
  }

  #warn(text: string): void {
    this.#say(`warning: ${text}`)
  }

  /** Says one text for each `topic`. */
  #say(text: string, topic = text): void {
    if (!this.#warned.has(topic)) this.#options.onWarning?.(escapeForTerminal(text))
    this.#warned.add(topic)
  }
}

/** The shell turns `save DIR --ignore DIR/*.key` into such arguments, so that all keys but the first are stored. */
function nestedIn(paths: readonly string[]): readonly string[] {
  const folders = paths.filter((path) => folderIdOf(path) !== undefined)
  return paths.filter((path) =>
    folders.some((each) => each !== path && resolve(path).startsWith(join(resolve(each), sep))),
  )
}

function folderIdOf(path: string): string | undefined {
  const stats = statOf(withoutSlash(path))
  return stats.isDirectory() ? `${stats.dev} ${stats.ino}` : undefined
}

function hasChanged({ path, stats }: Entry): boolean {
  try {
    return fingerprintOf(statOf(path)) !== fingerprintOf(stats)
  } catch {
    // A file that was deleted meanwhile has still been read whole.
    return false
  }
}
