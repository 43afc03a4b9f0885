import { accessSync, chmodSync, constants, lstatSync, mkdtempSync, readdirSync, readlinkSync, statSync } from 'node:fs'
import { basename, dirname, sep } from 'node:path'
import { childOf, discard, move, unlock } from './staged.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false

/** Throws if only a directory can have this name. */
function checkFileName(target: string): void {
  if (target.endsWith('/') || target.endsWith(sep))
    throw new Error('the content is a file, but the name ends with a slash: give --output the name of the file')
}

/** Throws unless `path` is free or may be replaced. `subject` names it in the error. */
function checkFree(path: string | Buffer, subject: string, { isForced, isFile }: Replacement): void {
  const existing = lstatSync(path, { throwIfNoEntry: false })
  if (existing === undefined) return
  const exists = `${subject} already exists: choose a new name with --output`
  if (!existing.isFile() || !isFile) throw new Error(exists)
  if (!isForced) throw new Error(`${exists}, or replace it with --force`)
}

interface Replacement {
  readonly isForced: boolean
  /** False if the new content is a directory. */
  readonly isFile: boolean
}

function checkTarget(target: string, isForced: boolean, subject = 'it'): void {
  const parent = dirname(target)
  if (!isFolder(parent)) throw new Error(`there is no directory ${parent}: create it, or choose another with --output`)
  // With a trailing slash, lstat would not find a file.
  checkFree(`${parent}${sep}${basename(target)}`, subject, { isForced, isFile: true })
}

const isSameLink = (a: Buffer, b: Buffer): boolean =>
  [a, b].every((path) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) &&
  readlinkSync(a, 'buffer').equals(readlinkSync(b, 'buffer'))

/** Yields the renames that merge the directory `from` into `to`. It follows no symlink. Names need not be UTF-8. */
function* mergeOf(
  from: Buffer,
  to: Buffer,
  isForced: boolean,
  enter: (directory: Buffer) => void,
): Generator<readonly [from: Buffer, to: Buffer]> {
  if (statSync(to).dev !== statSync(from).dev)
    throw new Error(`${to} is on another file system: download its part of the content separately`)
  enter(to)
  accessSync(to, constants.W_OK)
  unlock(from)
  for (const name of readdirSync(from, 'buffer')) {
    const [source, target] = [childOf(from, name), childOf(to, name)]
    const isFile = !lstatSync(source).isDirectory()
    if (!isFile && lstatSync(target, { throwIfNoEntry: false })?.isDirectory())
      yield* mergeOf(source, target, isForced, enter)
    else if (!isForced || !isSameLink(source, target)) {
      checkFree(target, target.toString(), { isForced, isFile })
      yield [source, target]
    }
  }
}

export interface SaveOptions {
  readonly isForced: boolean
  /**
   * If this is set, the target may be an existing directory. As with `ipfs get`, a file is then saved in it under this
   * name, and a directory is merged into it.
   */
  readonly name?: string | undefined
}

/**
 * Lets `write` create a file or directory in a temporary directory, and moves it to `target` once it is complete. Only
 * a regular file is ever replaced, and only if `isForced`. `write` calls `onFile` before it writes anything but a
 * directory. Returns the path of the result.
 */
export async function save(
  target: string,
  { isForced, name }: SaveOptions,
  write: (path: string, onFile: () => void) => Promise<void>,
): Promise<string> {
  const isInside = name !== undefined && isFolder(target)
  const path = isInside ? `${target}${target.endsWith(sep) ? '' : sep}${name}` : target
  const check = () => checkTarget(path, isForced, isInside ? path : undefined)
  if (!isInside) check()
  // An earlier download may have restored read-only directories. They are writable only until the end of this call.
  const modes = new Map<Buffer | string, number>()
  const relock = () => {
    for (const [directory, mode] of [...modes].reverse()) chmodSync(directory, mode)
  }
  const enter = (directory: Buffer | string) => {
    const mode = isForced ? unlock(directory) : undefined
    if (mode !== undefined) modes.set(directory, mode)
  }
  if (isInside) enter(target)
  // An existing directory may be a mount point, into which nothing can be renamed from outside.
  const folder = mkdtempSync(`${dirname(path)}${sep}.ipfs-cluster-partial-`)
  const stop = (signal: NodeJS.Signals) => {
    discard(folder)
    relock()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, stop)
  try {
    const staged = `${folder}${sep}content`
    await write(staged, () => (isInside ? check() : checkFileName(target)))
    if (isInside && lstatSync(staged).isDirectory()) {
      // Find every conflict before the first rename, so that a refusal changes nothing.
      for (const [from, to] of [...mergeOf(Buffer.from(staged), Buffer.from(target), isForced, enter)]) move(from, to)
      return target
    }
    // Check again, because the download may have taken hours.
    check()
    move(staged, path)
    return path
  } finally {
    for (const signal of SIGNALS) process.off(signal, stop)
    discard(folder)
    relock()
  }
}
