import type { ConfigWarning } from './load.ts'
import { schemaAt, sourceOf } from './problems.ts'
import { isObject, type Json } from './walk.ts'

interface Text {
  path: readonly (string | number)[]
  value: string
}

/** All texts in the file, but for secrets. */
function* textsOf(value: Json, path: Text['path'] = []): Generator<Text> {
  if (typeof value === 'string') {
    if (!schemaAt(path).secret) yield { path, value }
  } else if (Array.isArray(value)) for (const [index, item] of value.entries()) yield* textsOf(item, [...path, index])
  else if (isObject(value)) for (const [key, item] of Object.entries(value)) yield* textsOf(item, [...path, key])
}

/** One problem for each text with a control character. No key needs such a character, and it could cut a file name short. */
export const controlCharacterProblems = (file: Json, setBy: ReadonlyMap<string, string>): readonly string[] =>
  [...textsOf(file)]
    .filter(({ value }) => /\p{Cc}/u.test(value.trim()))
    .map(({ path, value }) => {
      const source = sourceOf(path, setBy)
      const from = source === undefined ? '' : ` (from ${source})`
      const shown = JSON.stringify(value)
      return `${path.join('.')} ${shown}${from}: has a control character. If a backslash is meant, write it twice`
    })

/** `~/`, `$NAME` and `${NAME}`, which a shell replaces. */
const OF_A_SHELL = /^~\/|\$\{?[A-Z_][A-Z0-9_]*\b|\$\(/

/** Warns of values that a shell would expand. As in Go, they are taken literally: `~` names a folder that is called `~`. */
export const shellWarnings = (file: Json): readonly ConfigWarning[] =>
  [...textsOf(file)]
    .filter(({ value }) => OF_A_SHELL.test(value))
    .map(({ path, value }) => ({
      text: `${path.join('.')} is ${JSON.stringify(value)} as it stands: nothing is replaced in it`,
      fix: 'write what it stands for',
    }))
