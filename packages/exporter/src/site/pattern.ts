// The patterns of `_redirects` and `_headers`. They are not compiled to regular expressions, which could backtrack.

import { unescape as decoded } from 'node:querystring'
import { normalized } from '@cluster/interface'

/** A name of a path, or a label of a host. */
interface Part {
  /** What comes before, between and after the placeholders, in Unicode's composed form. */
  readonly texts: readonly string[]
  /** An asterisk is the placeholder `splat`. */
  readonly placeholders: readonly string[]
}

export interface Pattern {
  readonly parts: readonly Part[]
  /** The index of the part with the asterisk, or -1. */
  readonly splatAt: number
  readonly separator: '/' | '.'
}

type Names = readonly string[]

/** As for a file name. To find the text between two placeholders takes up to the product of both lengths. */
const SEARCHED_NAME_MAX = 255

/** Each placeholder with its value. That of an asterisk may be long, and is computed only if it is used. */
export type Captures = [name: string, value: () => string][]

export const ANY_PATH: Pattern = { parts: [{ texts: ['', ''], placeholders: ['splat'] }], splatAt: 0, separator: '/' }

/** Returns the pattern, or what is wrong with it. The one group of `placeholder` is its name. */
export function patternOf(text: string, separator: Pattern['separator'], placeholder: RegExp): Pattern | string {
  if (text.split(/\*+/).length > 2) return 'may have only one asterisk, which also matches slashes'
  const names = text.split(separator).filter((name) => name !== '')
  const parts: Part[] = []
  for (const name of names) {
    const pieces = name.split(placeholder)
    const isSplat = name.includes('*')
    if (isSplat && pieces.length > 1) return 'may not have an asterisk and a placeholder in the same name'
    const texts = isSplat ? name.split(/\*+/) : pieces.filter((_, i) => i % 2 === 0)
    parts.push({
      texts: texts.map((piece) => normalized(decoded(piece))),
      placeholders: isSplat ? ['splat'] : pieces.filter((_, i) => i % 2 === 1),
    })
  }
  return { parts, splatAt: names.findIndex((name) => name.includes('*')), separator }
}

/** The names before the first asterisk or placeholder. */
export function fixedNamesOf({ parts }: Pattern): string[] {
  const end = parts.findIndex(({ placeholders }) => placeholders.length > 0)
  return parts.slice(0, end < 0 ? undefined : end).flatMap(({ texts }) => texts)
}

/** Whether the last name is only an asterisk or a placeholder. */
export const endsWithAnyName = ({ parts }: Pattern): boolean => parts.at(-1)?.texts.every((text) => !text) ?? false

/** Each placeholder takes at least one character and, as on Cloudflare, the earlier ones take as many as they can. */
function capturesInName({ texts, placeholders }: Part, name = ''): Captures | undefined {
  const [prefix = ''] = texts
  if (placeholders.length === 0) return name === prefix ? [] : undefined
  if (placeholders.length > 1 && name.length > SEARCHED_NAME_MAX) return undefined
  const suffix = texts.at(-1) ?? ''
  if (!name.startsWith(prefix) || !name.endsWith(suffix)) return undefined
  const captures: Captures = []
  let end = name.length - suffix.length
  for (let i = placeholders.length - 1; i >= 0; i--) {
    const before = texts[i] ?? ''
    const at = i === 0 ? 0 : name.lastIndexOf(before, end - before.length - 1)
    const value = name.slice(at + before.length, Math.max(end, 0))
    if (at < 0 || value === '') return undefined
    captures.push([placeholders[i] ?? '', () => value])
    end = at
  }
  return captures
}

function capturesOfSplat({ parts, splatAt, separator }: Pattern, names: Names): Captures | undefined {
  const [prefix = '', suffix = ''] = parts[splatAt]?.texts ?? []
  const end = splatAt + Math.max(names.length - parts.length, 0)
  const [first = '', last = ''] = [names[splatAt], names[end]]
  if (!first.startsWith(prefix) || !last.slice(end === splatAt ? prefix.length : 0).endsWith(suffix)) return undefined
  const value = () => {
    const text = names.slice(splatAt, end + 1).join(separator)
    return text.slice(prefix.length, text.length - suffix.length)
  }
  return [['splat', value]]
}

/**
 * Returns undefined if the names do not match. `composed` has them in Unicode's composed form. A value keeps the form
 * that it has in `names`, if that matches too.
 */
export function capturesOf(pattern: Pattern, names: Names, composed: Names = names): Captures | undefined {
  const { parts, splatAt } = pattern
  const surplus = names.length - parts.length
  // `/docs/*` also matches `/docs`.
  if (splatAt < 0 ? surplus !== 0 : surplus < (splatAt === parts.length - 1 ? -1 : 0)) return undefined
  const captures: Captures = []
  for (const [index, part] of parts.entries()) {
    const at = index > splatAt ? index + surplus : index
    const found =
      index === splatAt
        ? (capturesOfSplat(pattern, names) ?? capturesOfSplat(pattern, composed))
        : (capturesInName(part, names[at]) ?? capturesInName(part, composed[at]))
    if (found === undefined) return undefined
    captures.push(...found)
  }
  return captures
}
