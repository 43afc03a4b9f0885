import { errorText } from './errors.ts'

const isWrongToken = (message: string): boolean => message.startsWith('Unexpected token')

/**
 * Returns the offset of the syntax error. For an unexpected token, V8 does not report an offset. In that case, a binary
 * search finds the shortest prefix of the text that fails with the same error.
 */
function offsetOf(text: string, message: string): number {
  const reported = /at position (\d+)/.exec(message)?.[1]
  if (reported !== undefined) return Number(reported)
  if (!isWrongToken(message)) return text.length
  let without = 0
  for (let length = text.length; length - without > 1; ) {
    const middle = Math.floor((without + length) / 2)
    if (isWrongToken(parseErrorOf(text.slice(0, middle)))) length = middle
    else without = middle
  }
  return without
}

function parseErrorOf(text: string): string {
  try {
    JSON.parse(text)
    return ''
  } catch (err) {
    return errorText(err)
  }
}

/**
 * Recognizes common JSON mistakes from the text around the syntax error at `offset`. In the result, `before` is the
 * number of characters by which the mistake precedes `offset`.
 */
function mistakeAt(text: string, offset: number, message: string): { what: string; before: number } | undefined {
  if (text.trim() === '') return { what: 'the input is empty', before: 0 }
  const rest = text.slice(offset)
  if (/^Bad (escaped|Unicode)/.test(message))
    return {
      what: 'an unescaped backslash (write it twice)',
      before: offset - text.lastIndexOf('\\', offset),
    }
  const comma = /,\s*$/.exec(text.slice(0, offset))
  if (/^(\/[/*]|#)/.test(rest)) return { what: 'a comment, which JSON does not allow', before: 0 }
  if (comma !== null && /^[}\]]/.test(rest)) return { what: 'a trailing comma', before: comma[0].length }
  if (rest.startsWith('`')) return { what: 'a Markdown code fence or backtick', before: 0 }
  const [word] = /^(?:-?Infinity|NaN|None|True|False|undefined)\b/.exec(rest) ?? []
  if (word !== undefined) return { what: `${word}, which JSON does not allow`, before: 0 }
  if (/^['\u2018-\u201f\u00ab\u00bb\u300c-\u300f\uff02]/.test(rest))
    return { what: 'a quotation mark other than "', before: 0 }
  const before = offset - text.search(/\S/)
  if (before === 0 || !/^\s*[[{]/.test(text)) return { what: 'the input does not start with {', before }
  const code = rest.codePointAt(0) ?? 0
  if (code < 0x7f) return undefined
  return {
    what: `unexpected character U+${code.toString(16).toUpperCase().padStart(4, '0')}`,
    before: 0,
  }
}

/** Locates a `JSON.parse` error and, if it is a common mistake, describes it. */
export function diagnoseJsonError(text: string, err: unknown): { offset: number; mistake: string | undefined } {
  const message = errorText(err)
  const offset = offsetOf(text, message)
  const mistake = mistakeAt(text, offset, message)
  return { offset: offset - (mistake?.before ?? 0), mistake: mistake?.what }
}
