import { lstatSync } from 'node:fs'
import { escapeForTerminal } from '../format/escape.ts'

/** What happens to the files and symlinks that exist. */
export type Existing = 'refuse' | 'replace' | 'keep'

export class ConflictError extends Error {}

/** Without a flag, a conflict refuses the whole download. Otherwise it costs one entry, like any other error. */
export const isRefusal = (err: unknown, existing: Existing): boolean =>
  err instanceof ConflictError && existing === 'refuse'

/**
 * Decides what to do with an entry that belongs at `path`, and throws for a conflict. Only a real directory is merged, so
 * nothing is written through a symlink. `subject` names the path in the error.
 */
export function actionAt(
  path: string | Buffer,
  isFolder: boolean,
  existing: Existing,
  subject = escapeForTerminal(path.toString()),
): 'create' | 'merge' | 'replace' | 'keep' {
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found === undefined) return 'create'
  if (isFolder && found.isDirectory()) return 'merge'
  const canReplace = found.isSymbolicLink() || (found.isFile() && !isFolder)
  const canKeep = canReplace && !isFolder
  if ((existing === 'replace' && canReplace) || (existing === 'keep' && canKeep)) return existing
  const fixes = [
    'choose a new name with --output',
    canKeep ? 'keep it with --missing' : 'move it away',
    ...(canReplace ? ['replace it with --force'] : []),
  ]
  const why = canKeep ? '' : `, and is not a ${isFolder ? 'directory' : 'file'}`
  throw new ConflictError(`${subject} already exists${why}: ${fixes.join(', or ')}`)
}
