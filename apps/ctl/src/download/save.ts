import { chmodSync, lstatSync, readdirSync, statSync, unlinkSync } from 'node:fs'
import { basename, dirname, sep } from 'node:path'
import { escapeForTerminal } from '../format/escape.ts'
import { shellWord } from '../format/shell.ts'
import { actionAt, type Existing, isRefusal } from './conflicts.ts'
import { adoptTarget, type EmptyTarget, isEmptyTarget } from './empty-target.ts'
import { below, type EntryPath } from './entry-path.ts'
import { move, unlock } from './read-only.ts'
import { Stage } from './stage.ts'
import type { Unsaved } from './unsaved.ts'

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

export interface Target {
  readonly place: Place
  readonly existing: Existing
  readonly unsaved: Unsaved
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

interface Merge {
  readonly stage: Stage
  readonly target: string
  readonly existing: Existing
  /** The existing directories that belonged to another user when they were saved, with the stored `UID:GID`. */
  readonly foreign: [directory: Buffer, owner: string][]
  /** The existing directories without entries. */
  readonly empty: EmptyTarget[]
  enter(directory: Buffer): void
}

/** Yields the entries of a staged directory that are to be moved into the target. It follows no symlink. */
function* movesIn(directory: EntryPath, merge: Merge): Generator<readonly [path: EntryPath, mustUnlink: boolean]> {
  const { stage, target, existing } = merge
  const [from, to] = [stage.pathOf(directory), below(target, directory)]
  const [staged, found] = [statSync(from), statSync(to)]
  if (found.dev !== staged.dev)
    throw new Error(`${to} is on another file system: download its part of the content separately`)
  stage.merged.add(directory)
  merge.enter(to)
  const isEmpty = isEmptyTarget(to)
  if (isEmpty) merge.empty.push({ path: directory, directory: to, staged })
  // Only root's download has other owners than its user.
  if (!(isEmpty && stage.hasSavedOwners) && process.geteuid?.() === 0 && staged.uid !== 0 && staged.uid !== found.uid)
    merge.foreign.push([to, `${staged.uid}:${staged.gid}`])
  unlock(from)
  for (const name of readdirSync(from, 'latin1')) {
    const path = directory === '' ? name : `${directory}/${name}`
    try {
      const isDirectory = lstatSync(stage.pathOf(path)).isDirectory()
      const action = actionAt(below(target, path), isDirectory, existing)
      if (action === 'merge') yield* movesIn(path, merge)
      else if (action !== 'keep') yield [path, isDirectory && action === 'replace']
    } catch (err) {
      if (isRefusal(err, existing)) throw err
      stage.skip(path, err)
    }
  }
}

function mergeInto(merge: Merge): void {
  const { stage, target } = merge
  // Find every conflict before the first rename, so that a refusal changes nothing.
  const moves = [...movesIn('', merge)]
  for (const empty of merge.empty) adoptTarget(stage, empty)
  for (const [path, mustUnlink] of moves)
    stage.attempt(path, () => {
      // A directory cannot be renamed over a symlink.
      if (mustUnlink) unlinkSync(below(target, path))
      move(stage.pathOf(path), below(target, path))
    })
  warnOfOwners(merge)
}

/** A user is locked out of a new home, or a mount point, that stays root's. */
function warnOfOwners({ foreign: [first, ...others] }: Merge): void {
  if (first === undefined) return
  const path = first[0].toString().replace(/(.)\/$/, '$1')
  const more = others.length === 0 ? '' : `, as ${others.length === 1 ? 'does 1 other' : `do ${others.length} others`}`
  const fix = `chown ${first[1]} ${shellWord(path)}`
  const text = `warning: the existing directory ${path} keeps an owner that it did not have in the backup${more}. Fix: ${fix}`
  process.stderr.write(`${escapeForTerminal(text)}\n`)
}

function keep(stage: Stage): void {
  const folder = stage.keep()
  if (folder === undefined) return
  process.stderr.write(`what has arrived is kept in ${escapeForTerminal(folder)}: repeat this command to go on\n`)
}

/**
 * Lets `write` create a file or directory in a stage, and moves it to its place once it is complete. After a failure, the
 * stage is kept. `write` calls `onFile` before it writes anything but a directory. Returns the path of the result, or
 * undefined if nothing was written.
 */
export async function save(
  { place, existing, unsaved }: Target,
  write: (stage: Stage, onFile: () => void) => Promise<void>,
): Promise<string | undefined> {
  const { file: path, directory: target } = place
  const isInside = target !== undefined
  const check = (isDirectory = false) => checkFile(place, isDirectory, existing)
  if (!isInside) check()
  // An earlier download may have restored read-only directories. They are writable only until the end of this call.
  const modes = new Map<Buffer | string, number>()
  const enter = (directory: Buffer | string) => {
    const mode = existing === 'refuse' ? undefined : unlock(directory)
    if (mode !== undefined) modes.set(directory, mode)
  }
  if (isInside) enter(target)
  // An existing directory may be a mount point, into which nothing can be renamed from outside.
  const stage = new Stage(path, unsaved)
  const cleanUp = () => {
    stage.discard()
    for (const [directory, mode] of [...modes].reverse())
      chmodSync(directory, (statSync(directory).mode & 0o7077) | (mode & 0o700))
  }
  const stop = (signal: NodeJS.Signals) => {
    keep(stage)
    cleanUp()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, stop)
  try {
    await write(stage, () => (isInside ? check() : checkFileName(path)))
    const isDirectory = lstatSync(stage.content, { throwIfNoEntry: false })?.isDirectory()
    if (isDirectory === undefined) return undefined
    const isMerged = isInside && isDirectory
    if (isMerged) mergeInto({ stage, target: target.replace(/(.)\/$/, '$1'), existing, enter, foreign: [], empty: [] })
    // Check again, because the download may have taken hours.
    else if (check(isDirectory)) move(stage.content, path)
    stage.runReports()
    return isMerged ? target : path
  } catch (err) {
    keep(stage)
    throw err
  } finally {
    for (const signal of SIGNALS) process.off(signal, stop)
    cleanUp()
  }
}
