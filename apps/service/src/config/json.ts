import { errorText, escapeAsGo } from '@cluster/interface'
import { decodeText } from '@cluster/runtime/text'
import { type JSONVisitor, printParseErrorCode, visit } from 'jsonc-parser'
import { isObject, type Json, type JsonObject } from './walk.ts'

/** Invalid JSON. The message includes the line and column, both counted from 1. */
export class JsonError extends Error {
  override readonly name = 'JsonError'
}

/** Locates the first mistake. `JSON.parse` often gives no position, and quotes the text, which may hold a secret. */
function throwMistake(text: string): never {
  const onError: JSONVisitor['onError'] = (code, offset, _length, line, column) => {
    const isAfterComma = /^[}\]]/.test(text.slice(offset)) && text.slice(0, offset).trimEnd().endsWith(',')
    const words = printParseErrorCode(code).replaceAll(/\B[A-Z]/g, ' $&')
    const what = isAfterComma ? 'a trailing comma before the bracket' : words.toLowerCase()
    throw new JsonError(`invalid JSON: ${what} (line ${line + 1}, column ${column + 1})`)
  }
  visit(text, { onError }, { disallowComments: true })
  throw new JsonError('invalid JSON')
}

/** Parses a JSON object from a string or from the bytes of a file. Throws JsonError with the line and column. */
export function parseJsonObject(content: string | Uint8Array): JsonObject {
  const text = typeof content === 'string' ? content : textOf(content)
  let value: Json
  try {
    value = JSON.parse(text)
  } catch {
    throwMistake(text)
  }
  if (!isObject(value)) throw new JsonError('not a JSON object: it must start with {')
  return value
}

function textOf(bytes: Uint8Array): string {
  try {
    return decodeText(bytes)
  } catch (err) {
    throw new JsonError(errorText(err))
  }
}

/**
 * Finds keys that appear more than once in the same JSON object. Returns each such key with the line on which it is
 * repeated. `JSON.parse` uses the last value. `content` must be valid JSON.
 */
export function repeatedKeys(content: Uint8Array): readonly { key: string; line: number }[] {
  const open: Set<string>[] = []
  const repeated: { key: string; line: number }[] = []
  visit(decodeText(content), {
    onObjectBegin: () => void open.push(new Set()),
    onObjectEnd: () => void open.pop(),
    onObjectProperty(key, _offset, _length, line) {
      if (open.at(-1)?.has(key)) repeated.push({ key: JSON.stringify(key), line: line + 1 })
      open.at(-1)?.add(key)
    },
  })
  return repeated
}

/** Formats JSON like Go's `json.MarshalIndent`, with the same escapes. */
export const formatJson = (value: unknown, indent: number): string =>
  escapeAsGo(JSON.stringify(value, undefined, indent))
