// The `_headers` file of a site: docs/reference/site-headers.md#the-_headers-file

import { domainToASCII } from 'node:url'
import { capturesOf, encodingProblem, type Pattern, patternOf, readLines } from '@cluster/exporter/site'
import { normalized } from '@cluster/interface'
import { CODING_NAMES, isCoding } from '../codings.ts'
import { confined, replaces, type SiteHeaders, takesPlaceholders, whyReserved } from './policy.ts'

/** The gateway ignores the lines of `_headers` that end after this many bytes. */
export const HEADERS_BYTES_MAX = 64 * 1024
/** For one response. Node's own client accepts 16 KiB of headers in all. */
export const RESPONSE_BYTES_MAX = 8 * 1024
const RULES_MAX = 1_000
/** Each may repeat the whole path of a request. */
const PLACEHOLDERS_MAX = 32
const PLACEHOLDER = /:([A-Za-z]\w*)/g

interface Header {
  /** In lower case. */
  readonly name: string
  /** Undefined removes the header. */
  readonly value: string | undefined
  /** Whether the values of earlier lines are dropped. */
  readonly isReplacing?: boolean
}

export interface HeaderRule {
  readonly host: Pattern | undefined
  readonly path: Pattern
  readonly headers: Header[]
}

const lineBytes = (name: string, value = ''): number => name.length + value.length + ': \r\n'.length

