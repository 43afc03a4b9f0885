import { accessSync, chmodSync, constants, lstatSync, mkdtempSync, readdirSync, statSync, unlinkSync } from 'node:fs'
import { basename, dirname, sep } from 'node:path'
import { actionAt, type Existing } from './conflicts.ts'
import { childOf, discard, move, unlock } from './staged.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false

/** Throws if only a directory can have this name. */
function checkFileName(target: string): void {
  if (target.endsWith('/') || target.endsWith(sep))
    throw new Error('the content is a file, but the name ends with a slash: give --output the name of the file')
}

/** Where a download goes. */
export interface Place {
  /** The path of a file, or of a new directory. */
  readonly file: string
  /** Set if the target is an existing directory, into which a directory is merged. */
  readonly directory?: string
}

/** With `name`, the target may be an existing directory. As with `ipfs get`, a file is then saved in it under that name. */
export const placeOf = (target: string, name: string | undefined): Place =>
  name !== undefined && isFolder(target)
    ? { file: `${target}${target.endsWith(sep) ? '' : sep}${name}`, directory: target }
    : { file: target }

/** Returns whether `file` is to be written. Throws for a conflict. */
function checkFile({ file, directory }: Place, isDirectory: boolean, existing: Existing): boolean {
  if (directory !== undefined) return actionAt(file, isDirectory, existing) !== 'keep'
  const parent = dirname(file)
  if (!isFolder(parent)) throw new Error(`there is no directory ${parent}: create it, or choose another with --output`)
  // With a trailing slash, lstat would not find a file.
  const path = `${parent}${sep}${basename(file)}`
  // A symlink that the user names, such as /dev/stdout, is not meant to be replaced.
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false)
    throw new Error('it already exists: choose a new name with --output')
  return actionAt(path, isDirectory, existing, 'it') !== 'keep'
}

/** Yields the renames that merge the directory `from` into `to`. It follows no symlink. Names need not be UTF-8. */
function* mergeOf(
  from: Buffer,
  to: Buffer,
  existing: Existing,
  enter: (directory: Buffer) => void,
): Generator<readonly [from: Buffer, to: Buffer, mustUnlink: boolean]> {
  if (statSync(to).dev !== statSync(from).dev)
    throw new Error(`${to} is on another file system: download its part of the content separately`)
  enter(to)
  accessSync(to, constants.W_OK)
  unlock(from)
  for (const name of readdirSync(from, 'buffer')) {
    const [source, target] = [childOf(from, name), childOf(to, name)]
    const isDirectory = lstatSync(source).isDirectory()
    const action = actionAt(target, isDirectory, existing)
    if (action === 'merge') yield* mergeOf(source, target, existing, enter)
    else if (action !== 'keep') yield [source, target, isDirectory && action === 'replace']
  }
}

/**
 * Lets `write` create a file or directory in a temporary directory, and moves it to its place once it is complete.
 * `write` calls `onFile` before it writes anything but a directory. Returns the path of the result.
 */
export async function save(
  place: Place,
  existing: Existing,
  write: (path: string, onFile: () => void) => Promise<void>,
): Promise<string> {
  const { file: path, directory: target } = place
  const isInside = target !== undefined
  const check = (isDirectory = false) => checkFile(place, isDirectory, existing)
  if (!isInside) check()
  // An earlier download may have restored read-only directories. They are writable only until the end of this call.
  const modes = new Map<Buffer | string, number>()
  const relock = () => {
    for (const [directory, mode] of [...modes].reverse()) chmodSync(directory, mode)
  }
  const enter = (directory: Buffer | string) => {
    const mode = existing === 'refuse' ? undefined : unlock(directory)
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
    await write(staged, () => (isInside ? check() : checkFileName(path)))
    if (isInside && lstatSync(staged).isDirectory()) {
      // Find every conflict before the first rename, so that a refusal changes nothing.
      for (const [from, to, mustUnlink] of [...mergeOf(Buffer.from(staged), Buffer.from(target), existing, enter)]) {
        // A directory cannot be renamed over a symlink.
        if (mustUnlink) unlinkSync(to)
        move(from, to)
      }
      return target
    }
    // Check again, because the download may have taken hours.
    if (check(lstatSync(staged).isDirectory())) move(staged, path)
    return path
  } finally {
    for (const signal of SIGNALS) process.off(signal, stop)
    discard(folder)
    relock()
  }
}
