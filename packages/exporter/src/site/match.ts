// Finds the rule of `_redirects` for a request.
import type { IncomingHttpHeaders } from 'node:http'
import { unescape as percentDecoded } from 'node:querystring'
import { ClusterError, normalized } from '@cluster/interface'
import { capturesOf, type Pattern } from './pattern.ts'
import { encodeName, encodePath, namesOf } from './url-path.ts'

const DESTINATION_MAX = 8 * 1024
/** Each rule that matches but cannot be applied costs as much as parsing the URL of the request. */
const SKIPPED_MAX = 100
/** As on Netlify and in the IPFS specification, its name may have hyphens. */
export const PLACEHOLDER = /:([A-Za-z_]\w*(?:-\w+)*)/g

/** The requests that a rule matches. */
export interface Scope {
  readonly from: Pattern
  /** An `https` rule also matches HTTP, which Netlify would first have redirected to HTTPS. */
  readonly origin?: { readonly host: string; readonly isHttpOnly: boolean } | undefined
  /** All parameters that the request has, each with its value or a placeholder. */
  readonly query?: ReadonlyMap<string, string> | undefined
}

export interface Condition {
  readonly name: 'language' | 'country' | 'cookie'
  /** In lower case. One of them must match. */
  readonly values: readonly string[]
}

export interface Action {
  readonly to: string
  readonly status: number
  /** Whether the rule applies even where a file exists. */
  readonly isForced?: boolean | undefined
  readonly conditions?: readonly Condition[]
  /** The error for the request, if the rule cannot be applied. */
  readonly unsupported?: string
  /** Whether an unsupported rule is meant to apply even where a file exists. */
  readonly isMeantToHide?: boolean
}

export type Rule = Scope & Action & { readonly line: number }

type Names = readonly string[]
type Values = Map<string, () => string>
/** What the rules of a site may depend on, besides the path. */
export interface Visit {
  readonly scheme: 'http' | 'https'
  readonly host: string
  readonly port: string
  readonly hasFinalSlash: boolean
  readonly search: string
  readonly headers: IncomingHttpHeaders
}

export const isRedirect = (status: number): boolean => status >= 300 && status < 400

/** Whether a rule puts an error in the place of files. */
export const isHiding = ({ isForced = false, status }: Action): boolean => isForced && status >= 400

/** Adds the values of the placeholders. Returns false if the query does not match. */
function addQueryValues(values: Values, wanted: ReadonlyMap<string, string>, given: ReadonlyMap<string, string>) {
  if (given.size !== wanted.size) return false
  for (const [name, pattern] of wanted) {
    const value = given.get(name)
    if (value === undefined) return false
    if (pattern.startsWith(':')) values.set(pattern.slice(1), () => value)
    else if (pattern !== value) return false
  }
  return true
}

const isAt = ({ origin }: Scope, visit: Visit | undefined): boolean =>
  origin === undefined || (origin.host === visit?.host && !(origin.isHttpOnly && visit.scheme === 'https'))

/** Returns the values that a visitor has for each condition. As on Netlify, only the first language counts. */
function traitsOf({ cookie = '', 'accept-language': accepted = '' }: Visit['headers']) {
  const pairs = cookie.toLowerCase().split(';')
  const cookies = new Map(pairs.map((pair) => [pair.split('=', 1)[0]?.trim(), pair.split('=', 2)[1]?.trim()]))
  const language = cookies.get('nf_lang') ?? accepted.toLowerCase().split(/[,;]/, 1)[0]?.trim()
  return {
    cookie: new Set(cookies.keys()),
    country: new Set([cookies.get('nf_country')]),
    language: new Set([language, language?.split('-', 1)[0]]),
  }
}

