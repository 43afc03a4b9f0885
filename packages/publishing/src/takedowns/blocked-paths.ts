/** The paths that administrators have blocked one by one. Each blocks everything below it. */

import { badRequest, contentPath, takedownPathInUrl } from '@cluster/interface'
import { canonicalCid } from '@cluster/runtime/forms'
import { type ContentPath, PATH_MAX, percentDecoded, quoted, splitPath } from './paths.ts'

export interface BlockedPath extends ContentPath {
  /** Equal for all ways to write the root. */
  readonly key: string
  /** The path to show. */
  readonly text: string
}

/** Parses a CID, a path, or a URL of a gateway or a site. Throws BAD_REQUEST. */
export function parseBlockedPath(input: string): BlockedPath {
  if (input.length > PATH_MAX) throw badRequest(`the path has ${input.length} characters: the maximum is ${PATH_MAX}`)
  const text = input.toWellFormed()
  const path = (takedownPathInUrl(text) ?? contentPath(text))?.replace(/(?<![/*])(?:\/+\*)+\/*$/, '')
  if (path === undefined) throw badRequest(`${quoted(input)} is not an IPFS path: for a site, write /ipns/HOST/path`)
  const { root, rest } = splitPath(path)
  if (rest.endsWith('*'))
    throw badRequest(
      `${quoted(input)} has a wildcard, which only an imported list can have: for a literal *, write %2A`,
    )
  if (rest.split('/').includes('..')) throw badRequest(`${quoted(input)} contains "..": write the path without it`)
  const [, namespace, name = ''] = path.split('/')
  const start = namespace === 'ipns' ? `/ipns/${root.host ?? name}` : `/ipfs/${canonicalCid(name)}`
  const below = rest === '' ? '' : `/${rest}`
  return { root, rest, key: root.id + below, text: start + below }
}

/** A path may have been copied from a listing or from a URL, so `a%20b` blocks the file of that name and `a b`. */
export const readingsOf = ({ rest }: ContentPath): ReadonlySet<string> => new Set([rest, percentDecoded(rest) ?? rest])

/** A site also serves `a.html` at `/a`. */
export const pagesOf = (rest: string): string[] => (rest === '' ? [rest] : [rest, `${rest}.html`])

export class BlockedPaths {
  /** For each root, its blocked paths, each with the number of takedowns that block it. */
  readonly #roots = new Map<string, Map<string, number>>()

  get isEmpty(): boolean {
    return this.#roots.size === 0
  }

  count(path: ContentPath, change: 1 | -1): void {
    const paths = this.#roots.get(path.root.id) ?? new Map<string, number>()
    for (const rest of readingsOf(path)) {
      const count = (paths.get(rest) ?? 0) + change
      if (count > 0) paths.set(rest, count)
      else paths.delete(rest)
    }
    if (paths.size > 0) this.#roots.set(path.root.id, paths)
    else this.#roots.delete(path.root.id)
  }

  blocks({ root, rest }: ContentPath): boolean {
    const paths = this.#roots.get(root.id)
    if (paths === undefined) return false
    for (let end = rest.length; end > 0; end = rest.lastIndexOf('/', end - 1))
      if (paths.has(rest.slice(0, end))) return true
    return paths.has('')
  }

  blocksBelow(path: ContentPath): boolean {
    const paths = this.#roots.get(path.root.id)
    if (paths === undefined) return false
    return path.rest === '' || this.blocks(path) || paths.keys().some((each) => each.startsWith(`${path.rest}/`))
  }
}
