// An empty directory that was made for a download stands for the stored one, whose mode may be all that protects its entries.
import { closeSync, constants, fchmodSync, fstatSync, opendirSync, openSync, type Stats } from 'node:fs'
import { aclOf, reasonOf } from '@cluster/importer/disk'
import { escapeForTerminal } from '../format/escape.ts'
import type { EntryPath } from './entry-path.ts'
import { SETGID, STICKY } from './mode-bits.ts'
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

/** Takes from other users what the stored mode denies them. Throws if they could still read the entries that are to come. */
export function narrowTarget(stage: Stage, { path, directory, staged }: EmptyTarget): void {
  const stored = stage.directoryModes.get(path)
  if (stored === undefined) return
  // Only the top, which the user has named, may be a symlink.
  const file = openSync(directory, constants.O_DIRECTORY | (path === '' ? 0 : constants.O_NOFOLLOW))
  try {
    const found = fstatSync(file)
    const isSameGroup = found.gid === staged.gid
    // On a disk without permissions, the staged directory is as open as this one.
    const granted = stored | (staged.mode & 0o777)
    // Another group, and the users that an ACL names, were among the others.
    const group = isSameGroup && aclOf(directory) === undefined ? granted : granted & (granted << 3)
    const special = stored & (STICKY | (isSameGroup ? SETGID : 0))
    const wanted = (found.mode & (0o7700 | (group & 0o070) | (granted & 0o007))) | special
    if (!isSameGroup && (stored & SETGID) !== 0)
      stage.unsaved.withheld(path, stored, `the existing directory does not have the saved group, ${staged.gid}`)
    if (wanted === (found.mode & 0o7777)) return
    try {
      fchmodSync(file, wanted)
    } catch (err) {
      const what = `${escapeForTerminal(directory.toString())} cannot be narrowed from ${octal(found.mode)} to ${octal(wanted)}`
      if ((found.mode & ~wanted & 0o055) !== 0)
        throw new Error(`${what} (${reasonOf(err)}). Fix: have its owner do that, or choose a new name with --output`)
      stage.skip(path, err, 'the permissions')
    }
  } finally {
    closeSync(file)
  }
}
