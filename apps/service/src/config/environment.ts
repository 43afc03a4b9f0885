import { errorText, parseGoBool } from '@cluster/interface'
import { serviceSchema } from './schema.ts'
import { isObject, isUnsetByEmpty, type Json, type JsonObject, type Kind, leaves, setAt, valueAt } from './walk.ts'

export type Environment = Readonly<Record<string, string | undefined>>

/** The environment variable for a key (docs/go/files.md#environment-variables). */
export const variableOf = ([_group, ...names]: readonly string[]): string =>
  ['CLUSTER', ...names.map((name) => name.replaceAll('_', '').toUpperCase())].join('_')

/** All environment variables for keys of the file. */
export const VARIABLES: ReadonlyMap<
  string,
  { path: readonly string[]; kind: Kind; secret: boolean; unsetByEmpty: boolean }
> = new Map(
  [...leaves(serviceSchema)].map(({ path, schema, kind, meta }) => [
    variableOf(path),
    { path, kind, secret: meta.secret === true, unsetByEmpty: isUnsetByEmpty(schema) },
  ]),
)

/** Spaces around an item are removed: users write `a, b`. */
const list = (text: string): string[] => (text === '' ? [] : text.split(',').map((item) => item.trim()))

/** Reads a list or a map that is written as JSON, as in the file. Undefined if the text does not start with the bracket. */
function inFileForm(text: string, bracket: '[' | '{'): Json | undefined {
  if (!text.trimStart().startsWith(bracket)) return undefined
  try {
    return JSON.parse(text)
  } catch {
    throw new Error(`begins with ${bracket} and is no JSON`)
  }
}

/** The file needs a list of values for each header. Users mostly write a single value. */
const withLists = (map: Json): Json =>
  isObject(map)
    ? Object.fromEntries(Object.entries(map).map(([key, value]) => [key, Array.isArray(value) ? value : [value]]))
    : map

function mapOf(text: string): Record<string, string> {
  const map: Record<string, string> = {}
  for (const item of list(text)) {
    const [key, value, ...more] = item.split(':')
    if (key === undefined || value === undefined || more.length > 0)
      throw new Error(`invalid map item: ${item}: write NAME:VALUE, or all as JSON, {"NAME": "VALUE"}`)
    map[key.trim()] = value.trim()
  }
  return map
}

/** Converts the text of a variable to the value for the file. Throws if it is not valid. */
export function fromText(text: string, kind: Kind): Json {
  switch (kind) {
    case 'text':
      return text
    case 'number': {
      const number = text.trim() === '' ? Number.NaN : Number(text)
      if (Number.isNaN(number)) throw new Error('no number')
      return number
    }
    case 'boolean': {
      const value = parseGoBool(text)
      if (value === undefined) throw new Error('neither true nor false')
      return value
    }
    case 'list':
      return inFileForm(text, '[') ?? list(text)
    case 'map':
      return inFileForm(text, '{') ?? mapOf(text)
    case 'map of lists':
      return withLists(inFileForm(text, '{') ?? mapOf(text))
  }
}

/**
 * Removes white space and quotation marks around a value. Secrets of Kubernetes mostly end with a line break, and
 * Docker's `--env-file` keeps quotation marks that a shell would remove.
 */
export const plainValue = (given: string): string => {
  const text = given.trim()
  return /^(["'])(.*)\1$/s.exec(text)?.[2] ?? text
}

/**
 * Sets the values of environment variables in `file`. `idle` has the variables whose section is missing in the file,
 * with the name of the section.
 */
export function applyEnvironment(
  file: JsonObject,
  env: Environment,
): { setBy: ReadonlyMap<string, string>; problems: readonly string[]; idle: ReadonlyMap<string, string> } {
  const setBy = new Map<string, string>()
  const problems: string[] = []
  const idle = new Map<string, string>()
  for (const [name, { path, kind, secret, unsetByEmpty }] of VARIABLES) {
    const given = env[name]
    const text = given === undefined ? undefined : plainValue(given)
    const section = path.slice(0, path[0] === 'cluster' ? 1 : 2)
    if (text === undefined) continue
    if (!isObject(valueAt(file, section))) {
      if (text !== '') idle.set(name, section.join('.'))
      continue
    }
    // Compose files set a variable to an empty text if it is not set outside. Then the value of the file is used.
    if (text === '' && (unsetByEmpty || kind === 'number' || kind === 'boolean')) continue
    try {
      setAt(file, path, fromText(text, kind))
      setBy.set(path.join('.'), name)
    } catch (err) {
      problems.push(
        `${name}${secret ? '' : `=${JSON.stringify(text)}`}: ${secret ? 'neither NAME:VALUE,NAME:VALUE nor {"NAME": "VALUE"}' : errorText(err)}`,
      )
    }
  }
  return { setBy, problems, idle }
}
