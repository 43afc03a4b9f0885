// Restores the setuid, setgid and sticky bits of a backup (docs/internals/save.md#special-bits).
import { chmodSync, lstatSync, type Stats } from 'node:fs'
import type { ContentEntry } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { type EntryPath, entryPathOf } from './entry-path.ts'
import { SETGID, SETUID, SPECIAL, STICKY } from './mode-bits.ts'
import type { Stage } from './stage.ts'
import { treeAt } from './tree.ts'
import type { Unsaved } from './unsaved.ts'

export const DROPPED = 'the system has dropped them'

/** The entries with special bits. */
export class SpecialEntries {
  readonly modes = new Map<EntryPath, number>()
  /** Why these entries, or some below them, could not be listed. */
  readonly errors = new Map<EntryPath, string>()

  /** For a download that has had neither a listing nor a whole archive with these bits, as from a peer of 2.0.0. */
  static async list(client: RestClient, path: string, unsaved: Unsaved): Promise<SpecialEntries> {
    const found = new SpecialEntries()
    let isTop = true
    try {
      for await (const entry of treeAt(client, path, { skipsUnreadable: true })) {
        found.add(isTop ? '' : entryPathOf(entry.exactName ?? entry.name), entry)
        isTop = false
      }
    } catch (err) {
      // Without a code, the connection has failed, and the download can be resumed.
      if (!(err instanceof RestError && err.code !== undefined)) throw err
      unsaved.unreadable('', err.message, 'the special bits')
    }
    return found
  }

  add(path: EntryPath, { mode = 0, error }: Pick<ContentEntry, 'mode' | 'error'>): void {
    if (error !== undefined) this.errors.set(path, error)
    else if ((mode & SPECIAL) !== 0) this.modes.set(path, mode)
  }

  get isEmpty(): boolean {
    return this.modes.size + this.errors.size === 0
  }
}

/** An entry of the stage, whose owner has been set. */
export interface Restored {
  readonly path: EntryPath
  /** For system calls. */
  readonly at: Buffer
  /** The stored mode, or 0 if that has no special bits. */
  readonly mode: number
  /** The saved owner's numbers on this machine, if the backup records them. */
  readonly saved: Pick<Stats, 'uid' | 'gid'> | undefined
}

/** Leaves the entry those stored bits that lend no rights but the saved owner's, and names the entry if any is missing. */
export function setSpecialBits(stage: Stage, { path, at, mode, saved }: Restored, distrust: string | undefined): void {
  const stats = lstatSync(at)
  if (stats.isSymbolicLink()) return
  // The bits of a directory lend nobody any rights.
  const objection = stats.isDirectory() ? undefined : distrust
  const ofOwner = (stats.uid === saved?.uid ? SETUID : 0) | (stats.gid === saved?.gid ? SETGID : 0)
  const allowed = mode & (STICKY | (objection === undefined ? ofOwner : 0))
  // Linux silently drops setgid in any chmod by a user who is not in the group, so an inherited bit must be left alone.
  if ((stats.mode & SPECIAL) !== allowed) chmodSync(at, (stats.mode & 0o777) | allowed)
  const found = lstatSync(at).mode & SPECIAL
  if (stats.isDirectory() && (mode & SPECIAL) !== 0) stage.directoryModes.set(path, mode)
  if (found === (mode & SPECIAL)) return
  const ofOther = saved ? `it does not have its saved owner, ${saved.uid}:${saved.gid}` : 'its owner is not recorded'
  const why = allowed === (mode & SPECIAL) ? DROPPED : (objection ?? ofOther)
  stage.defer(() => stage.unsaved.withheld(path, mode, why), path)
}
