/**
 * Lists the entries of a site. A gateway does not follow symbolic links, so each becomes a copy of its target. A link can
 * only give another name to an entry that is published anyway, and so reveals nothing.
 */

import { lstatSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { decodeFileName, errorText, escapeForTerminal, privacyOf } from '@cluster/interface'
import { type Ignores, nativePath } from './walk.ts'

/** The gateway refuses longer paths. */
const DEPTH_MAX = 256
/** A few links to directories with further links can stand for billions of files. Small sites may grow further. */
const GROWTH = { factor: 20, entries: 100_000, bytes: 2 ** 30 }

type Refusal = 'PUBLISH_REFUSED' | 'HIDDEN_ENTRIES'

/** A path cannot be published. The code is the one with which a peer refuses such content. */
export class SiteError extends Error {
  readonly code: Refusal

  constructor(message: string, code: Refusal = 'PUBLISH_REFUSED') {
    super(message)
    this.code = code
  }
}

export const quoted = (path: string): string => escapeForTerminal(JSON.stringify(path))

export interface Selection {
  readonly hidden: boolean
  /** The rules of ctl's `--ignore`, which errors then suggest. */
  readonly ignores?: Ignores
}

export interface SiteEntry {
  /** The path below the root of the site. */
  readonly path: string
  /** Undefined for a directory. `source` is a path on the disk, without links. */
  readonly file: { readonly source: string; readonly size: number } | undefined
}

export interface SiteEntries {
  /** Sorted as for an upload. */
  readonly entries: SiteEntry[]
  /** The paths that are left out although no rule says so. */
  readonly skipped: Record<'hidden' | 'private', string[]>
  /** Why an entry cannot be published, by its path. */
  readonly problems: Map<string, string>
}

type Found =
  | { readonly type: 'file'; readonly size: number }
  | { readonly type: 'directory'; readonly names: readonly string[] }
  | { readonly type: 'link' }

export const realPathOf = (path: string): string => decodeFileName(realpathSync.native(nativePath(path), 'buffer'))

const below = (directory: string, name: string): string => (directory === '' ? name : `${directory}/${name}`)

function leadsToDirectory(path: string): boolean {
  try {
    return statSync(nativePath(path)).isDirectory()
  } catch {
    return false
  }
}

/** Finds the selected entries, by their paths. Follows no link. */
function scan(root: string, { hidden, ignores }: Selection, { skipped, problems }: SiteEntries): Map<string, Found> {
  const found = new Map<string, Found>()
  const visit = (directory: string): void => {
    const names = readdirSync(nativePath(join(root, directory)), 'buffer').map(decodeFileName)
    found.set(directory, { type: 'directory', names: names.sort() })
    for (const name of names) {
      const path = below(directory, name)
      const matched = leadsToDirectory(join(root, path)) ? `${path}/` : path
      if (ignores?.(matched)) continue
      const privacy = privacyOf(matched)
      if (privacy === 'secret') skipped.private.push(path)
      else if (privacy === 'hidden' && !hidden) skipped.hidden.push(path)
      else add(path)
    }
  }
  const add = (path: string): void => {
    try {
      const stats = lstatSync(nativePath(join(root, path)))
      if (stats.isDirectory()) visit(path)
      else if (stats.isFile()) found.set(path, { type: 'file', size: stats.size })
      else if (stats.isSymbolicLink()) found.set(path, { type: 'link' })
      else problems.set(path, 'is a pipe, a socket or a device')
    } catch (err) {
      problems.set(path, `cannot be read: ${errorText(err)}`)
    }
  }
  add('')
  return found
}

/** Returns the path of the final target of each link that has a published one. */
function linkTargets(root: string, found: Map<string, Found>, { problems }: SiteEntries): Map<string, string> {
  const targets = new Map<string, string>()
  for (const [path, { type }] of found) {
    if (type !== 'link') continue
    try {
      const real = realPathOf(join(root, path))
      const target = relative(root, real).replaceAll(sep, '/')
      if (found.has(target)) targets.set(path, target)
      else if (real.startsWith(root + sep)) problems.set(path, `links to ${quoted(target)}, which is not published`)
      else problems.set(path, `links to ${quoted(real)}, outside the directory`)
    } catch (err) {
      const code = err instanceof Error && 'code' in err ? err.code : undefined
      const why = code === 'ENOENT' ? 'its target does not exist' : code === 'ELOOP' ? 'it loops' : errorText(err)
      problems.set(path, `is a broken link: ${why}`)
    }
  }
  return targets
}

/** `root` is the real path of a file or a directory. Throws SiteError if links multiply the content beyond a limit. */
export function siteEntries(root: string, selection: Selection): SiteEntries {
  const site: SiteEntries = { entries: [], skipped: { hidden: [], private: [] }, problems: new Map() }
  const found = scan(root, selection, site)
  const targets = linkTargets(root, found, site)
  const bytes = found.values().reduce((sum, each) => sum + (each.type === 'file' ? each.size : 0), 0)
  let entriesLeft = Math.max(GROWTH.entries, GROWTH.factor * found.size)
  let bytesLeft = Math.max(GROWTH.bytes, GROWTH.factor * bytes)
  const ancestors = new Set<string>()
  const leaveOut = selection.ignores ? 'leave them out with --ignore' : 'remove them'
  const isIgnored = (path: string, type: string) => selection.ignores?.(type === 'file' ? path : `${path}/`)
  /** Puts the entry `own` of the directory at `path` in the site. `via` is the last link on the way there. */
  const place = (path: string, own: string, via: string | undefined): void => {
    const link = targets.has(own) ? own : via
    if (--entriesLeft < 0 || bytesLeft < 0)
      throw new SiteError(
        `links make the site more than ${GROWTH.factor} times as large as its directory, at ${quoted(path)}. Fix: replace them with rules in _redirects, or ${leaveOut}`,
      )
    const real = targets.get(own) ?? own
    const entry = found.get(real)
    if (entry === undefined || entry.type === 'link') return
    if (path !== own && isIgnored(path, entry.type)) return
    if (ancestors.has(real)) site.problems.set(link ?? own, 'links to a directory that leads back to this link')
    else if (ancestors.size > DEPTH_MAX) site.problems.set(path, `is more than ${DEPTH_MAX} levels deep`)
    else if (entry.type === 'file') {
      bytesLeft -= entry.size
      site.entries.push({ path, file: { source: join(root, real), size: entry.size } })
    } else {
      site.entries.push({ path, file: undefined })
      ancestors.add(real)
      for (const name of entry.names) place(below(path, name), below(real, name), link)
      ancestors.delete(real)
    }
  }
  place('', '', undefined)
  return site
}
