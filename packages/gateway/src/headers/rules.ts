// The `_headers` file of a site: docs/reference/site-headers.md#the-_headers-file
import { domainToASCII } from 'node:url'
import { capturesOf, type Pattern, PLACEHOLDER, patternOf } from './pattern.ts'
import { confined, type SiteHeaders, takesPlaceholders, whyReserved } from './policy.ts'

/** The gateway ignores the lines of `_headers` that end after this many bytes. */
export const HEADERS_BYTES_MAX = 64 * 1024
/** For one response. Node's own client accepts 16 KiB of headers in all. */
export const RESPONSE_BYTES_MAX = 8 * 1024
const RULES_MAX = 1_000
/** Each may repeat the whole path of a request. */
const PLACEHOLDERS_MAX = 32

interface Header {
  /** In lower case. */
  readonly name: string
  /** Undefined removes the header. */
  readonly value: string | undefined
}

export interface HeaderRule {
  readonly host: Pattern | undefined
  readonly path: Pattern
  readonly headers: Header[]
}

const lineBytes = (name: string, value = ''): number => name.length + value.length + ': \r\n'.length

/** Returns a rule without headers, or what is wrong with its path. */
function ruleOf(line: string): HeaderRule | string {
  const [, hostText, pathText = ''] = /^(?:https?:\/\/([^/]*))?(.*)$/is.exec(line) ?? []
  if (/[?#]|:\s/.test(line)) return 'a path must be alone on its line, without a query or a comment'
  if (hostText !== undefined && /^$|:\d+$/.test(hostText)) return 'a URL must have a host, and no port'
  const asciiHost = hostText?.replace(/[^.]+/g, (label) => (/[:*]|^\d+$/.test(label) ? label : domainToASCII(label)))
  const host = asciiHost === undefined ? undefined : patternOf(asciiHost, '.')
  const path = patternOf(pathText, '/')
  if (typeof host === 'string') return host
  return typeof path === 'string' ? path : { host, path, headers: [] }
}

function headerOf(line: string): Header | undefined {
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
  const { value: allowed, dropped } = confined(name, value)
  if (allowed !== '') headers.push({ name, value: allowed })
  return dropped.length > 0 ? `${name} loses "${dropped.join('; ')}", which could affect other sites` : undefined
}

function linesOf(bytes: Uint8Array): string[] {
  // Windows PowerShell writes UTF-16 with a byte order mark.
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8'
  return new TextDecoder(encoding).decode(bytes.subarray(0, HEADERS_BYTES_MAX)).split(/\r\n?|\n/)
}

/** Whether a `_headers` file has Netlify's `Basic-Auth`, even below an invalid path. */
export const asksForPassword = (bytes: Uint8Array): boolean =>
  linesOf(bytes).some((line) => /^\s*basic[-_]auth\b/i.test(line))

/** Never fails: a line that cannot apply is ignored, and named in `problems`. */
export function parseHeaders(bytes: Uint8Array): { rules: HeaderRule[]; problems: string[] } {
  const rules: HeaderRule[] = []
  const problems: string[] = []
  let rule: HeaderRule | undefined
  let ruleIndent = 0
  const add = (line: string, indent: number): string | undefined => {
    if (/^(\/|https?:\/\/)/i.test(line)) {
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
  const lines = linesOf(bytes)
  const isCut = bytes.length > HEADERS_BYTES_MAX
  for (const [index, line] of (isCut ? lines.slice(0, -1) : lines).entries()) {
    const problem = /^\s*(#|$)/.test(line) ? undefined : add(line.trim(), line.search(/\S/))
    if (problem !== undefined) problems.push(`line ${index + 1}: ${problem}`)
  }
  if (isCut) problems.push(`line ${lines.length} and all after it: the file exceeds ${HEADERS_BYTES_MAX} bytes`)
  return { rules, problems }
}

/** Combines all rules that match. Returns undefined if the result is too large, since any header may be essential. */
export function headersFor(
  rules: readonly HeaderRule[],
  host: string,
  names: readonly string[],
): SiteHeaders | undefined {
  const result = new Map<string, string[]>()
  const labels = host.split('.')
  let [bytes, placeholders] = [0, 0]
  for (const rule of rules) {
    const ofHost = rule.host === undefined ? [] : capturesOf(rule.host, labels)
    const ofPath = ofHost && capturesOf(rule.path, names)
    if (ofHost === undefined || ofPath === undefined) continue
    const captures = new Map([...ofHost, ...ofPath])
    const expand = (whole: string, word: string): string => {
      const capture = captures.get(word)
      return capture && ++placeholders <= PLACEHOLDERS_MAX ? capture() : whole
    }
    for (const { name, value: template } of rule.headers) {
      const value = takesPlaceholders(name) ? template?.replace(PLACEHOLDER, expand) : template
      bytes += lineBytes(name, value)
      if (bytes > RESPONSE_BYTES_MAX || placeholders > PLACEHOLDERS_MAX) return undefined
      // Browsers reject a list such as `same-origin, same-origin`.
      const others = result.get(name)?.filter((one) => one !== value) ?? []
      result.set(name, value === undefined ? [] : [...others, value])
    }
  }
  return result
}
