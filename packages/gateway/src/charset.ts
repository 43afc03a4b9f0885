/// <reference path="./html-encoding-sniffer.d.ts" />
import sniff from 'html-encoding-sniffer'
import type { CID } from 'multiformats/cid'
import { bytesOf, type Content } from './answer.ts'

/** HTML requires the declaration within 1,024 bytes, but browsers also honour a later one. */
const HEAD_BYTES = 16 * 1024

/** The key is the CID object of a cached path, so an entry lasts as long as that does. */
const known = new WeakMap<CID, { readonly type: string; readonly labelled: string }>()

function declaredCharset(type: string, head: Uint8Array): string {
  const defaultEncoding = 'utf-8'
  if (/^text\/html/i.test(type)) return sniff(head, { defaultEncoding, maxPrescanBytes: HEAD_BYTES })
  if (/xml/i.test(type)) return sniff(head, { xml: true })
  const ofCss = /^text\/css/i.test(type) ? /^@charset "([^"]+)";/.exec(Buffer.from(head).toString())?.[1] : undefined
  // Other text has only a byte order mark.
  return ofCss ?? sniff(head.subarray(0, 3), { defaultEncoding })
}

/** Labels a `text/` type as UTF-8, unless it has a charset, or the file declares another, which a label would override. */
export async function withDefaultCharset(type: string, cid: CID, file: Content): Promise<string> {
  const cached = known.get(cid)
  if (cached?.type === type) return cached.labelled
  if (!/^text\//i.test(type) || /charset=/i.test(type)) return type
  const declared = declaredCharset(type, await bytesOf(file, HEAD_BYTES))
  const labelled = /^utf-?8$/i.test(declared) ? `${type}; charset=utf-8` : type
  known.set(cid, { type, labelled })
  return labelled
}
