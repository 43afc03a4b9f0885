import { existsSync, lstatSync, readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { homeFolder } from '@cluster/cli'
import type { Ignores } from '@cluster/importer/disk'
import { errorText } from '@cluster/interface'
import { decodeLossy } from '@cluster/runtime/text'
import ignore from 'ignore'
import { ClientError } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'

export interface IgnoreRules {
  readonly ignores: Ignores
  /** Call this after the directories have been read. Names the rules that match nothing, or more than their path. */
  warnings(): readonly string[]
}

/** A .gitignore rule, or a path. */
export interface Rule {
  readonly text: string
  /** The file and the line. Undefined for `--ignore`. */
  readonly place?: string
}

export interface IgnoreFlags {
  readonly ignore: readonly string[]
  readonly 'ignore-rules-path': readonly string[]
}

/** The rules of all files, and then those of `--ignore`, which thus override them. Throws ClientError. */
export const readRules = (flags: IgnoreFlags): readonly Rule[] => [
  ...flags['ignore-rules-path'].flatMap((path) =>
    linesOf(path).flatMap((text, i) => (/^(#|\s*$)/.test(text) ? [] : { text, place: `${path}:${i + 1}` })),
  ),
  ...flags.ignore.map((text) => ({ text })),
]

/** In a file, `build/out` is relative to the added directory, as in git, and must not depend on the working directory. */
const mayBePath = ({ text, place }: Rule): boolean => place === undefined || /^!?(~|\.{0,2})\//.test(text)

/** What no .gitignore file has: the start of a path, Windows' separators, indentation, quotes, or a comment after a rule. */
const FOREIGN_SYNTAX = /^!?(~\w*\/|\.{1,2}\/|\$\{?\w+\}?\/|%\w+%|[A-Za-z]:|[\s"'])|\\\w|\s#/

/** Most rules of a .gitignore file match nothing, and are meant to. One that was meant as a path has to match. */
function mustMatch({ text, place }: Rule, root: string): boolean {
  if (place === undefined || FOREIGN_SYNTAX.test(text)) return true
  const [first = '', second = '', third] = withoutNegation(text).split('/')
  const isElsewhere = (path: string) => exists(path) && !exists(join(root, path))
  if (first !== '') return second !== '' && isElsewhere(first)
  return anchored(text, root).length > 0 || (Boolean(third) && isElsewhere(`/${second}`))
}

/** Applies rules to the directories `roots`. A rule may also be a path below a root, as the shell completes it. */
export function ignoreRulesOf(rules: readonly Rule[], roots: readonly string[]): IgnoreRules {
  // Do not use the `ignore` library when there are no rules, because that library caches every path in memory.
  if (rules.length === 0) return { ignores: () => false, warnings: () => [] }
  const watched = new Set(rules.filter((rule) => roots.some((root) => mustMatch(rule, root))))
  const unmatched = new Set(watched)
  /** The first other entry that the name of an existing path has matched as a pattern. */
  const namesakes = new Map<Rule, string>()
  const matcherOf = (patterns: readonly string[]) => ignore({ ignorecase: false }).add(patterns)
  const matchersOf = (root: string) => {
    const given = rules.map((rule) => ({
      rule,
      patterns: [rule.text, ...(mayBePath(rule) ? anchored(rule.text, root) : [])],
    }))
    return {
      all: matcherOf(given.flatMap(({ patterns }) => patterns)),
      each: given
        .filter(({ rule }) => watched.has(rule))
        .map(({ rule, patterns }) => ({
          rule,
          own: matcherOf(patterns.map(withoutNegation)),
          asPath: patterns.length > 1 && exists(rule.text) ? matcherOf(patterns.slice(1)) : undefined,
        })),
    }
  }
  const matchers = new Map<string, ReturnType<typeof matchersOf>>()
  return {
    ignores(path, root = roots[0] ?? '.') {
      const current = matchers.getOrInsertComputed(root, matchersOf)
      const { ignored, unignored } = current.all.test(path)
      for (const { rule, own, asPath } of ignored || unignored ? current.each : []) {
        if (!own.ignores(path)) continue
        unmatched.delete(rule)
        if (ignored && asPath?.ignores(path) === false && !namesakes.has(rule)) namesakes.set(rule, path)
      }
      return ignored
    },
    warnings: () =>
      [
        ...unmatched.values().map((rule) => `${labelOf(rule)} matches nothing`),
        ...namesakes.entries().map(([rule, path]) => {
          const [other, only] = [path, `./${rule.text}`].map((text) => JSON.stringify(text))
          return `${labelOf(rule)} also leaves out ${other}. To leave out only that path, use ${only}`
        }),
      ].map((text) => escapeForTerminal(`warning: ${text}`)),
  }
}

const labelOf = ({ text, place }: Rule): string =>
  `${place === undefined ? '--ignore' : `${place}:`} ${JSON.stringify(text)}`

/**
 * Takes the rules that name an argument out of both lists, as in `~/P/* --ignore ~/P/secret`. A bare name is a pattern,
 * which applies only below the arguments, as in Kubo. Throws ClientError if no argument is left.
 */
export function withoutIgnored(paths: readonly string[], rules: readonly Rule[]) {
  const names = (rule: Rule, path: string) =>
    mayBePath(rule) && /\/./.test(rule.text) && resolve(withHome(rule.text)) === resolve(path)
  const left = paths.filter((path) => !rules.some((rule) => names(rule, path)))
  if (left.length === 0) throw new ClientError('', 'the ignore rules leave out every argument')
  return { paths: left, rules: rules.filter((rule) => !paths.some((path) => names(rule, path))) }
}

/** Shells do not expand the tilde in `--ignore=~/path`. */
const withHome = (path: string): string => path.replace(/^~(?=\/)/, () => homeFolder(process.env))

const withoutNegation = (rule: string): string => rule.replace(/^!/, '')

/** If a rule is a path below `root`, returns the pattern for it. */
function anchored(rule: string, root: string): readonly string[] {
  // A name may begin with "!".
  const isNegated = rule.startsWith('!') && !exists(rule)
  const path = withHome(isNegated ? withoutNegation(rule) : rule)
  const full = resolve(path)
  // Either path may lead through a symbolic link.
  const paths = [full, join(realPath(dirname(full)), basename(full))]
  const prefixes = [resolve(root), realPath(root)].map((each) => join(each, sep))
  const [below] = paths.flatMap((each) =>
    prefixes.flatMap((prefix) => (each.startsWith(prefix) ? each.slice(prefix.length).replaceAll(sep, '/') : [])),
  )
  if (!below || path === '') return []
  // The shell also puts a slash after a link to a directory, which is no directory to `add`.
  const pattern = exists(path) ? below.replace(/[\\*?[\] ]/g, '\\$&') : below + (path.endsWith('/') ? '/' : '')
  return [`${isNegated ? '!' : ''}/${pattern}`]
}

function exists(path: string): boolean {
  try {
    return lstatSync(path) !== undefined
  } catch {
    return false
  }
}

const realPath = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path))

/** Refuses a rule that cannot be decoded, because the files that it names would be uploaded. */
function linesOf(path: string): readonly string[] {
  try {
    const text = decodeLossy(readFileSync(path))
    // Beside LF, a lone CR is part of a name, as in the usual rule for the icon files of macOS.
    const lines = text.split(text.includes('\n') ? /\r?\n/ : '\r')
    const bad = lines.findIndex((line) => line.includes('\0') || (line.includes('\ufffd') && !line.startsWith('#')))
    if (bad >= 0) throw new Error(`line ${bad + 1} is not UTF-8: save the whole file in that encoding`)
    return lines
  } catch (err) {
    throw new ClientError(`reading ignore rules of ${path}`, errorText(err))
  }
}
