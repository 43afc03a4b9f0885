import type { CID } from 'multiformats/cid'
import { bytesOf, type Content } from './answer.ts'

/** HTML requires the declaration within 1,024 bytes, but browsers also honour a later one. */
const HEAD_BYTES = 16 * 1024

/** The key is the CID object of a cached path, so an entry lasts as long as that does. */
const known = new WeakMap<CID, { readonly type: string; readonly labelled: string }>()

function metaCharset(html: string): string | undefined {
  // Comments and scripts match only to be skipped.
  for (const [, , tag] of html.matchAll(/<!--.*?(?:-->|$)|<(script|style)\b.*?(?:<\/\1|$)|<meta([\s/][^>]*)/gis)) {
    if (tag === undefined) continue
    const isPragma = /http-equiv\s*=\s*["']?content-type/i.test(tag)
    const attributes = isPragma ? tag : tag.replace(/content\s*=\s*("[^"]*"|'[^']*')/gi, '')
    const label = /charset\s*=[\s"']*([\w.:-]+)/i.exec(attributes)?.[1]
    if (label !== undefined) return label
  }
  return undefined
}

/** `head` is the start of the file, with one character for each byte. */
function declaredCharset(type: string, head: string): string | undefined {
  if (head.startsWith('\xef\xbb\xbf')) return 'utf-8'
  if (/^(\xff\xfe|\xfe\xff)/.test(head)) return 'utf-16'
  if (/^text\/css/i.test(type)) return /^@charset "([^"]+)";/.exec(head)?.[1]
  const ofXml = /^<\?xml\s[^>]*?encoding\s*=\s*["']([\w.:-]+)/.exec(head)?.[1]
  if (/^text\/html/i.test(type)) return metaCharset(head) ?? ofXml
  return /xml/i.test(type) ? ofXml : undefined
}

/** Labels a `text/` type as UTF-8, unless it has a charset, or the file declares another, which a label would override. */
export async function withDefaultCharset(type: string, cid: CID, file: Content): Promise<string> {
  const cached = known.get(cid)
  if (cached?.type === type) return cached.labelled
  if (!/^text\//i.test(type) || /charset=/i.test(type)) return type
  const declared = declaredCharset(type, Buffer.from(await bytesOf(file, HEAD_BYTES)).toString('latin1'))
  const labelled = /^utf-?8$/i.test(declared ?? 'utf-8') ? `${type}; charset=utf-8` : type
  known.set(cid, { type, labelled })
  return labelled
}
