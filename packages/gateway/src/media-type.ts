import { extname } from 'node:path/posix'
import { fileTypeFromBuffer } from 'file-type'
import mime from 'mime'

/** How much of a file `sniffType` looks at. */
export const SNIFF_BYTES = 4100

/** HTML gets no charset, which would override the one that the page declares. */
const withCharset = (type: string): string =>
  type.startsWith('text/') && type !== 'text/html' ? `${type}; charset=utf-8` : type

/** Returns undefined if the name has no known extension. */
export function typeOfName(name: string): string | undefined {
  const type = mime.getType(extname(name))
  return type === null ? undefined : withCharset(type)
}

/** The bytes that mark a file as binary in the WHATWG MIME Sniffing standard. */
export const isBinary = (byte: number): boolean => byte < 0x20 && ![0x09, 0x0a, 0x0c, 0x0d, 0x1b].includes(byte)

const HTML = /^<(!doctype html|html|head|body|title|script|style|iframe|table|div|font|h1|br|a|b|p|!--)[\s>]/i

function isJson(text: string, isWhole: boolean): boolean {
  if (!isWhole) return /^(\[\s*)?\{\s*"/.test(text)
  try {
    return /^[[{]/.test(text) && JSON.parse(text) !== undefined
  } catch {
    return false
  }
}

/** Guesses the type of a file of `size` bytes from its start. `file-type` knows only binary formats. */
export async function sniffType(head: Uint8Array, size: number): Promise<string> {
  const isText = !head.some(isBinary)
  const text = isText ? new TextDecoder().decode(head).trimStart() : ''
  if (/^<(svg[\s>]|[?!](?!doctype html)[\s\S]*<svg[\s>])/i.test(text) && !/<html[\s>]/i.test(text))
    return 'image/svg+xml'
  if (HTML.test(text)) return 'text/html'
  if (isJson(text, head.length === size)) return 'application/json'
  // It throws for some truncated files.
  const found = await fileTypeFromBuffer(head).catch(() => undefined)
  // Some signatures are two letters, with which a text may start too.
  if (found !== undefined && (!isText || /^(%|<\?xml|\{\\rtf)/.test(text))) return found.mime
  return isText ? withCharset('text/plain') : 'application/octet-stream'
}
