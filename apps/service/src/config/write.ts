import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import { formatJson } from './json.ts'
import { initFile, type ServiceConfig, serviceSchema } from './schema.ts'
import { isObject, type Json, type JsonObject, leaves, valueAt } from './walk.ts'

/** Go writes maps in the order of their keys. */
function withSortedMaps(value: Json, schemaKeys: ReadonlySet<string>, path: string): Json {
  if (!isObject(value)) return value
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined)
  if (schemaKeys.has(path)) entries.sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(
    entries.map(([key, inner]) => [key, withSortedMaps(inner, schemaKeys, path === '' ? key : `${path}.${key}`)]),
  )
}

const FIELDS = [...leaves(serviceSchema)]
const MAPS: ReadonlySet<string> = new Set(
  FIELDS.filter(({ kind }) => kind.startsWith('map')).map(({ path }) => path.join('.')),
)

/** The content of the file for a configuration whose paths were not made absolute. */
export function fileOf(config: ServiceConfig): JsonObject {
  // The encoded form of the schema is JSON, which the type of zod does not say.
  return z.encode(serviceSchema, config) as unknown as JsonObject
}

/** Writes service.json exactly as Go does. The content of `first` comes before that. */
export function formatConfig(config: ServiceConfig, first: JsonObject = {}): string {
  const file = fileOf(config)
  const defaults = fileOf(serviceSchema.parse(initFile()))
  for (const { path, meta } of FIELDS) {
    const parent = valueAt(file, path.slice(0, -1))
    const key = path.at(-1)
    if (!meta.hidden || key === undefined || !isObject(parent)) continue
    if (isDeepStrictEqual(parent[key], valueAt(defaults, path))) delete parent[key]
  }
  for (const [group, sections] of Object.entries(file)) {
    if (isObject(sections) && Object.keys(sections).length === 0) delete file[group]
  }
  return formatJson(withSortedMaps({ ...first, ...file }, MAPS, ''), 2)
}

export const HIDDEN_VALUE = 'XXX_hidden_XXX'

/** The configuration in use, as text for people, without secrets. */
export function displayConfig(config: ServiceConfig): string {
  const file = fileOf(config)
  for (const { path, meta } of FIELDS) {
    const parent = valueAt(file, path.slice(0, -1))
    const key = path.at(-1)
    if (meta.secret && key !== undefined && isObject(parent) && key in parent) parent[key] = HIDDEN_VALUE
  }
  return formatJson(withSortedMaps(file, MAPS, ''), 2)
}
