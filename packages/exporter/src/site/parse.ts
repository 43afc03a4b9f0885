// The `_redirects` file. A site takes the syntax of Netlify and Cloudflare Pages, and the host of a CID only the subset
// in https://specs.ipfs.tech/http-gateways/web-redirects-file/
import { domainToASCII } from 'node:url'
import { encodingProblem, readLines } from './lines.ts'
import { type Action, type Condition, isRedirect, PLACEHOLDER, type Rule, type Scope } from './match.ts'
import { type Pattern, patternOf } from './pattern.ts'

/** The limit of the specification, and one that holds the 2,100 rules that Cloudflare allows. */
export const REDIRECTS_BYTES_MAX = { cid: 64 * 1024, site: 256 * 1024 }
const RULES_MAX = 5_000
/** Each placeholder in a destination may repeat the whole path of a request. */
const PLACEHOLDERS_MAX = 32
const SPECIFIED_STATUSES = ['200', '301', '302', '303', '307', '308', '404', '410', '451']
const DESTINATION = /^(\/|(https?|ipfs|ipns):\/\/)/i
const STATUS = /^\d+!?$/

const NO_RULE = 'a rule must be "from to" or "from to status"'
const NO_DESTINATION = '"to" must start with a slash. A redirect may also lead to an http, https, ipfs or ipns URL'
const TOO_MANY_PLACEHOLDERS = `"to" has more than ${PLACEHOLDERS_MAX} placeholders`
const PLACEHOLDER_TWICE = '"from" has the same placeholder twice'

export interface Redirects {
  /** Undefined if the file exceeds a limit. */
  readonly rules?: readonly Rule[]
  /** Why the specification rejects the whole file. Sites still apply its rules. */
  readonly problem?: string | undefined
  /** What a site cannot do as it is written. */
  readonly warnings?: readonly string[]
}

export const tooLarge = (bytes: number): Redirects => ({ problem: `redirects file size cannot exceed ${bytes} bytes` })

const hasTooManyPlaceholders = (to: string): boolean => (to.match(PLACEHOLDER)?.length ?? 0) > PLACEHOLDERS_MAX

/**
 * Percent-encodes what only looks like a placeholder, or like a part of one. The syntax cannot tell `/v:number` from
 * `/wiki/Help:Contents`, or `/:post-id` from `/:slug-old`, but the placeholders of the destination can.
 */
function withLiteralsEncoded(path: string, to: string): string {
  const firstWord = (name: string) => name.split('-', 1)[0] ?? ''
  const used = new Set(Array.from(to.matchAll(PLACEHOLDER), ([, name = '']) => [name, firstWord(name)]).flat())
  return path.replace(PLACEHOLDER, (whole, name: string, at: number) => {
    if (used.has(name)) return whole
    if (used.has(firstWord(name))) return whole.replace('-', '%2D')
    return /[\p{L}\p{M}\d]/u.test(path.charAt(at - 1)) ? `%3A${name}` : whole
  })
}

/** Returns the paths that a rule matches, or what is wrong with them. */
function pathPatternOf(path: string, to = ''): Pattern | string {
  const pattern = patternOf(withLiteralsEncoded(path, to), '/', PLACEHOLDER)
  if (typeof pattern === 'string') return `"from" ${pattern}`
  const names = pattern.parts.flatMap(({ placeholders }) => placeholders)
  return new Set(names).size < names.length ? PLACEHOLDER_TWICE : pattern
}

/** Returns why the specification rejects a line. */
function specificationProblem([from = '', to, code = '301', ...extra]: readonly string[]): string | undefined {
  if (!from.startsWith('/')) return '"from" must start with a slash'
  if (from.slice(0, -1).includes('*')) return '"from" may have an asterisk only at its end'
  if (pathPatternOf(from, to) === PLACEHOLDER_TWICE) return PLACEHOLDER_TWICE
  if (to === undefined || extra.length > 0) return NO_RULE
  if (!SPECIFIED_STATUSES.includes(code))
    return `the status is ${JSON.stringify(code)}, but must be one of: ${SPECIFIED_STATUSES.join(', ')}`
  if (!DESTINATION.test(to)) return NO_DESTINATION
  return hasTooManyPlaceholders(to) ? TOO_MANY_PLACEHOLDERS : undefined
}

/** The parts of `from [name=value...] [to] [status[!]] [Condition=values...] [# comment]`. */
function partsOf([from = '', ...words]: readonly string[]) {
  const comment = words.findIndex((word) => word.startsWith('#'))
  const rest = comment < 0 ? words : words.slice(0, comment)
  const take = (test: (word: string) => boolean) => (rest[0] !== undefined && test(rest[0]) ? rest.shift() : undefined)
  const query = rest.splice(
    0,
    [...rest, ''].findIndex((word) => !/^[^/:?=]+=/.test(word)),
  )
  const to = take((word) => !STATUS.test(word))
  const code = take((word) => !word.includes('='))
  return { from, query, to, code, conditions: rest }
}
type Parts = ReturnType<typeof partsOf>

