/** Reads and formats text. This entry point also runs in browsers. */

export { decodeLossy, decodeText, notUtf8, Utf8Stream } from './decode.ts'
export { formatBytes } from './format-bytes.ts'
export { jsonLines } from './json-lines.ts'
export type { ReadObject } from './object-reader.ts'
export { ObjectReader } from './object-reader.ts'
export { decodePercent } from './percent.ts'
export { HIDDEN_VALUE, publicUrl } from './public-url.ts'
