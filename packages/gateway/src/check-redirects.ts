import { unescape as percentDecoded } from 'node:querystring'
import {
  applyRules,
  endsWithAnyName,
  filesDespite,
  filesHiddenBy,
  filesMatching,
  fixedNamesOf,
  parseRedirects,
  REDIRECTS_BYTES_MAX,
  type Rule,
  tooLarge,
  urlsOf,
} from '@cluster/exporter/site'
import { normalized } from '@cluster/interface'

export interface RedirectsCheck {
  /** Why none of the rules applies. */
  readonly problem: string | undefined
  /** What a site cannot do as it is written. */
  readonly warnings: readonly string[]
  /** What goes wrong on the host of a CID, which follows the IPFS specification. */
  readonly cidWarnings?: readonly string[]
  /** The files that a forced error hides on a site, but not on the host of a CID. */
  readonly hiddenFiles?: readonly string[]
  /** Whether a rule answers for `/`. */
  readonly hasHomeRule?: boolean
}

const isUnconditional = ({ origin, query, conditions = [] }: Rule): boolean =>
  origin === undefined && query === undefined && conditions.length === 0

/** Names the valid rules that an earlier rule, a file or the lack of one keeps from working. */
function* idleRules(rules: readonly Rule[], paths: readonly string[] | undefined): Iterable<string> {
  const keyOf = (path: string) => normalized(path).split('/').filter(Boolean).join('/')
  const files = new Map(paths?.flatMap((path) => urlsOf(path).map((names) => [keyOf(names.join('/')), path])))
  // Statuses 200 and 404 are the usual fallbacks, which are meant to come after the files, as is a rule for all paths.
  const diverting = rules.filter(
    ({ isForced, status, from }) =>
      !isForced && status !== 200 && status !== 404 && from.parts.length > 0 && from.splatAt !== 0,
  )
  const matched = new Map(filesMatching(diverting, paths ?? []).map(([path, line]) => [line, path]))
  let catchAll: Rule | undefined
  for (const rule of rules.filter(({ unsupported }) => unsupported === undefined)) {
    const { line, from, to, status, isForced } = rule
    const path = fixedNamesOf(from)
    const file = path.length === from.parts.length ? files.get(path.join('/')) : matched.get(line)
    const destination = keyOf(percentDecoded(to.replace(/[?#].*/, '')))
    if (catchAll !== undefined)
      yield `line ${line}: the rule never applies, since line ${catchAll.line} matches every path: move it up`
    else if (file !== undefined && !isForced && files.get(destination) !== file)
      yield `line ${line}: the file ${JSON.stringify(file)} is served instead, unless you write the status as ${status}!`
    else if (paths && status === 200 && !/:|^\/\.netlify\//.test(to) && !files.has(destination))
      yield `line ${line}: "to" is ${JSON.stringify(to)}, but the site has no such file`
    if (isUnconditional(rule) && from.parts.length === 1 && from.splatAt === 0 && endsWithAnyName(from))
      catchAll ??= rule
  }
}

/**
 * Checks the `_redirects` file of a site, and with `paths` also how its rules fit the site's files. `read` is not called
 * for an oversized file.
 */
export function checkRedirects(
  size: number,
  read: () => Uint8Array | string,
  paths?: readonly string[],
): RedirectsCheck {
  const { site, cid } = REDIRECTS_BYTES_MAX
  const { rules, problem, warnings = [] } = size > site ? tooLarge(site) : parseRedirects(read())
  if (rules === undefined) return { problem, warnings }
  const rejection = size > cid ? tooLarge(cid).problem : problem
  return {
    problem: undefined,
    warnings: [...warnings, ...idleRules(rules, paths)],
    cidWarnings:
      rejection === undefined ? [] : [`no rule applies, and a missing path may be an error 500: ${rejection}`],
    hiddenFiles: filesHiddenBy(rules, paths ?? []),
    hasHomeRule: applyRules(rules, []) !== undefined,
  }
}

/** Returns the files that a site would serve although an unsupported rule is meant to hide them, each with its line. */
export const filesDespiteRules = (
  file: Uint8Array | string,
  paths: readonly string[],
): [path: string, line: number][] => filesDespite(parseRedirects(file).rules ?? [], paths)
