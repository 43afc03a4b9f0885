/** Checks the `_redirects` and `_headers` of a directory, on the disk or stored. */

import { asksForPassword, checkHeaders } from '@cluster/gateway/headers'
import { checkRedirects, filesDespiteRules } from '@cluster/gateway/redirects'
import { ClientError } from '../client-error.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { quoted } from '../pin-names.ts'

export const REDIRECTS = '_redirects'
export const HEADERS = '_headers'
/** Cloudflare's server code: a file or a directory. */
const WORKER = '_worker.js'
const LISTED_MAX = 20
/** More than the gateway reads of either file, so that an oversized one is noticed. */
export const RULE_BYTES_MAX = 1 << 20

export interface Directory {
  readonly entries: readonly { readonly path: string; readonly kind: 'file' | 'directory' | 'symbolic link' }[]
  /** The first `RULE_BYTES_MAX` bytes of each file, if it exists. */
  readonly redirects: Uint8Array | undefined
  readonly headers: Uint8Array | undefined
  /** Returns the start of any file. Without it, the headers are not compared with the files. */
  readonly read?: (path: string, length: number) => Uint8Array
}

export interface RuleCheck {
  /** Why an entry cannot be published, by its path. */
  readonly problems: ReadonlyMap<string, string>
  /** Lines about what will not work as its author meant. */
  readonly notes: readonly string[]
  /** Warnings of what works on the host of a site, but not at the URL of a CID. */
  readonly siteOnly: readonly string[]
  /** The files that a forced error hides on a site. The URL of a CID would serve them. */
  readonly hiddenByRules: readonly string[]
  readonly hasHomeRule: boolean
}

const shortened = (texts: readonly string[]): readonly string[] =>
  texts.length > LISTED_MAX ? [...texts.slice(0, LISTED_MAX), `and ${texts.length - LISTED_MAX} more`] : texts

export const listed = (texts: readonly string[], separator: string): string => shortened(texts).join(separator)

const warningsAbout = (name: string, texts: readonly string[]): string[] =>
  shortened(texts).map((text) => `warning: ${name}: ${escapeForTerminal(text)}`)

/** Names the entries that are meant to configure the site, but that the gateway does not read. */
function* unusedSettings(entries: Directory['entries']): Iterable<string> {
  for (const name of [REDIRECTS, HEADERS]) {
    const similar = new RegExp(`(^|/)${name}?(\\.(txt|toml|json|ya?ml|rtf))?$`, 'i')
    const exact = entries.find(({ path }) => path === name)
    const other = exact ? undefined : entries.find(({ path, kind }) => kind === 'file' && similar.test(path))
    if (exact && exact.kind !== 'file')
      yield `warning: ${name} is a ${exact.kind}, so no rule applies. Fix: make it a text file`
    if (other)
      yield `warning: the rules in ${quoted(other.path)} do not apply. Fix: name the file ${name}, in the published directory itself`
  }
  if (entries.some(({ path }) => path === WORKER))
    yield `warning: ${WORKER} does not run, and anybody can download it. Fix: leave it out with --ignore /${WORKER}`
}

/** Throws ClientError for a password, where the usual advice to leave out the file would be harmful. */
export function checkRuleFiles({ entries, redirects, headers, read }: Directory): RuleCheck {
  if (headers && asksForPassword(headers))
    throw new ClientError(
      '',
      `nothing was published: ${HEADERS} has Basic-Auth, but the gateway would serve the site without a password. Fix: remove that line, and leave out private files with --ignore /PATH`,
    )
  const paths = entries.flatMap(({ path, kind }) =>
    kind === 'file' && path !== REDIRECTS && path !== HEADERS ? path : [],
  )
  const rules = redirects && checkRedirects(redirects.length, () => redirects, paths)
  const problems = new Map<string, string>()
  if (rules?.problem !== undefined) problems.set(REDIRECTS, `is invalid: ${rules.problem}`)
  else
    for (const [path, line] of redirects ? filesDespiteRules(redirects, paths) : [])
      problems.set(path, `would be served despite line ${line} of ${REDIRECTS}, which is not supported`)
  return {
    problems,
    notes: [
      ...unusedSettings(entries),
      ...warningsAbout(REDIRECTS, rules?.warnings ?? []),
      ...warningsAbout(HEADERS, headers ? checkHeaders(headers, read && { paths, read }) : []),
    ],
    siteOnly: (rules?.cidWarnings ?? []).map(
      (text) => `${REDIRECTS}: unlike on a site, at this URL ${escapeForTerminal(text)}`,
    ),
    hiddenByRules: rules?.hiddenFiles ?? [],
    hasHomeRule: rules?.hasHomeRule ?? false,
  }
}

/** Call this before content is published by its CID. */
export function refuseHiddenByRules({ hiddenByRules }: Pick<RuleCheck, 'hiddenByRules'>): void {
  if (hiddenByRules.length > 0)
    throw new ClientError(
      '',
      `nothing was published: ${REDIRECTS} hides ${listed(hiddenByRules.map(quoted), ', ')} on a site, but not at the URL of a CID. Fix: publish a site with --name, or leave out those files`,
    )
}
