/** The files that `publish` uploads, and what it says about the others. */

import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { basename, dirname, join, posix } from 'node:path'
import { nativePath, problemsText, readSite, type Selection, type Site, type SiteEntry } from '@cluster/importer/disk'
import { type AddSource, errorText } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { skippedText } from '../commands/upload-command.ts'
import { countOf } from '../format/human.ts'
import { quoted } from '../pin-names.ts'
import { isCleanUrl, type Link, linksOf } from './links.ts'
import {
  checkRuleFiles,
  type Directory,
  HEADERS,
  listed,
  REDIRECTS,
  RULE_BYTES_MAX,
  type RuleCheck,
} from './rule-files.ts'

const INDEX = 'index.html'
/** A generator writes all links in one style, so a sample of the pages shows it. */
const PAGES_SAMPLED = 20
/** How much of a page or a settings file is read for the warnings. */
const SAMPLE_BYTES = 256 << 10

export interface SiteFiles extends Pick<RuleCheck, 'siteOnly' | 'hiddenByRules'> {
  readonly bytes: number
  /** Lines about the entries that are left out, or that will not work. */
  readonly notes: readonly string[]
  /** Further warnings for a URL of the form `/ipfs/CID/`. */
  readonly hostOnly: readonly string[]
  sources(): AsyncIterable<AddSource>
}

const fileAt = (entries: readonly SiteEntry[], wanted: string) => entries.find(({ path }) => path === wanted)?.file

function readPart(source: string, length: number): Buffer {
  const buffer = Buffer.alloc(length)
  let descriptor: number | undefined
  try {
    descriptor = openSync(nativePath(source), 'r')
    return buffer.subarray(0, readSync(descriptor, buffer))
  } catch (err) {
    throw new ClientError(`reading ${quoted(source)}`, errorText(err))
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}

function directoryOf(entries: readonly SiteEntry[]): Directory {
  const sources = new Map(entries.map(({ path, file }) => [path, file?.source]))
  const read = (path: string, length: number) => readPart(sources.get(path) ?? path, length)
  const [redirects, headers] = [REDIRECTS, HEADERS].map((name) =>
    sources.get(name) ? read(name, RULE_BYTES_MAX) : undefined,
  )
  return {
    entries: entries.map(({ path, file }) => ({ path, kind: file ? 'file' : 'directory' })),
    redirects,
    headers,
    read,
  }
}

/** Netlify's settings are in the root of a project, which is the published directory or its parent. */
function netlifyWarnings(root: string): string[] {
  return [root, dirname(root)].flatMap((directory) => {
    const path = join(directory, 'netlify.toml')
    let text: string
    try {
      if (!statSync(nativePath(path)).isFile()) return []
      text = readPart(path, SAMPLE_BYTES).toString()
    } catch {
      // Most sites have no such file, and one that cannot be read is no part of this site.
      return []
    }
    return [REDIRECTS, HEADERS]
      .filter((name) => new RegExp(`^\\s*\\[\\[${name.slice(1)}]]`, 'm').test(text))
      .map((name) => `warning: the ${name.slice(1)} in ${quoted(path)} do not apply. Fix: write them in ${name}`)
  })
}

function* notesOf({ entries, skipped }: Site, hasHomeRule: boolean): Iterable<string> {
  const names = (paths: readonly string[]) => listed(paths.map(quoted), ', ')
  if (skipped.hidden.length > 0) yield `${skippedText(skipped.hidden.length)} to publish ${names(skipped.hidden)}`
  if (skipped.private.length > 0)
    yield `skipped ${countOf(skipped.private.length, 'path')} named .git or .env, which may hold secrets: ${names(skipped.private)}`
  const unreachable = entries.map(({ path }) => path).filter((path) => !posix.basename(path).isWellFormed())
  if (unreachable.length > 0)
    yield `warning: no URL reaches a name that is not UTF-8. Fix: rename ${names(unreachable)}`
  if (!fileAt(entries, '') && !fileAt(entries, INDEX) && !hasHomeRule)
    yield `warning: the directory has no ${INDEX}, so its home page is a list of its files, or an error`
}

function cidWarnings(entries: readonly SiteEntry[]): Pick<SiteFiles, 'siteOnly' | 'hostOnly'> {
  const files = new Set(entries.flatMap(({ path, file }) => (file ? path : [])))
  const links = entries
    .filter(({ path }) => path.endsWith('.html'))
    .sort((a, b) => a.path.length - b.path.length)
    .slice(0, PAGES_SAMPLED)
    .flatMap(({ path, file }) => (file ? linksOf(path, readPart(file.source, SAMPLE_BYTES).toString()) : []))
  const ignored = (...paths: string[]) =>
    paths.filter((path) => files.has(path)).map((path) => `${path} applies only to a site, and not at this URL`)
  const broken = (kind: string, link: Link | undefined) =>
    link ? [`${kind}, such as ${quoted(link.text)} in ${quoted(link.page)}, work on a site, but not at this URL`] : []
  const errorPages = [...files].filter((path) => posix.basename(path) === '404.html')
  const clean = links.find((link) => isCleanUrl(link, files))
  const absolute = links.find(({ text }) => text.startsWith('/') && !text.startsWith('/ipfs/'))
  return {
    siteOnly: [...ignored(HEADERS, ...errorPages.slice(0, 1)), ...broken('links without .html', clean)],
    hostOnly: [...ignored(REDIRECTS), ...broken('absolute links', absolute)],
  }
}

/** Throws unless all that is selected of the file or directory `given` can be published. */
export function siteFiles(given: string, selection: Selection): SiteFiles {
  const site = readSite(given, selection)
  const { root, entries, bytes } = site
  const rules = checkRuleFiles(directoryOf(entries))
  if (rules.problems.size > 0)
    throw new ClientError(
      '',
      `nothing was published: ${problemsText(rules.problems)}. Fix: correct each entry, or leave it out with --ignore /PATH`,
    )
  const { siteOnly, hostOnly } = cidWarnings(entries)
  return {
    bytes,
    notes: [...notesOf(site, rules.hasHomeRule), ...rules.notes, ...(fileAt(entries, '') ? [] : netlifyWarnings(root))],
    siteOnly: [...siteOnly, ...rules.siteOnly],
    hiddenByRules: rules.hiddenByRules,
    hostOnly,
    sources: () => site.sources(basename(root)),
  }
}