/** Returns the requests that a rule matches, or what is wrong with them. */
function scopeOf({ from, query, to }: Parts): Scope | string {
  const [, scheme, authority, path = '', search = ''] = /^(?:(https?):\/\/([^/?]*))?([^?]*)\??(.*)$/is.exec(from) ?? []
  if (from.includes('#')) return '"from" has a fragment, which browsers do not send'
  if (authority === undefined && !/^[/*]/.test(path)) return '"from" must start with a slash, http:// or https://'
  const host = authority && (/[:*]/.test(authority) ? '' : domainToASCII(authority))
  if (host === '') return 'the host in "from" must be a name, without a port, an asterisk or a placeholder'
  const pattern = pathPatternOf(path, to)
  if (typeof pattern === 'string') return pattern
  const parameters = [...new URLSearchParams([search, ...query].join('&'))]
  return {
    from: pattern,
    origin: host === undefined ? undefined : { host, isHttpOnly: scheme?.toLowerCase() === 'http' },
    query: parameters.length > 0 ? new Map(parameters) : undefined,
  }
}

function conditionOf(word: string): Condition | string {
  const [, name = '', values = ''] = /^(\w+)=(.+)$/.exec(word.toLowerCase()) ?? []
  if (name === 'language' || name === 'country' || name === 'cookie') return { name, values: values.split(',') }
  if (name === 'role') return 'Role is not supported: the gateway has no logins'
  return `${JSON.stringify(word)} must be a Language, Country or Cookie condition, or a comment that starts with #`
}

/** Returns what a rule does, or what is wrong with it. */
function actionOf({ from, to: given, code = '301', conditions: words }: Parts): Action | string {
  if (!/^(200|30[12378]|[45]\d\d)!?$/.test(code))
    return `the status is ${JSON.stringify(code)}, but must be 200, 301, 302, 303, 307, 308, or from 400 to 599`
  const conditions: Condition[] = []
  for (const condition of words.map(conditionOf))
    if (typeof condition === 'string') return condition
    else conditions.push(condition)
  const status = Number.parseInt(code, 10)
  let to = given
  if (!isRedirect(status)) {
    to ??= status === 200 ? from.replace(/^\w+:\/\/[^/]*/, '').replace(/\*+/, ':splat') : '/404.html'
    // Only a path makes sense here, so `index.html` is not the name of a host.
    if (!/^(\/|\w+:)/.test(to)) to = `/${to}`
  }
  if (to === undefined) return NO_RULE
  if (!DESTINATION.test(to)) return NO_DESTINATION
  if (!to.startsWith('/') && !isRedirect(status))
    return '"to" must start with a slash, unless the rule is a redirect: the gateway is not a proxy'
  if (hasTooManyPlaceholders(to)) return TOO_MANY_PLACEHOLDERS
  // A header takes only ASCII, and browsers read a backslash as a slash.
  return { to: to.toWellFormed().replace(/[^!-~]+|\\/g, encodeURI), status, isForced: code.endsWith('!'), conditions }
}

/** Returns why a valid rule may not do what its author meant. */
function doubtAbout({ from, to, conditions = [] }: Rule): string | undefined {
  if (conditions.some(({ name }) => name === 'country'))
    return 'Country matches only the cookie nf_country: the gateway does not locate visitors'
  if (to.startsWith('/.netlify/')) return '"to" is a function or a service of Netlify, which the gateway does not have'
  if (/^[^?#]*\*/.test(to)) return 'an asterisk in "to" is sent as it is: write :splat'
  return from.splatAt < 0 && /:splat\b/.test(to) ? '"to" has :splat, but "from" has no asterisk' : undefined
}

/** Returns no rule if its paths are unknown. A rule that is not supported fails the requests that it matches. */
function ruleOf(words: readonly string[], line: number): { rule?: Rule; warning: string | undefined } {
  const parts = partsOf(words)
  const [scope, action] = [scopeOf(parts), actionOf(parts)]
  if (typeof scope === 'string') return { warning: scope }
  if (typeof action !== 'string') {
    const rule = { ...scope, ...action, line }
    return { rule, warning: encodingProblem(`${parts.from}${parts.to}`) ?? doubtAbout(rule) }
  }
  const hasRole = [...parts.query, ...parts.conditions].some((word) => /^role=/i.test(word))
  const isMeantToHide = hasRole || (scope.origin === undefined && parts.code?.endsWith('!') === true)
  const unsupported = `_redirects has an unsupported rule for this path: line ${line}: ${action}`
  return { rule: { ...scope, line, to: '/', status: 501, unsupported, isMeantToHide }, warning: action }
}

export function parseRedirects(file: Uint8Array | string): Redirects {
  const { lines, notText } = readLines(file)
  if (lines.length > RULES_MAX) return { problem: `it has more than ${RULES_MAX} rules` }
  const rules: Rule[] = []
  const warnings: string[] = []
  let problem: string | undefined
  for (const { number, text } of lines) {
    const words = text.split(/\s+/)
    const why = specificationProblem(words)
    if (why !== undefined) problem ??= `line ${number}: ${why}`
    const { rule, warning } = ruleOf(words, number)
    if (rule !== undefined) rules.push(rule)
    if (warning !== undefined) warnings.push(`line ${number}: ${warning}`)
  }
  if (rules.length > 0 || notText === undefined) return { rules, problem, warnings }
  return { rules, problem: problem ?? notText, warnings: [notText] }
}
