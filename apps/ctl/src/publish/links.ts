/** Finds the links of a page that work on the host of a site, but not at the URL of a CID. */

import { posix } from 'node:path'
import { unescape as percentDecoded } from 'node:querystring'

/** The path of a link without a scheme or a host. A pattern is enough, since a mistake only affects a warning. */
const LINK = /\s(?:href|src)=["']?(?!\/\/)([^\s"'<>?#:]{1,1024})(?=[\s"'>?#])/gi

export interface Link {
  readonly page: string
  readonly text: string
  /** The entry of the site that the link names. */
  readonly target: string
}

export const linksOf = (page: string, html: string): Link[] =>
  Array.from(html.matchAll(LINK), ([, text = '']) => ({
    page,
    text,
    target: posix.resolve('/', posix.dirname(page), percentDecoded(text)).slice(1),
  }))

/** Whether the link works only because a site serves `PATH.html` at `PATH`. */
export const isCleanUrl = ({ target }: Link, files: ReadonlySet<string>): boolean =>
  files.has(`${target}.html`) && !files.has(target) && !files.has(`${target}/index.html`)
