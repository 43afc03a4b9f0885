// The `_redirects` file of a site: https://specs.ipfs.tech/http-gateways/web-redirects-file/
import { ClusterError } from '@cluster/interface'
import { decodePercent } from '@cluster/rest-api/serving'
import { encodeName, namesOf } from './url-path.ts'

export const REDIRECTS_BYTES_MAX = 64 * 1024
const RULES_MAX = 5_000
/** Each placeholder in a destination may repeat the whole path of a request. */
const PLACEHOLDERS_MAX = 32
const DESTINATION_MAX = 8 * 1024
const STATUSES = ['200', '301', '302', '303', '307', '308', '404', '410', '451']
const PLACEHOLDER = /:([A-Za-z_][\w-]*)/g

interface Pattern {
  /** For each name of the path, the name itself or a placeholder. */
  readonly from: readonly { readonly text: string; readonly isPlaceholder: boolean }[]
  /** Set if the rule ends with an asterisk: what the rest of the path starts with. */
  readonly splatPrefix: string | undefined
}

/** What a rule does with a request. */
export interface Match {
  readonly to: string
  readonly status: number
  /** The error for the request, if the rule cannot be applied. */
  readonly unsupported?: string
  /** The line of an unsupported rule that is meant to apply even where a file exists. */
  readonly forcedAt?: number | undefined
}

type Rule = Pattern & Match

export interface Redirects {
  /** Undefined if the file exceeds a limit. */
  readonly rules?: readonly Rule[]
  /** Why the specification rejects the whole file. Sites still apply its other rules. */
  readonly problem?: string | undefined
  /** One for each line that is not supported. */
  readonly warnings?: readonly string[]
}

export const TOO_LARGE: Redirects = { problem: `redirects file size cannot exceed ${REDIRECTS_BYTES_MAX} bytes` }

export const isRedirect = (status: number): boolean => status >= 300 && status < 400

const decoded = (text: string): string => decodePercent(text) ?? text

/** The specification allows such a rule. */
const NO_PROXY = '"to" must start with a slash, unless the rule is a redirect: the gateway is not a proxy'

/** Returns what a rule does, or what is wrong with it. */
function actionOf([to, code = '301', ...extra]: readonly string[]): Match | string {
  if (to === undefined || extra.length > 0) return 'a rule must be "from to" or "from to status"'
  if (!STATUSES.includes(code))
    return `the status is ${JSON.stringify(code)}, but must be one of: ${STATUSES.join(', ')}`
  const status = Number(code)
  if (!/^(\/|(https?|ipfs|ipns):\/\/)/i.test(to))
    return '"to" must start with a slash. A redirect may also lead to an http, https, ipfs or ipns URL'
  if (!to.startsWith('/') && !isRedirect(status)) return NO_PROXY
  if ((to.match(PLACEHOLDER)?.length ?? 0) > PLACEHOLDERS_MAX)
    return `"to" has more than ${PLACEHOLDERS_MAX} placeholders`
  // A header takes only ASCII, and browsers read a backslash as a slash.
  return { to: to.toWellFormed().replace(/[^!-~]+|\\/g, encodeURI), status }
}

/** Returns the paths that a rule matches, or what is wrong with them. */
function patternOf(from: string): Pattern | string {
  if (!from.startsWith('/')) return '"from" must start with a slash'
  if (from.slice(0, -1).includes('*')) return '"from" may have an asterisk only at its end'
  const parts = from.split('/').filter((part) => part !== '')
  const splatPrefix = from.endsWith('*') ? decoded(parts.pop()?.slice(0, -1) ?? '') : undefined
  const placeholders = [
    ...parts.filter((part) => part.startsWith(':')),
    ...(splatPrefix === undefined ? [] : [':splat']),
  ]
  if (new Set(placeholders).size < placeholders.length) return '"from" has the same placeholder twice'
  return {
    from: parts.map((part) =>
      part.startsWith(':')
        ? { text: part.slice(1), isPlaceholder: true }
        : { text: decoded(part), isPlaceholder: false },
    ),
    splatPrefix,
  }
}

export function parseRedirects(text: string): Redirects {
  const rules: Rule[] = []
  const warnings: string[] = []
  let problem: string | undefined
  let count = 0
  for (const [index, line] of text.split('\n').entries()) {
    const [from = '', ...fields] = line.trim().split(/[ \t]+/)
    if (from === '' || from.startsWith('#')) continue
    if (++count > RULES_MAX) return { problem: `it has more than ${RULES_MAX} rules` }
    const reject = (why: string): Match => {
      const warning = `line ${index + 1}: ${why}`
      warnings.push(warning)
      if (why !== NO_PROXY) problem ??= warning
      const isForced = fields.some((field) => /^(\d+!$|role=)/i.test(field))
      return {
        forcedAt: isForced ? index + 1 : undefined,
        to: '/',
        status: 501,
        unsupported: `_redirects has an unsupported rule for this path: ${warning}`,
      }
    }
    const [pattern, action] = [patternOf(from), actionOf(fields)]
    if (typeof pattern === 'string') reject(pattern)
    else rules.push({ ...pattern, ...(typeof action === 'string' ? reject(action) : action) })
  }
  return { rules, problem, warnings }
}

/** Returns the value of each placeholder, or undefined if the rule does not match. */
function valuesOf({ from, splatPrefix }: Rule, names: readonly string[]): Map<string, string> | undefined {
  if (splatPrefix === undefined ? names.length !== from.length : names.length < from.length) return undefined
  if (!from.every(({ text, isPlaceholder }, i) => isPlaceholder || text === names[i])) return undefined
  if (splatPrefix !== undefined && !(names[from.length] ?? '').startsWith(splatPrefix)) return undefined
  const values = new Map(from.flatMap(({ text, isPlaceholder }, i) => (isPlaceholder ? [[text, names[i] ?? '']] : [])))
  if (splatPrefix !== undefined) values.set('splat', names.slice(from.length).join('/').slice(splatPrefix.length))
  return values
}

function expand(to: string, values: ReadonlyMap<string, string>): string {
  const pathEnd = to.search(/[?#]|$/)
  const expanded = to.replace(PLACEHOLDER, (whole, word: string, at: number) => {
    // A hyphen may be part of a placeholder, or follow one, as in `:year-:month`.
    const name = values.has(word) ? word : (word.split('-', 1)[0] ?? '')
    const value = values.get(name)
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

/** Applies the first rule that matches. `to` is percent-encoded. Throws BAD_REQUEST. */
export function applyRules(rules: readonly Rule[], names: readonly string[]): Match | undefined {
  for (const rule of rules) {
    const values = valuesOf(rule, names)
    if (values !== undefined) return { ...rule, to: expand(rule.to, values) }
  }
  return undefined
}

/** The names that a rewrite leads to. Throws BAD_REQUEST. */
export const destinationOf = ({ to }: Match): string[] => namesOf(to.replace(/[?#].*/, ''))

/** Adds the query of a request to a destination. Its parameters replace those with the same name. */
export function withQuery(to: string, search: string): string {
  if (search.length <= 1) return to
  const [, path, own = '', fragment] = /^([^?#]*)(?:\?([^#]*))?(.*)$/.exec(to) ?? []
  const given = new URLSearchParams(search)
  const kept = own.split('&').filter((pair) => [...new URLSearchParams(pair).keys()].some((name) => !given.has(name)))
  return `${path}?${[...kept, search.slice(1)].join('&')}${fragment}`
}
