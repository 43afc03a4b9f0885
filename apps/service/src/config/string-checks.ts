import { schemaAt, sourceOf } from './problems.ts'
import { publicJson } from './redact.ts'
import { isObject, type Json } from './walk.ts'
import type { ConfigWarning } from './warning.ts'

interface StringValue {
  path: readonly (string | number)[]
  value: string
}

/** Yields all strings in the file except secrets. */
function* stringsOf(value: Json, path: StringValue['path'] = []): Generator<StringValue> {
  if (typeof value === 'string') {
    if (!schemaAt(path).secret) yield { path, value }
  } else if (Array.isArray(value)) for (const [index, item] of value.entries()) yield* stringsOf(item, [...path, index])
  else if (isObject(value)) for (const [key, item] of Object.entries(value)) yield* stringsOf(item, [...path, key])
}

/**
 * Reports each string in service.json that contains a control character. No setting needs control characters, and in a
 * path they could truncate the file name.
 */
export const controlCharacterProblems = (file: Json, setBy: ReadonlyMap<string, string>): readonly string[] =>
  [...stringsOf(file)]
    .filter(({ value }) => /\p{Cc}/u.test(value.trim()))
    .map(({ path, value }) => {
      const source = sourceOf(path, setBy)
      const from = source === undefined ? '' : ` (from ${source})`
      const shown = publicJson(value)
      return `${path.join('.')} ${shown}${from}: contains a control character. If you meant a backslash, double it`
    })

/** Matches `~/`, `$NAME` and `${NAME}`, which a shell would expand. */
const SHELL_SYNTAX = /^~\/|\$\{?[A-Z_][A-Z0-9_]*\b|\$\(/

/** Warns about values that a shell would expand. As in Go, they are taken literally: `~` is a directory named `~`. */
export const shellWarnings = (file: Json): readonly ConfigWarning[] =>
  [...stringsOf(file)]
    .filter(({ value }) => SHELL_SYNTAX.test(value))
    .map(({ path, value }) => ({
      text: `${path.join('.')} is ${publicJson(value)}, which is used literally, without shell expansion`,
      fix: 'write the full value, without ~ or $VARIABLE',
    }))
