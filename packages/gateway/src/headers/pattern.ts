// The path and host patterns of `_headers`. They are not compiled to regular expressions, which could backtrack.
import { unescape as decoded } from 'node:querystring'

/** A name of a path, or a label of a host. Without a placeholder, `prefix` is all of it. */
interface Part {
  readonly prefix: string
  readonly placeholder: string | undefined
  readonly suffix: string
}

export interface Pattern {
  readonly parts: readonly Part[]
  /** The index of the part with the asterisk, or -1. */
  readonly splatAt: number
  readonly separator: '/' | '.'
}

/** Each placeholder with its percent-encoded value, which is computed only if a header uses it. */
export type Captures = [name: string, value: () => string][]

export const PLACEHOLDER = /:([A-Za-z]\w*)/g

/** Returns the pattern, or what is wrong with it. */
export function patternOf(text: string, separator: Pattern['separator']): Pattern | string {
  if (text.split(/\*+/).length > 2) return 'a path may have only one asterisk, which also matches slashes'
  const names = text.split(separator).filter((name) => name !== '')
  const parts: Part[] = []
  for (const name of names) {
    const [prefix = '', mark, suffix = '', ...more] = name.split(/(\*+|:[A-Za-z]\w*)/)
    if (more.length > 0) return 'a name in a path may have only one asterisk or placeholder'
    const placeholder = mark?.startsWith('*') ? 'splat' : mark?.slice(1)
    parts.push({ prefix: decoded(prefix).normalize(), placeholder, suffix: decoded(suffix).normalize() })
  }
  return { parts, splatAt: names.findIndex((name) => name.includes('*')), separator }
}

/** Returns undefined if the names do not match. */
export function capturesOf({ parts, splatAt, separator }: Pattern, names: readonly string[]): Captures | undefined {
  const surplus = names.length - parts.length
  // `/docs/*` also matches `/docs`.
  if (splatAt < 0 ? surplus !== 0 : surplus < (splatAt === parts.length - 1 ? -1 : 0)) return undefined
  const captures: Captures = []
  for (const [index, { prefix, placeholder, suffix }] of parts.entries()) {
    const start = index > splatAt ? index + surplus : index
    const end = index === splatAt ? start + Math.max(surplus, 0) : start
    const [first = '', last = ''] = [names[start], names[end]]
    if (placeholder === undefined ? first !== prefix : !first.startsWith(prefix)) return undefined
    if (!(start === end ? last.slice(prefix.length) : last).endsWith(suffix)) return undefined
    if (placeholder === undefined) continue
    const value = () => {
      const text = names.slice(start, end + 1).join(separator)
      return encodeURIComponent(text.slice(prefix.length, text.length - suffix.length)).replaceAll('%2F', '/')
    }
    captures.push([placeholder, value])
  }
  return captures
}
