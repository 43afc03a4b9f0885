/** Lists local files. All calls are synchronous, which is ten times faster for thousands of small files. */

import { type BigIntStats, lstatSync, readdirSync, readlinkSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { decodeFileName, encodeFileName, errorText, escapeForTerminal, isObject, LEVELS_MAX } from '@cluster/interface'

/**
 * Whether a file is ignored. The path is relative to the added directory `root`, which may be omitted if there is only
 * one. Directories end with a slash.
 */
export type Ignores = (path: string, root?: string) => boolean

export interface WalkOptions {
  hidden: boolean
  /** The rules of ctl's `--ignore`, which errors then suggest. */
  ignores?: Ignores
  /** Called for each entry that is left out only because it is hidden. A directory counts once. */
  onHidden?: ((path: string) => void) | undefined
  /** If set, an entry that cannot be added is passed here and left out. Otherwise, the walk throws. */
  onFault?: (path: string, err: unknown) => void
  /** Whether to list a directory that has another device than its parent. If not, it counts as empty. */
  entersMount?: (path: string) => boolean
  /** Asked after a directory has been yielded. If false, its entries are left out. */
  descends?: (directory: Entry) => boolean
  /** Returns the names of a directory to go on with. It also gets those that are ignored. */
  select?: (path: string, names: readonly string[]) => readonly string[]
}

/** A file, directory or symbolic link. */
export interface Entry {
  /** On the local disk. */
  readonly path: string
  /** The path in the upload. */
  readonly name: string
  readonly stats: BigIntStats
  readonly target?: string
}

/** The error for a socket, a pipe or a device. */
export class SpecialFileError extends Error {}

export class TooDeepError extends Error {
  static readonly why = `is more than ${LEVELS_MAX} levels deep`
}

/** The path for system calls. As a string, it would lose the bytes that are not UTF-8. */
export const nativePath = (path: string): string | Buffer =>
  path.isWellFormed() ? path : Buffer.from(encodeFileName(path))

/**
 * Removes a trailing slash. With the slash, the OS would follow a symbolic link, but the link itself must be added to
 * IPFS.
 */
export const withoutSlash = (path: string): string => join(dirname(path), basename(path))

/** The code of a failed system call, also from the error of `statOf`. */
export const errnoOf = (err: unknown): unknown => (isObject(err) ? (err.code ?? errnoOf(err.cause)) : undefined)

/** Node's message also has the system call and the path. */
export const reasonOf = (err: unknown): string => /\bE[A-Z]+: ([^,]+),/.exec(errorText(err))?.[1] ?? errorText(err)

/** Only the bigint kind of stat has exact nanoseconds and inodes. */
export function statOf(path: string): BigIntStats {
  try {
    return lstatSync(nativePath(path), { bigint: true })
  } catch (cause) {
    const isMissing = errnoOf(cause) === 'ENOENT'
    const why = isMissing ? 'no such file or directory' : errorText(cause)
    // Node replaces the bytes of its arguments that are not UTF-8.
    const fix =
      isMissing && path.includes('\ufffd') ? '. If the name is not UTF-8, add the directory that holds it' : ''
    throw new Error(`lstat ${path}: ${why}${fix}`, { cause })
  }
}

/** Yields the entry at `root` and all below it, parents first. Entries are sorted by name, as in `ipfs add`. */
export function* walk(root: string, options: WalkOptions): Generator<Entry> {
  const { ignores = () => false } = options
  const fix = options.ignores ? '. Fix: leave it out with --ignore' : '. Fix: move it out of the directory'
  const fixAt = (below: string) => (below === '' ? '' : fix)
  /** `below` is the path relative to `root`, against which ignore rules are matched. */
  function* visit(path: string, name: string, below: string, level: number, dev?: bigint): Generator<Entry> {
    let entry: Entry
    let children: readonly string[] = []
    try {
      entry = entryOf(path, name, fixAt(below))
      if (level > LEVELS_MAX) throw new TooDeepError(`${escapeForTerminal(path)} ${TooDeepError.why}${fix}`)
      const isMount = dev !== undefined && entry.stats.dev !== dev
      if (entry.stats.isDirectory() && !(isMount && options.entersMount?.(path) === false))
        children = childrenOf(path, (child) => ignores(below + child, root), options.select)
    } catch (err) {
      if (options.onFault === undefined) throw err
      return options.onFault(path, err)
    }
    yield entry
    if (children.length > 0 && options.descends?.(entry) === false) return
    // `join` would normalize the whole path again for each entry.
    const prefix = children.length > 0 ? join(path, '_').slice(0, -1) : ''
    for (const child of children) {
      if (child.startsWith('.') && !options.hidden) options.onHidden?.(prefix + child)
      else yield* visit(prefix + child, `${name}/${child}`, `${below}${child}/`, level + 1, entry.stats.dev)
    }
  }
  yield* visit(withoutSlash(root), basename(resolve(root)), '', 1)
}

function entryOf(path: string, name: string, fix: string): Entry {
  const stats = statOf(path)
  if (stats.isFile() || stats.isDirectory()) return { path, name, stats }
  if (stats.isSymbolicLink())
    return { path, name, stats, target: decodeFileName(readlinkSync(nativePath(path), 'buffer')) }
  throw new SpecialFileError(`${escapeForTerminal(path)} is neither a file, a directory nor a symbolic link${fix}`)
}

function childrenOf(path: string, ignores: Ignores, select: WalkOptions['select']): readonly string[] {
  const directories = new Set<string>()
  const names = readdirSync(nativePath(path), { withFileTypes: true, encoding: 'buffer' }).map((child) => {
    const name = decodeFileName(child.name)
    if (child.isDirectory()) directories.add(name)
    return name
  })
  return (select?.(path, names) ?? names).filter((name) => !ignores(directories.has(name) ? `${name}/` : name)).sort()
}
