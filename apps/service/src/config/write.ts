import { isDeepStrictEqual } from 'node:util'
import { HIDDEN_VALUE } from '@cluster/runtime/text'
import * as z from 'zod'
import type { Environment } from './environment.ts'
import { formatJson } from './json.ts'
import { publicJson } from './redact.ts'
import { type ServiceConfig, serviceSchema } from './schema.ts'
import { insertReferences } from './secret-references.ts'
import { isObject, type Json, type JsonObject, leaves, valueAt } from './walk.ts'

/** Sorts the keys of maps, as Go does when it writes JSON. */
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

/**
 * Converts a parsed configuration back to the JSON form of service.json. Call this before the relative paths in
 * `config` are resolved. Otherwise the file would contain absolute paths.
 */
export function fileOf(config: ServiceConfig): JsonObject {
  // The encoded form is JSON, although zod's type does not express that.
  return z.encode(serviceSchema, config) as unknown as JsonObject
}

/**
 * Formats service.json exactly as Go does. The entries of `first` and `last` go at the top and the end. Secrets that
 * came from the `_FILE` variables of `env` are written as references.
 */
export function formatConfig(
  config: ServiceConfig,
  first: JsonObject = {},
  last: JsonObject = {},
  env: Environment = {},
): string {
  const file = fileOf(config)
  insertReferences(file, env)
  for (const { path, schema, meta } of FIELDS) {
    const parent = valueAt(file, path.slice(0, -1))
    const key = path.at(-1)
    // Go has no embedded node, so nothing of that section needs to be left out.
    if (!meta.hidden || path.includes('embedded') || key === undefined || !isObject(parent)) continue
    const absent = z.safeParse(schema, undefined)
    if (absent.success && isDeepStrictEqual(parent[key], z.encode(schema, absent.data))) delete parent[key]
  }
  for (const [group, sections] of Object.entries(file)) {
    if (isObject(sections) && Object.keys(sections).length === 0) delete file[group]
  }
  return formatJson(withSortedMaps({ ...first, ...file, ...last }, MAPS, ''), 2)
}

/** Formats the effective configuration for display, with secrets redacted. */
export function displayConfig(config: ServiceConfig): string {
  const file = fileOf(config)
  for (const { path, meta } of FIELDS) {
    const parent = valueAt(file, path.slice(0, -1))
    const key = path.at(-1)
    if (meta.secret && key !== undefined && isObject(parent) && key in parent) parent[key] = HIDDEN_VALUE
  }
  return formatJson(withSortedMaps(JSON.parse(publicJson(file)), MAPS, ''), 2)
}
