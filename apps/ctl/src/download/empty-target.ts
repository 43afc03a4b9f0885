// An empty directory that was made for a download stands for the stored one, whose owner and mode may be all that protects its entries.
import { closeSync, constants, fchmodSync, fchownSync, fstatSync, opendirSync, openSync, type Stats } from 'node:fs'
import { aclOf, reasonOf } from '@cluster/importer/disk'
import { escapeForTerminal } from '../format/escape.ts'
import type { EntryPath } from './entry-path.ts'
import { SETGID, STICKY, withGroupAsOthers } from './mode-bits.ts'
import { DROPPED } from './special-bits.ts'
import { isStageName, type Stage } from './stage.ts'

/** A new file system has `lost+found`. */
export function isEmptyTarget(directory: Buffer): boolean {
  try {
    using entries = opendirSync(directory)
    for (let entry = entries.readSync(); entry !== null; entry = entries.readSync())
      if (entry.name !== 'lost+found' && !isStageName(entry.name)) return false
    return true
  } catch {
    // A drop box cannot be listed, and is not this user's to change.
    return false
  }
}

export interface EmptyTarget {
  readonly path: EntryPath
  readonly directory: Buffer
  /** Those of the directory in the stage. */
  readonly staged: Stats
}

const octal = (mode: number): string => (mode & 0o7777).toString(8)

/**
 * Gives the directory its saved owner, and takes from other users what the stored mode denies them. Throws if they could
 * still read the entries that are to come.
 */
export function adoptTarget(stage: Stage, target: EmptyTarget): void {
  const { path, directory, staged } = target
  const stored = stage.directoryModes.get(path)
  if (stored === undefined) return
  const gid = stage.lostGroups.get(path) ?? staged.gid
  // Only the top, which the user has named, may be a symlink.
  const file = openSync(directory, constants.O_DIRECTORY | (path === '' ? 0 : constants.O_NOFOLLOW))
  try {
    if (stage.hasSavedOwners) setOwner(file, staged.uid, gid)
    const isSameGroup = fstatSync(file).gid === gid
    narrow(stage, target, { file, stored, isSameGroup })
    if ((stored & ~fstatSync(file).mode & SETGID) === 0) return
    const why = isSameGroup ? DROPPED : `the existing directory does not have the saved group, ${gid}`
    stage.unsaved.withheld(path, stored, why)
  } finally {
    closeSync(file)
  }
}

function setOwner(file: number, uid: number, gid: number): void {
  const found = fstatSync(file)
  if (found.uid === uid && found.gid === gid) return
  if (process.geteuid?.() === 0) fchownSync(file, uid, gid)
  // The user's own group may only stand in for the saved one, and is no reason to give up one that cannot be set again.
  else if (gid !== process.getegid?.())
    try {
      fchownSync(file, -1, gid)
    } catch {
      // The directory is narrowed instead.
    }
}

interface Opened {
  readonly file: number
  /** The stored mode. */
  readonly stored: number
  /** Whether the directory has the saved group. */
  readonly isSameGroup: boolean
}

function narrow(stage: Stage, { path, directory, staged }: EmptyTarget, { file, stored, isSameGroup }: Opened): void {
  const found = fstatSync(file)
  // On a disk without permissions, the staged directory is as open as this one.
  const granted = stored | (staged.mode & 0o777)
  // Another group, and the users that an ACL names, were among the others.
  const limit = isSameGroup && aclOf(directory) === undefined ? granted : withGroupAsOthers(granted)
  const wanted = (found.mode & (0o7700 | (limit & 0o077))) | (stored & (STICKY | (isSameGroup ? SETGID : 0)))
  if (wanted === (found.mode & 0o7777)) return
  try {
    fchmodSync(file, wanted)
  } catch (err) {
    const what = `${escapeForTerminal(directory.toString())} cannot be narrowed from ${octal(found.mode)} to ${octal(wanted)}`
    if ((found.mode & ~wanted & 0o055) !== 0)
      throw new Error(`${what} (${reasonOf(err)}). Fix: have its owner do that, or choose a new name with --output`)
    stage.skip(path, err, 'the permissions')
  }
}
