import { parseGoBool } from '@cluster/cli'
import { errorText } from '@cluster/interface'
import { serviceSchema } from './schema.ts'
import { isObject, type Json, type JsonObject, type Kind, leaves, setAt, valueAt } from './walk.ts'

/** No variable is empty, since every program begins with `prepareEnvironment`. */
export type Environment = Readonly<Record<string, string | undefined>>

/**
 * Returns the name of the environment variable that overrides a key of service.json
 * (docs/internals/go/files.md#environment-variables).
 */
export const variableOf = ([_group, ...names]: readonly string[]): string =>
  ['CLUSTER', ...names.map((name) => name.replaceAll('_', '').toUpperCase())].join('_')

/** All environment variables that override a key of service.json. */
export const VARIABLES: ReadonlyMap<string, { path: readonly string[]; kind: Kind; secret: boolean }> = new Map(
  [...leaves(serviceSchema)].map(({ path, kind, meta }) => [
    variableOf(path),
    { path, kind, secret: meta.secret === true },
  ]),
)

/** Splits a comma-separated list and trims the items, because users write `a, b`. */
const list = (text: string): string[] => (text === '' ? [] : text.split(',').map((item) => item.trim()))

/** Parses a list or map written as JSON, as in service.json. Returns undefined unless `text` starts with `bracket`. */
function parseAsJson(text: string, bracket: '[' | '{'): Json | undefined {
  if (!text.trimStart().startsWith(bracket)) return undefined
  try {
    return JSON.parse(text)
  } catch {
    throw new Error(`starts with ${bracket} but is not valid JSON`)
  }
}

/**
 * Wraps each value of a map in a list, unless it already is one. In service.json, each HTTP header has a list of
 * values, but users usually give just one value.
 */
const withLists = (map: Json): Json =>
  isObject(map)
    ? Object.fromEntries(Object.entries(map).map(([key, value]) => [key, Array.isArray(value) ? value : [value]]))
    : map

function mapOf(text: string): Record<string, string> {
  const map: Record<string, string> = {}
  for (const item of list(text)) {
    const [key, value, ...more] = item.split(':')
    if (key === undefined || value === undefined || more.length > 0)
      throw new Error(`invalid map item: ${item}: use NAME:VALUE, or write the whole map as JSON: {"NAME": "VALUE"}`)
    map[key.trim()] = value.trim()
  }
  return map
}

/** Converts the value of an environment variable to its service.json form. Throws if it is invalid. */
export function fromText(text: string, kind: Kind): Json {
  switch (kind) {
    case 'text':
      return text
    case 'number': {
      const number = text.trim() === '' ? Number.NaN : Number(text)
      if (Number.isNaN(number)) throw new Error('not a number')
      return number
    }
    case 'boolean': {
      const value = parseGoBool(text)
      if (value === undefined) throw new Error('neither true nor false')
      return value
    }
    case 'list':
      return parseAsJson(text, '[') ?? list(text)
    case 'map':
      return parseAsJson(text, '{') ?? mapOf(text)
    case 'map of lists':
      return withLists(parseAsJson(text, '{') ?? mapOf(text))
  }
}

/** Says what is wrong with a secret that `fromText` refuses, without quoting it. */
export const secretSyntaxOf = (kind: Kind): string =>
  kind === 'list' ? 'not a valid JSON list' : 'neither NAME:VALUE,NAME:VALUE nor {"NAME": "VALUE"}'

/**
 * Strips surrounding whitespace and quotes. Kubernetes secrets often end with a newline, and Docker's `--env-file`
 * keeps quotes that a shell would remove.
 */
export const plainValue = (given: string): string => {
  const text = given.trim()
  return /^(["'])(.*)\1$/s.exec(text)?.[2] ?? text
}

/** `init` does not write these sections, so any of their variables adds one. A container could not enable it otherwise. */
function addOptionalApis({ api }: JsonObject, env: Environment): void {
  for (const section of ['gateway', 's3']) {
    const isSet = [...VARIABLES].some(([name, { path }]) => path[1] === section && env[name] !== undefined)
    if (isSet && isObject(api)) api[section] ??= {}
  }
}

/**
 * Overrides values in the parsed service.json (`file`) with environment variables. A variable has no effect if its
 * section is missing from the file, except that it adds `api.gateway` or `api.s3`. The returned `ignored` maps each
 * such variable to the name of the missing section.
 */
export function applyEnvironment(
  file: JsonObject,
  env: Environment,
): { setBy: ReadonlyMap<string, string>; problems: readonly string[]; ignored: ReadonlyMap<string, string> } {
  const setBy = new Map<string, string>()
  const problems: string[] = []
  const ignored = new Map<string, string>()
  addOptionalApis(file, env)
  for (const [name, { path, kind, secret }] of VARIABLES) {
    const given = env[name]
    if (given === undefined) continue
    const text = plainValue(given)
    const section = path.slice(0, path[0] === 'cluster' ? 1 : 2)
    if (!isObject(valueAt(file, section))) {
      ignored.set(name, section.join('.'))
      continue
    }
    try {
      setAt(file, path, fromText(text, kind))
      setBy.set(path.join('.'), name)
    } catch (err) {
      problems.push(
        `${name}${secret ? '' : `=${JSON.stringify(text)}`}: ${secret ? secretSyntaxOf(kind) : errorText(err)}`,
      )
    }
  }
  return { setBy, problems, ignored }
}
