/** Decides whether a path on the disk may be published, and reads it. */

import { lstatSync, statSync } from 'node:fs'
import { posix, resolve, sep } from 'node:path'
import { type AddSource, errorText, privacyOf } from '@cluster/interface'
import { fileContent } from './read.ts'
import {
  quoted,
  realPathOf,
  type Selection,
  type SiteEntries,
  type SiteEntry,
  SiteError,
  siteEntries,
} from './site-entries.ts'
import { errnoOf, nativePath } from './walk.ts'

const PROBLEMS_SHOWN = 20
/** A directory with such a file at its top is a website. */
const SITE_FILE = /^([^/]+\.html|_redirects)$/

export interface Site extends Pick<SiteEntries, 'entries' | 'skipped'> {
  /** The real path of the file or directory. */
  readonly root: string
  readonly bytes: number
  /** `name` is that of the root in the upload. */
  sources(name: string): AsyncIterable<AddSource>
}

export function problemsText(problems: ReadonlyMap<string, string>): string {
  const texts = Array.from(problems, ([path, why]) => `${quoted(path)} ${why}`)
  const more = texts.splice(PROBLEMS_SHOWN).length
  return [...texts, ...(more > 0 ? [`and ${more} more`] : [])].join('; ')
}

function resolved(given: string): string {
  try {
    return realPathOf(given)
  } catch (cause) {
    const why = errnoOf(cause) === 'ENOENT' ? 'no such file or directory' : errorText(cause)
    throw new Error(`cannot read ${quoted(given)}: ${why}`, { cause })
  }
}

/**
 * Judges each name in an absolute path as if it were an entry of a published directory. A hidden directory above the
 * working directory does not count: a project in `~/.jenkins/workspace` is as public as any other.
 */
function privaciesOf(path: string, isDirectory: boolean): ReturnType<typeof privacyOf>[] {
  const names = path.split(sep)
  const working = process.cwd()
  return names.map((name, at) => {
    const isLast = at === names.length - 1
    const privacy = privacyOf(isLast && !isDirectory ? name : `${name}/`)
    const isAbove = !isLast && working.startsWith(names.slice(0, at + 1).join(sep) + sep)
    return privacy === 'hidden' && isAbove ? undefined : privacy
  })
}

/** A build that is still running may have put a link in the place of a file, or of one of its directories. */
async function* checkedContent(source: string): AsyncIterable<Uint8Array> {
  const stats = resolved(source) === source ? lstatSync(nativePath(source)) : undefined
  if (!stats?.isFile())
    throw new SiteError(
      `${quoted(source)} was replaced during the upload. Fix: publish again when nothing is writing to it`,
    )
  yield* fileContent(source, stats.size)
}

async function* sourcesOf(entries: readonly SiteEntry[], name: string): AsyncIterable<AddSource> {
  for (const { path: inSite, file } of entries) {
    const path = posix.join(name, inSite)
    yield file ? { type: 'file', path, content: checkedContent(file.source) } : { type: 'directory', path }
  }
}

/** Throws SiteError unless all that is selected of the file or directory `given` can be published. */
export function readSite(given: string, selection: Selection): Site {
  const root = resolved(given)
  const isDirectory = statSync(nativePath(root)).isDirectory()
  // The peer gets only the last name, and of a link not even that of its target.
  const privacies = [resolve(given), root].flatMap((path) => privaciesOf(path, isDirectory))
  if (privacies.includes('secret')) throw new SiteError(`${quoted(given)} may hold secrets, and is never published`)
  const { entries, skipped, problems } = siteEntries(root, selection)
  // Site generators build into hidden directories, such as `.output/public`.
  const isWebsite = entries.some(({ path, file }) => file !== undefined && SITE_FILE.test(path))
  if (privacies.includes('hidden') && !selection.hidden && !isWebsite)
    throw new SiteError(
      `nothing was published: ${quoted(root)} is hidden, or reached through a hidden name, and may be private. Fix: if it is not, publish it with --hidden (in the client, hidden: true)`,
      'HIDDEN_ENTRIES',
    )
  if (problems.has('')) throw new SiteError(`${quoted(given)} ${problems.get('')}`)
  const leaveOut = selection.ignores ? 'leave it out with --ignore /PATH' : 'move it out of the directory'
  if (problems.size > 0)
    throw new SiteError(`nothing was published: ${problemsText(problems)}. Fix: correct each entry, or ${leaveOut}`)
  const bytes = entries.reduce((sum, { file }) => sum + (file?.size ?? 0), 0)
  // With --keep 1, the output of a failed build would release the only good version.
  if (bytes === 0) throw new SiteError(`${quoted(root)} has no content to publish`)
  return { root, bytes, entries, skipped, sources: (name) => sourcesOf(entries, name) }
}
