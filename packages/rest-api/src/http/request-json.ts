import { badRequest } from '@cluster/interface'

/** Code that walks a value, such as `JSON.stringify`, calls itself for each level. No request needs more than four. */
const DEPTH_MAX = 100
/** A parsed value takes up to 30 times the memory of its text. The largest edit of pins has 401,000. */
const VALUES_MAX = 500_000

const [QUOTE, COMMA, OPEN_ARRAY, BACKSLASH, CLOSE_ARRAY, OPEN, CLOSE] = [34, 44, 91, 92, 93, 123, 125]

/** Returns the index of the quote that ends a string. */
function endOfString(text: string, start: number): number {
  let at = start + 1
  while (at < text.length && text.charCodeAt(at) !== QUOTE) at += text.charCodeAt(at) === BACKSLASH ? 2 : 1
  return at
}

/** Parses JSON that a client has sent. Throws SyntaxError, or BAD_REQUEST if it exceeds a limit. */
export function parseRequestJson(text: string): unknown {
  let [depth, values] = [0, 0]
  for (let at = 0; at < text.length; at++) {
    const char = text.charCodeAt(at)
    if (char === QUOTE) at = endOfString(text, at)
    else if (char === CLOSE || char === CLOSE_ARRAY) depth--
    else if (char === COMMA || char === OPEN || char === OPEN_ARRAY) {
      if (char !== COMMA && ++depth > DEPTH_MAX)
        throw badRequest(`the JSON is nested more than ${DEPTH_MAX} levels deep`)
      if (++values > VALUES_MAX) throw badRequest(`the JSON has more than ${VALUES_MAX} values: split the request`)
    }
  }
  return JSON.parse(text)
}
