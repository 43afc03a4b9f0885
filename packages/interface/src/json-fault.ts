import { errorText } from './errors.ts'

const isWrongToken = (message: string): boolean => message.startsWith('Unexpected token')

/**
 * The position of the error. V8 does not give it for a wrong token. Then this searches for the shortest start of the
 * text that has the same error.
 */
function offsetOf(text: string, message: string): number {
  const told = /at position (\d+)/.exec(message)?.[1]
  if (told !== undefined) return Number(told)
  if (!isWrongToken(message)) return text.length
  let without = 0
  for (let length = text.length; length - without > 1; ) {
    const middle = Math.floor((without + length) / 2)
    if (isWrongToken(faultOf(text.slice(0, middle)))) length = middle
    else without = middle
  }
  return without
}

function faultOf(text: string): string {
  try {
    JSON.parse(text)
    return ''
  } catch (err) {
    return errorText(err)
  }
}

/** Recognizes common mistakes by the text at the error. `before` is how many characters earlier the mistake starts. */
function slipAt(text: string, offset: number, message: string): { what: string; before: number } | undefined {
  if (text.trim() === '') return { what: 'there is nothing in it', before: 0 }
  const rest = text.slice(offset)
  if (/^Bad (escaped|Unicode)/.test(message))
    return {
      what: 'a single backslash, which has to be written twice',
      before: offset - text.lastIndexOf('\\', offset),
    }
  const comma = /,\s*$/.exec(text.slice(0, offset))
  if (/^(\/[/*]|#)/.test(rest)) return { what: 'a comment, which JSON has not', before: 0 }
  if (comma !== null && /^[}\]]/.test(rest)) return { what: 'a comma behind the last item', before: comma[0].length }
  if (rest.startsWith('`')) return { what: 'the marks of code in a chat or a README', before: 0 }
  const [word] = /^(?:-?Infinity|NaN|None|True|False|undefined)\b/.exec(rest) ?? []
  if (word !== undefined) return { what: `${word}, which JSON has not`, before: 0 }
  if (/^['\u2018-\u201f\u00ab\u00bb\u300c-\u300f\uff02]/.test(rest))
    return { what: 'another quotation mark than "', before: 0 }
  const before = offset - text.search(/\S/)
  if (before === 0 || !/^\s*[[{]/.test(text)) return { what: 'it does not begin with {', before }
  const code = rest.codePointAt(0) ?? 0
  if (code < 0x7f) return undefined
  return {
    what: `the character U+${code.toString(16).toUpperCase().padStart(4, '0')}, which means nothing here`,
    before: 0,
  }
}

/** Where `JSON.parse` stopped with this error, and the mistake that people make there, if it is one of the common ones. */
export function diagnoseJsonError(text: string, err: unknown): { offset: number; mistake: string | undefined } {
  const message = errorText(err)
  const offset = offsetOf(text, message)
  const slip = slipAt(text, offset, message)
  return { offset: offset - (slip?.before ?? 0), mistake: slip?.what }
}
