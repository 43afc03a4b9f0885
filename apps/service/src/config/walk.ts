import { isObject as isAnyObject } from '@cluster/interface'
import type { FieldMeta } from '@cluster/interface/settings'
import * as z from 'zod'

/** Any JSON value. */
export type Json = string | number | boolean | null | readonly Json[] | JsonObject
export interface JsonObject {
  [key: string]: Json
}
/** Whether a value is a JSON object. Only use this on parsed JSON, because it does not check the object's members. */
export const isObject = (value: unknown): value is JsonObject => isAnyObject(value)

/** Unwraps defaults and other wrappers. Returns the inner schema and the merged metadata of all layers. */
export function bare(schema: z.core.$ZodType): { schema: z.core.$ZodType; meta: FieldMeta } {
  let meta: FieldMeta = {}
  for (let current = schema; ;) {
    meta = { ...z.globalRegistry.get(current), ...meta }
    if (
      current instanceof z.ZodPrefault ||
      current instanceof z.ZodDefault ||
      current instanceof z.ZodOptional ||
      current instanceof z.ZodNullable
    ) {
      current = current.def.innerType
    } else return { schema: current, meta }
  }
}

/** Returns the shape of an object schema, or undefined for any other schema. */
export const shapeOf = (schema: z.core.$ZodType): Readonly<Record<string, z.core.$ZodType>> | undefined => {
  const inner = bare(schema).schema
  return inner instanceof z.ZodObject ? inner.shape : undefined
}

export type Kind = 'text' | 'number' | 'boolean' | 'list' | 'map' | 'map of lists'

/** The kind of value that a key has in the file. */
function kindOf(schema: z.core.$ZodType): Kind {
  const inner = bare(schema).schema
  if (inner instanceof z.ZodCodec) return kindOf(inner.def.in)
  if (inner instanceof z.ZodNumber) return 'number'
  if (inner instanceof z.ZodBoolean) return 'boolean'
  if (inner instanceof z.ZodArray) return 'list'
  if (inner instanceof z.ZodRecord) return kindOf(inner.valueType) === 'list' ? 'map of lists' : 'map'
  if (inner instanceof z.ZodUnion) return inner.options.some((option) => kindOf(option) === 'list') ? 'list' : 'text'
  return 'text'
}

/** Whether an empty string means "unset". True for durations and sizes, and for schemas marked `unsetByEmpty`. */
export function isUnsetByEmpty(schema: z.core.$ZodType): boolean {
  const { schema: inner, meta } = bare(schema)
  if (meta.unsetByEmpty) return true
  return inner instanceof z.ZodCodec && kindOf(inner) === 'text' && kindOf(inner.def.out) === 'number'
}

/** Yields every leaf key of the schema, that is, every key that is not an object with further keys. */
export function* leaves(
  schema: z.core.$ZodType,
  path: readonly string[] = [],
): Generator<{ path: readonly string[]; schema: z.core.$ZodType; meta: FieldMeta; kind: Kind }> {
  const shape = shapeOf(schema)
  if (shape === undefined) yield { path, schema, meta: bare(schema).meta, kind: kindOf(schema) }
  else for (const [key, inner] of Object.entries(shape)) yield* leaves(inner, [...path, key])
}

export const valueAt = (root: Json | undefined, path: readonly PropertyKey[]): Json | undefined => {
  let value: Json | undefined = root
  for (const key of path) {
    if (Array.isArray(value)) value = value[Number(key)]
    else if (isObject(value)) value = value[String(key)]
    else return undefined
  }
  return value
}

/** Sets a value in `root`, creating missing parent objects. */
export function setAt(root: JsonObject, path: readonly string[], value: Json): void {
  const [key, ...rest] = path
  if (key === undefined) return
  if (rest.length === 0) {
    root[key] = value
    return
  }
  const next = root[key]
  const inner = isObject(next) ? next : {}
  root[key] = inner
  setAt(inner, rest, value)
}
