/**
 * Writes JSON exactly as Go does (docs/internals/go/rest.md#json), since some clients compare bytes. These functions must be
 * fast: they also write lists of a million pins.
 */

/** Most strings in the API contain none of these characters and need no escaping. */
const NEEDS_ESCAPE = /[^\x20\x21\x23-\x25\x27-\x3b\x3d\x3f-\x5b\x5d-\x7f]/
const HTML_OR_LINE_END = /[<>&\u2028\u2029]/g
const LONE_SURROGATE = /\p{Surrogate}/gu

const escaped = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
/** Escapes the characters that Go escapes in JSON but `JSON.stringify` does not: `<`, `>`, `&`, U+2028 and U+2029. */
export const escapeAsGo = (json: string): string => json.replace(HTML_OR_LINE_END, escaped)

/** A JSON string. Unpaired surrogates become U+FFFD. */
export const jsonString = (text: string): string =>
  NEEDS_ESCAPE.test(text) ? escapeAsGo(JSON.stringify(text.replace(LONE_SURROGATE, '\ufffd'))) : `"${text}"`

/** A list of CIDs or peer ids, which never need escapes. */
export const jsonIdList = (ids: readonly string[]): string => (ids.length === 0 ? '[]' : `["${ids.join('","')}"]`)

export const jsonList = <T>(items: readonly T[], encode: (item: T) => string): string => `[${items.map(encode).join()}]`

export const jsonStrings = (texts: readonly string[]): string => jsonList(texts, jsonString)

/** Compares keys by code point to match Go's byte order. JavaScript's own comparison uses UTF-16 code units. */
const byCodePoint = (a: string, b: string): number => {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x === y) continue
    const surrogateX = x >= 0xd800 && x <= 0xdfff
    const surrogateY = y >= 0xd800 && y <= 0xdfff
    if (surrogateX === surrogateY) return x - y
    return surrogateX ? 1 : -1
  }
  return a.length - b.length
}

/** A JSON object with its keys sorted by bytes. */
export const jsonMap = <T>(
  entries: ReadonlyMap<string, T> | readonly (readonly [string, T])[],
  encode: (value: T) => string,
): string => {
  let text = ''
  let before: string | undefined
  for (const [key, value] of entries) {
    // Sort only if the entries are out of order, which is rare.
    if (before !== undefined && byCodePoint(before, key) > 0)
      return jsonMap(
        [...entries].sort(([a], [b]) => byCodePoint(a, b)),
        encode,
      )
    text += `${before === undefined ? '' : ','}${jsonString(key)}:${encode(value)}`
    before = key
  }
  return `{${text}}`
}

/** A number, with the same digits as in Go. JSON cannot represent NaN or infinity, so they become 0. */
export const jsonFloat = (value: number): string => (Number.isFinite(value) ? String(value) : '0')
