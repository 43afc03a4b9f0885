import { closestMatch } from '@cluster/cli'
import { HIDDEN_VALUE } from '@cluster/runtime/text'
import type * as z from 'zod'
import { publicJson } from './redact.ts'
import { serviceSchema } from './schema.ts'
import { bare, isObject, type Json, type JsonObject, shapeOf, valueAt } from './walk.ts'

const VALUE_LENGTH_MAX = 60

/** Returns the schema at a path. `secret` is true if the key or any of its parents is secret. */
export function schemaAt(path: readonly PropertyKey[]): { schema: z.core.$ZodType | undefined; secret: boolean } {
  let schema: z.core.$ZodType | undefined = serviceSchema
  let secret = false
  for (const key of path) {
    schema = schema && shapeOf(schema)?.[String(key)]
    if (schema === undefined) break
    secret ||= bare(schema).meta.secret === true
  }
  return { schema, secret }
}

const show = (value: Json | undefined): string => {
  if (value === undefined) return ''
  const text = publicJson(value)
  return ` ${text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text}`
}

const typeOf = (value: Json): string =>
  value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value === 'string' ? 'string' : typeof value

const EXPECTED: Readonly<Record<string, string>> = {
  string: 'a string',
  array: 'a list',
  record: 'an object',
  object: 'an object',
  int: 'an integer',
}

function reasonOf(issue: z.core.$ZodIssue, value: Json | undefined): string {
  if (value === undefined && issue.code.startsWith('invalid_')) return 'is missing'
  switch (issue.code) {
    case 'invalid_type':
      return `expected ${EXPECTED[issue.expected] ?? `a ${issue.expected}`}, not a ${typeOf(value ?? null)}`
    case 'invalid_value':
      return `expected one of ${issue.values.map((each) => JSON.stringify(each)).join(', ')}`
    case 'too_small':
      return (
        customMessage(issue) ?? (issue.minimum === 0 ? 'must not be negative' : `must be at least ${issue.minimum}`)
      )
    case 'too_big':
      return customMessage(issue) ?? `must be at most ${issue.maximum}`
    default:
      return issue.message
  }
}

/** Returns the issue's message if it comes from our own schemas rather than from zod. */
const customMessage = (issue: z.core.$ZodIssue): string | undefined => {
  if (!/^Too (small|big)/.test(issue.message)) return issue.message
  if (issue.code !== 'too_small') return undefined
  if (issue.origin === 'string') return 'must not be empty'
  return issue.inclusive === false ? `must be larger than ${issue.minimum}` : undefined
}

/**
 * Returns the name of the environment variable that set the value at `path`. The variable may have set the value
 * itself, or a whole map or list that contains it.
 */
export const sourceOf = (path: readonly PropertyKey[], setBy: ReadonlyMap<string, string>): string | undefined =>
  path.map((_, end) => setBy.get(path.slice(0, end + 1).join('.'))).find((name) => name !== undefined)

/** Formats one message per problem: the key's path, its value (unless secret), what is wrong, and where it was set. */
export function problemTexts(
  issues: readonly z.core.$ZodIssue[],
  file: JsonObject,
  setBy: ReadonlyMap<string, string>,
): readonly string[] {
  const seen = new Set<string>()
  return issues.flatMap((issue) => {
    const { schema, secret } = schemaAt(issue.path)
    if (issue.code === 'unrecognized_keys') {
      const known = Object.keys((schema && shapeOf(schema)) ?? {})
      return issue.keys.map((key) => {
        const group = known.find((name) => schemaAt([...issue.path, name, key]).schema !== undefined)
        if (issue.path.length === 0 && group !== undefined) return `${key}: unknown key (move it into "${group}")`
        const suggestion = closestMatch(key, known)
        const hint = suggestion === undefined ? `known keys: ${known.join(', ')}` : `did you mean "${suggestion}"?`
        return `${[...issue.path, key].join('.')}: unknown key (${hint})`
      })
    }
    const place = issue.path.join('.')
    if (seen.has(place)) return []
    seen.add(place)
    const value = valueAt(file, issue.path)
    // A section may contain secrets, also if it was put in a list by mistake.
    const leaf = [value].flat().some(isObject)
    const path = issue.path
      .map((key) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`))
      .join('')
      .slice(1)
    // `NAME:VALUE` may have been written as one key.
    const shownPath = secret ? path.replace(/:.+/s, `:${HIDDEN_VALUE}`) : path
    const source = sourceOf(issue.path, setBy)
    const from = source === undefined ? '' : ` (from ${source})`
    return [`${shownPath}${secret || leaf ? '' : show(value)}${from}: ${reasonOf(issue, value)}`]
  })
}
