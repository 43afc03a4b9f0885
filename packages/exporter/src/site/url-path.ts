import { ClusterError, normalized } from '@cluster/interface'
import { decodePercent } from '@cluster/runtime/text'

/** Each name costs a block read and a search of the denylist. */
const NAMES_MAX = 256

/**
 * Returns the names in the path of a URL. All spellings of a path give the same names, so that none evades a takedown:
 * it is decoded first, and then empty names and dot segments are removed. Throws BAD_REQUEST.
 */
export function namesOf(path: string): string[] {
  const decoded = decodePercent(path)
  if (decoded === undefined)
    throw new ClusterError('BAD_REQUEST', { why: `invalid path ${JSON.stringify(path)}: write a percent sign as %25` })
  const names: string[] = []
  for (const name of decoded.split('/')) {
    if (name === '..') names.pop()
    else if (name !== '' && name !== '.') names.push(name)
  }
  if (names.length > NAMES_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `the path has ${names.length} names, but at most ${NAMES_MAX} are allowed`,
    })
  return names
}

/** Percent-encodes a name, except for the delimiters that have no meaning in a path. */
export const encodeName = (name: string): string =>
  encodeURIComponent(name).replace(/%(24|26|2B|2C|3A|3B|3D|40)/g, decodeURIComponent)

/** Returns `/a/b`, or an empty string if there are no names. */
export const encodePath = (names: readonly string[]): string => names.map((name) => `/${encodeName(name)}`).join('')

/** Like `encodePath`, but leaves the names as they are. */
export const joinPath = (names: readonly string[]): string => (names.length > 0 ? `/${names.join('/')}` : '')

/** A name as it is, composed and decomposed. macOS treats these as one name, so a site's links may use any of them. */
export const unicodeFormsOf = (name: string): string[] => [
  ...new Set([name, normalized(name), normalized(name, 'NFD')]),
]

/** The paths under which a site serves a file: its own, and for a page, those without `.html` and `/index.html`. */
export function urlPathsOf(names: readonly string[]): readonly string[] {
  const path = joinPath(names)
  const paths = [path]
  if (/[^/]\.html$/.test(path)) paths.push(path.slice(0, -'.html'.length))
  if (names.at(-1) === 'index.html') paths.push(joinPath(names.slice(0, -1)))
  return paths.flatMap(unicodeFormsOf)
}