/** Returns a rule without headers, or what is wrong with its path. */
function ruleOf(text: string): HeaderRule | string {
  const line = text.split(/\s#/, 1)[0]?.trimEnd() ?? ''
  const [, hostText, pathText = ''] = /^(?:https?:\/\/([^/]*))?(.*)$/is.exec(line) ?? []
  if (/[?#]|:\s/.test(line)) return 'a path must be alone on its line, without a query or a fragment'
  const problem = encodingProblem(line)
  if (problem !== undefined) return problem
  if (hostText !== undefined && /^$|:\d+$/.test(hostText)) return 'a URL must have a host, and no port'
  const asciiHost = hostText?.replace(/[^.]+/g, (label) => (/[:*]|^\d+$/.test(label) ? label : domainToASCII(label)))
  const host = asciiHost === undefined ? undefined : patternOf(asciiHost, '.', PLACEHOLDER)
  const path = patternOf(pathText, '/', PLACEHOLDER)
  if (typeof host === 'string') return `a host ${host}`
  return typeof path === 'string' ? `a path ${path}` : { host, path, headers: [] }
}

function headerOf(text: string): Header | undefined {
  // A value may have a number sign in quotes, in a URL or in a colour.
  const line = text.replace(/"[^"]*"|\s#(\s.*|$)/gs, (part) => (part.startsWith('"') ? part : '')).trimEnd()
  const [, removed, name = removed, value] = /^(?:!\s*([a-z][\w-]*)|([a-z][\w-]*)\s*:(.*))$/is.exec(line) ?? []
  return name === undefined ? undefined : { name: name.toLowerCase(), value: value?.trim() }
}

/** Adds as much of a header as is allowed. Returns why any of it is not. */
function addHeader({ headers }: HeaderRule, { name, value }: Header): string | undefined {
  const why = whyReserved(name)
  if (why !== undefined) return `${name} ${why}`
  if (headers.reduce((sum, one) => sum + lineBytes(one.name, one.value), lineBytes(name, value)) > RESPONSE_BYTES_MAX)
    return `the headers of this path exceed ${RESPONSE_BYTES_MAX} bytes`
  if (value === undefined && (name === 'vary' || name === 'content-type')) return `${name} cannot be removed`
  if (value === undefined) return void headers.push({ name, value })
  if (value === '') return `${name} has no value: to remove it, write "! ${name}"`
  if (/[^\t -~]/.test(value)) return `the value of ${name} must be printable ASCII`
  const isCodingHeader = name === 'content-encoding'
  const { value: allowed, dropped } = confined(name, isCodingHeader ? value.toLowerCase() : value)
  if (isCodingHeader && allowed !== 'identity' && !isCoding(allowed))
    return `${name} is ${JSON.stringify(value)}, but must be one of: ${CODING_NAMES.join(', ')}`
  const isReplacing = replaces(name, !headers.some((one) => one.name === name))
  if (allowed !== '') headers.push({ name, value: allowed, isReplacing })
  return dropped.length > 0 ? `${name} loses "${dropped.join('; ')}", which could affect other sites` : undefined
}

const linesOf = (bytes: Uint8Array) => readLines(bytes.subarray(0, HEADERS_BYTES_MAX))

/** Whether a `_headers` file has Netlify's `Basic-Auth`, even below an invalid path. */
export const asksForPassword = (bytes: Uint8Array): boolean =>
  linesOf(bytes).lines.some(({ text }) => /^["']?basic[-_]auth\b/i.test(text))

/** Never fails: a line that cannot apply is ignored, and named in `problems`. */
export function parseHeaders(bytes: Uint8Array): { rules: HeaderRule[]; problems: string[] } {
  const rules: HeaderRule[] = []
  const problems: string[] = []
  let rule: HeaderRule | undefined
  let ruleIndent = 0
  const add = (line: string, indent: number): string | undefined => {
    if (/^(\/|https?:\/\/|\*(\.\w+)?$)/i.test(line)) {
      const parsed = rules.length < RULES_MAX ? ruleOf(line) : `the file has more than ${RULES_MAX} paths`
      rule = typeof parsed === 'string' ? undefined : parsed
      ruleIndent = indent
      return typeof parsed === 'string' ? parsed : void rules.push(parsed)
    }
    const header = headerOf(line)
    if (header !== undefined) return rule ? addHeader(rule, header) : `${header.name} has no valid path above it`
    // The headers below a misspelled path must not apply to the path before it.
    if (indent <= ruleIndent) rule = undefined
    return 'a line must be a path that starts with a slash, "Name: value" or "! Name"'
  }
  const { lines, count, notText } = linesOf(bytes)
  const isCut = bytes.length > HEADERS_BYTES_MAX
  for (const { number, text, indent } of lines) {
    const problem = isCut && number === count ? undefined : add(text, indent)
    if (problem !== undefined) problems.push(`line ${number}: ${problem}`)
  }
  if (isCut) problems.push(`line ${count} and all after it: the file exceeds ${HEADERS_BYTES_MAX} bytes`)
  return { rules, problems: rules.length === 0 && notText !== undefined ? [notText] : problems }
}

/** Combines all rules that match. Returns undefined if the result is too large, since any header may be essential. */
export function headersFor(
  rules: readonly HeaderRule[],
  host: string,
  names: readonly string[],
): SiteHeaders | undefined {
  const result = new Map<string, string[]>()
  const labels = host.split('.')
  const composed = names.map((name) => normalized(name))
  let [bytes, placeholders] = [0, 0]
  for (const rule of rules) {
    const ofHost = rule.host === undefined ? [] : capturesOf(rule.host, labels)
    const ofPath = ofHost && capturesOf(rule.path, composed)
    if (ofHost === undefined || ofPath === undefined) continue
    const captures = new Map([...ofHost, ...ofPath])
    const expand = (whole: string, word: string): string => {
      const capture = captures.get(word)
      if (capture === undefined || ++placeholders > PLACEHOLDERS_MAX) return whole
      return encodeURIComponent(capture()).replaceAll('%2F', '/')
    }
    for (const { name, value: template, isReplacing } of rule.headers) {
      const value = takesPlaceholders(name) ? template?.replace(PLACEHOLDER, expand) : template
      bytes += lineBytes(name, value)
      if (bytes > RESPONSE_BYTES_MAX || placeholders > PLACEHOLDERS_MAX) return undefined
      // Browsers reject a list such as `same-origin, same-origin`.
      const others = isReplacing ? [] : (result.get(name)?.filter((one) => one !== value) ?? [])
      result.set(name, value === undefined ? [] : [...others, value])
    }
  }
  return result
}
