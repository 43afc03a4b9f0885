import { decodeText, diagnoseJsonError, errorText, escapeAsGo } from '@cluster/interface'
import { isObject, type Json, type JsonObject } from './walk.ts'

/** Invalid JSON. The message includes the line and column, both counted from 1. */
export class JsonError extends Error {
  override readonly name = 'JsonError'
}

const positionOf = (text: string, offset: number): string => {
  const before = text.slice(0, offset)
  const line = before.split('\n').length
  return `line ${line}, column ${offset - before.lastIndexOf('\n')}`
}

/** Parses a JSON object from a string or from the bytes of a file. Throws JsonError with the line and column. */
export function parseJsonObject(content: string | Uint8Array): JsonObject {
  const text = typeof content === 'string' ? content : textOf(content)
  let value: Json
  try {
    value = JSON.parse(text)
  } catch (err) {
    const { offset, mistake } = diagnoseJsonError(text, err)
    // Strip the excerpt of the input that V8 quotes in its error message, because the excerpt may contain a secret.
    const plain = errorText(err).replace(/,? (?:\.\.\.)?".*$/s, '')
    const why = mistake ?? plain.replace(/ (?:in JSON )?at position .*$/s, '')
    throw new JsonError(`invalid JSON: ${why} (${positionOf(text, offset)})`)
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

const TOKEN = /("(?:[^"\\]|\\.)*")\s*:|"(?:[^"\\]|\\.)*"|[{}]/g

/**
 * Finds keys that appear more than once in the same JSON object. Returns each such key with the line on which it is
 * repeated. `JSON.parse` uses the last value. `content` must be valid JSON.
 */
export function repeatedKeys(content: Uint8Array): readonly { key: string; line: number }[] {
  const text = decodeText(content)
  const open: Set<string>[] = []
  const repeated: { key: string; line: number }[] = []
  for (const { 0: token, 1: key, index } of text.matchAll(TOKEN)) {
    if (token === '{') open.push(new Set())
    else if (token === '}') open.pop()
    else if (key !== undefined) {
      const keys = open.at(-1)
      if (keys?.has(key)) repeated.push({ key, line: text.slice(0, index).split('\n').length })
      keys?.add(key)
    }
  }
  return repeated
}

/** Formats JSON like Go's `json.MarshalIndent`, with the same escapes. */
export const formatJson = (value: unknown, indent: number): string =>
  escapeAsGo(JSON.stringify(value, undefined, indent))