function expand(to: string, values: Values): string {
  const pathEnd = to.search(/[?#]|$/)
  const expanded = to.replace(PLACEHOLDER, (whole, word: string, at: number) => {
    // A hyphen may be part of a placeholder, or follow one, as in `:slug-old`.
    const name = values.has(word) ? word : (word.split('-', 1)[0] ?? '')
    const value = values.get(name)?.()
    if (value === undefined) return whole
    return (
      value
        .split('/')
        .map(at < pathEnd ? encodeName : encodeURIComponent)
        .join('/') + word.slice(name.length)
    )
  })
  if (expanded.length > DESTINATION_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `_redirects leads to a URL of more than ${DESTINATION_MAX} characters`,
    })
  // After an empty placeholder, a visitor could otherwise choose the host.
  return to.startsWith('//') ? expanded : expanded.replace(/^\/+/, '/')
}

/** Says whether a redirect leads to the URL of the request, or to that URL with the other ending. */
function returnOf(rule: Rule, names: Names, visit: Visit): 'same' | 'slash' | undefined {
  const own = URL.parse(`${visit.scheme}://${visit.host}${visit.port}${encodePath(names)}/${visit.search}`)
  const next = own && URL.parse(locationOf(rule, visit.search), own.href)
  if (!own || next?.host !== own.host || next.search !== own.search) return undefined
  if (next.pathname.replace(/\/?$/, '/') !== own.pathname) return undefined
  // Behind a proxy that does not name the scheme, a visitor may have come by HTTPS already.
  if (next.protocol !== own.protocol && 'x-forwarded-proto' in visit.headers) return undefined
  return next.pathname.endsWith('/') === visit.hasFinalSlash ? 'same' : 'slash'
}

/** Decodes first, as `namesOf` does: an encoded dot or slash of the rule can form a segment with a visitor's dot. */
const parentSegmentsOf = (to: string): number =>
  percentDecoded(to.replace(/[?#].*/, ''))
    .split('/')
    .filter((name) => name === '..').length

/** Applies a rule whose path matches. Returns undefined if it would send a visitor in a circle, or out of `to`. */
function applied(rule: Rule, values: Values, names: Names, visit: Visit | undefined): Rule | undefined {
  const match = { ...rule, to: expand(rule.to, values) }
  // With a dot segment in a query or in a part of a name, a visitor could lead a rewrite to any file.
  if (parentSegmentsOf(match.to) > parentSegmentsOf(rule.to)) return undefined
  const back = visit && isRedirect(rule.status) ? returnOf(match, names, visit) : undefined
  if (back === 'same') return undefined
  // A page that exists redirects to its own spelling, which a forced rule would undo.
  return back === 'slash' ? { ...match, isForced: false } : match
}

/**
 * Applies the first rule that matches. `to` is percent-encoded. Calls `onCondition` for each condition that the result
 * depends on. Throws BAD_REQUEST.
 */
export function applyRules(
  rules: readonly Rule[],
  names: Names,
  visit?: Visit,
  onCondition?: (condition: Condition) => void,
): Rule | undefined {
  const composed = names.map((name) => normalized(name))
  let query: ReadonlyMap<string, string> | undefined
  let traits: ReturnType<typeof traitsOf> | undefined
  const holds = (condition: Condition): boolean => {
    onCondition?.(condition)
    traits ??= traitsOf(visit?.headers ?? {})
    const has = traits[condition.name]
    return condition.values.some((value) => has.has(value))
  }
  let skipped = 0
  for (const rule of rules) {
    const captures = isAt(rule, visit) ? capturesOf(rule.from, names, composed) : undefined
    if (captures === undefined) continue
    const values = new Map(captures)
    query ??= new Map(new URLSearchParams(visit?.search))
    if (rule.query !== undefined && !addQueryValues(values, rule.query, query)) continue
    if (!(rule.conditions ?? []).every(holds)) continue
    const match = applied(rule, values, names, visit)
    if (match !== undefined) return match
    if (++skipped > SKIPPED_MAX)
      throw new ClusterError('BAD_REQUEST', {
        why: `_redirects has more than ${SKIPPED_MAX} rules that lead this URL to itself, or out of their destination`,
      })
  }
  return undefined
}

/** The names that a rewrite leads to. Throws BAD_REQUEST. */
export const destinationOf = ({ to }: Action): string[] => namesOf(to.replace(/[?#].*/, ''))

/**
 * Where a redirect leads. Unless the rule has matched the query of the request, that is passed on, and its parameters
 * replace those with the same name.
 */
export function locationOf({ to, query }: Pick<Rule, 'to' | 'query'>, search: string): string {
  if (search.length <= 1 || query !== undefined) return to
  const [, path, own = '', fragment] = /^([^?#]*)(?:\?([^#]*))?(.*)$/.exec(to) ?? []
  const given = new URLSearchParams(search)
  const kept = own.split('&').filter((pair) => [...new URLSearchParams(pair).keys()].some((name) => !given.has(name)))
  return `${path}?${[...kept, search.slice(1)].join('&')}${fragment}`
}
