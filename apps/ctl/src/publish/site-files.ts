/** The files that `publish` uploads, and what it says about the others. */

import { lstatSync, readFileSync } from 'node:fs'
import { basename, posix } from 'node:path'
import { redirectsProblem } from '@cluster/gateway/redirects'
import { type AddSource, errorText } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { skippedText } from '../commands/upload-command.ts'
import { countOf } from '../format/human.ts'
import { quoted } from '../pin-names.ts'
import { fileContent, nativePath } from '../sources.ts'
import { PRIVATE, realPathOf, type Selection, type SiteEntries, type SiteEntry, siteEntries } from './site-entries.ts'

const INDEX = 'index.html'
const REDIRECTS = '_redirects'
const LISTED_MAX = 20

export interface SiteFiles {
  readonly bytes: number
  /** Lines about the entries that are left out, or that will not work. */
  readonly notes: readonly string[]
  sources(): AsyncIterable<AddSource>
}

const listed = (texts: readonly string[], separator: string): string =>
  texts.slice(0, LISTED_MAX).join(separator) +
  (texts.length > LISTED_MAX ? `${separator}and ${texts.length - LISTED_MAX} more` : '')

const fileAt = (entries: readonly SiteEntry[], wanted: string) => entries.find(({ path }) => path === wanted)?.file

function resolved(given: string): string {
  try {
    return realPathOf(given)
  } catch (err) {
    const isMissing = err instanceof Error && 'code' in err && err.code === 'ENOENT'
    throw new ClientError(`reading ${quoted(given)}`, isMissing ? 'no such file or directory' : errorText(err))
  }
}

function checkRedirects({ entries, problems }: SiteEntries): void {
  const file = fileAt(entries, REDIRECTS)
  const problem = file && redirectsProblem(file.size, () => readFileSync(nativePath(file.source), 'utf8'))
  if (problem !== undefined) problems.set(REDIRECTS, `is invalid: ${problem}`)
}

function* notesOf({ entries, skipped }: SiteEntries): Iterable<string> {
  const names = (paths: readonly string[]) => listed(paths.map(quoted), ', ')
  if (skipped.hidden.length > 0) yield `${skippedText(skipped.hidden.length)} to publish ${names(skipped.hidden)}`
  if (skipped.private.length > 0)
    yield `skipped ${countOf(skipped.private.length, 'path')} named .git or .env, which may hold secrets: ${names(skipped.private)}`
  const unreachable = entries.map(({ path }) => path).filter((path) => !posix.basename(path).isWellFormed())
  if (unreachable.length > 0) yield `warning: no URL reaches a name that is not UTF-8. Fix: rename ${names(unreachable)}`
  if (!fileAt(entries, '') && !fileAt(entries, INDEX))
    yield `warning: the directory has no ${INDEX}, so browsers get a list of its files`
}

/** A build that is still running may have put a link in the place of a file, or of one of its directories. */
async function* checkedContent(source: string): AsyncIterable<Uint8Array> {
  const stats = resolved(source) === source ? lstatSync(nativePath(source)) : undefined
  if (!stats?.isFile())
    throw new ClientError(
      '',
      `${quoted(source)} was replaced during the upload. Fix: run the command again when nothing is writing to it`,
    )
  yield* fileContent(source, stats.size)
}

/** Throws ClientError unless all that is selected of the file or directory `given` can be published. */
export function siteFiles(given: string, selection: Selection): SiteFiles {
  const root = resolved(given)
  if ([given, root].some((each) => PRIVATE.test(basename(each))))
    throw new ClientError('', `${quoted(given)} may hold secrets, and is never published`)
  const site = siteEntries(root, selection)
  const { entries, problems } = site
  checkRedirects(site)
  if (problems.has('')) throw new ClientError('', `${quoted(given)} ${problems.get('')}`)
  if (problems.size > 0) {
    const texts = Array.from(problems, ([path, why]) => `${quoted(path)} ${why}`)
    throw new ClientError(
      '',
      `nothing was published: ${listed(texts, '; ')}. Fix: correct each entry, or leave it out with --ignore /PATH`,
    )
  }
  const bytes = entries.reduce((sum, { file }) => sum + (file?.size ?? 0), 0)
  // With --keep 1, the output of a failed build would release the only good version.
  if (bytes === 0) throw new ClientError('', `${quoted(root)} has no content to publish`)
  return {
    bytes,
    notes: [...notesOf(site)],
    async *sources() {
      for (const { path: inSite, file } of entries) {
        const path = posix.join(basename(root), inSite)
        yield file ? { type: 'file', path, content: checkedContent(file.source) } : { type: 'directory', path }
      }
    },
  }
}
