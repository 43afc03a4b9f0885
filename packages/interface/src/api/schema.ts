/**
 * The schemas of responses. One schema gives a type, its encoder, its decoder, its JSON schema, and its form between peers.
 *
 * These are not zod schemas, because clients load them, and zod would slow the start of `ipfs-cluster-ctl` and enlarge
 * the dashboard. They also write the JSON text themselves, to match Go's escapes and to keep 64-bit integers exact.
 *
 * Decoding accepts the responses of Go peers and of earlier and later releases: unknown fields are ignored, and a
 * missing or mistyped value becomes its zero value. Only a value that should be an object, but is not, throws TypeError.
 */

import { jsonFloat, jsonList, jsonMap, jsonString } from '../go-json.ts'
import type { UnixNanos } from '../pin.ts'
import { formatTime } from '../time.ts'
import type { Components, JsonSchema } from './codec.ts'
import {
  asBigInt,
  asBoolean,
  asEntries,
  asList,
  asNumber,
  asObject,
  asString,
  asStrings,
  asTime,
} from './json-values.ts'
import { BIGINT, BOOLEAN, checked, LIST, MILLIS, NONE, NUMBER, type Plain, STRING } from './plain.ts'

export interface Described {
  /** Returns the JSON schema, and adds the named schemas that it refers to. */
  readonly describe: (components: Components) => JsonSchema
}

export interface Schema<T, Decoded = T> extends Described {
  readonly encode: (value: T) => string
  readonly decode: (json: unknown) => Decoded
  readonly plain: Plain<T, Decoded>
}

export type Infer<S> = S extends { decode(json: unknown): infer T } ? T : never

/** A schema of a type without a zero value. It decodes what it does not recognize as undefined. */
type Lenient<T> = Schema<T, T | undefined>

/** A schema that has its own entry in the OpenAPI document. It is a `Codec`. */
export interface Named<T> extends Schema<T> {
  readonly name: string
}

const component = (name: string, describe: Described['describe']) => (components: Components) => {
  if (!components.has(name)) components.set(name, describe(components))
  return { $ref: `#/components/schemas/${name}` }
}

/** The schema is built on first use, because a run of `ipfs-cluster-ctl` loads all routes, but calls few. */
export function named<T>(name: string, build: () => Schema<T>): Named<T> {
  let built: Schema<T> | undefined
  const schema = () => (built ??= build())
  return {
    name,
    encode: (value) => schema().encode(value),
    decode: (json) => schema().decode(json),
    plain: { write: (value) => schema().plain.write(value), read: (json) => schema().plain.read(json) },
    describe: component(name, (components) => schema().describe(components)),
  }
}

/** Documents a hand-written codec with `shape`, which is never used to encode or decode. */
export const handWritten = <T>(
  name: string,
  shape: Described,
  codec: Pick<Schema<T>, 'encode' | 'decode'>,
): Named<T> => ({
  name,
  encode: codec.encode,
  decode: codec.decode,
  plain: NONE,
  describe: component(name, shape.describe),
})

/** Adds a description, or other keywords, to the JSON schema. */
export function doc<S extends Described>(schema: S, text?: string | JsonSchema): S {
  if (text === undefined) return schema
  const keywords = typeof text === 'string' ? { description: text } : text
  return { ...schema, describe: (components) => ({ ...schema.describe(components), ...keywords }) }
}

/** A schema for a type that has another form on the wire. */
export const convert = <T, Wire, Decoded = T>(
  schema: Schema<Wire>,
  toWire: (value: T) => Wire,
  fromWire: (wire: Wire) => Decoded,
): Schema<T, Decoded> => ({
  encode: (value) => schema.encode(toWire(value)),
  decode: (json) => fromWire(schema.decode(json)),
  plain: NONE,
  describe: schema.describe,
})

export const withPlain = <T, Decoded>(schema: Schema<T, Decoded>, plain: Plain<T, Decoded>): Schema<T, Decoded> => ({
  ...schema,
  plain,
})

const scalar = <T, Decoded = T>(
  jsonSchema: JsonSchema,
  encode: (value: T) => string,
  decode: (json: unknown) => Decoded,
  plain: Plain<T, Decoded> = { write: (value) => value, read: decode },
): Schema<T, Decoded> => ({ encode, decode, plain, describe: () => jsonSchema })

export const boolean = scalar<boolean>({ type: 'boolean' }, String, asBoolean, BOOLEAN)
export const onlyTrue: Lenient<true> = scalar({ type: 'boolean', const: true }, String, (json) =>
  json === true ? json : undefined,
)
export const count = scalar<number>({ type: 'integer' }, String, asNumber, NUMBER)
export const float = scalar({ type: 'number' }, jsonFloat, asNumber, NUMBER)
export const bigint = scalar<bigint>({ type: 'integer', format: 'int64' }, String, asBigInt, BIGINT)
/** A 64-bit integer that stays below 2^53, such as a size in bytes. */
export const int64 = doc(count, { format: 'int64' })

export const string = scalar({ type: 'string' }, jsonString, asString, STRING)
/** Unlike `string`, does not escape `<`, `>` and `&`. Only for the responses that were released that way. */
export const plainString = scalar<string>({ type: 'string' }, JSON.stringify, asString, STRING)
export const cid = doc(string, 'CID: version 0 in base58btc, version 1 in base32')
export const peerId = doc(string, 'peer id in base58btc')
export const multiaddr = doc(string, 'multiaddress')

/** Decodes an empty string as undefined. The text is not checked, since a newer peer may send an unknown code. */
export const nonEmpty = <T extends string = string>(schema: Schema<string>): Lenient<T> => {
  const orNone = (text: string) => (text || undefined) as T | undefined
  const plain = { write: String, read: (json: unknown) => orNone(schema.plain.read(json)) }
  return withPlain(convert<T, string, T | undefined>(schema, String, orNone), plain)
}

/** A URL that a page may link to. */
export const webUrl = withPlain(
  string,
  checked('an HTTP URL', (json) => /^https?:\/\//.test(asString(json))),
)

export const literal = <const T extends string>(value: T): Schema<T> =>
  scalar({ type: 'string', const: value }, jsonString, () => value)

export const oneOf = <const T extends string>(values: readonly T[]): Lenient<T> =>
  scalar({ type: 'string', enum: values }, jsonString, (json) => values.find((value) => value === json))

const TIME = {
  type: 'string',
  format: 'date-time',
  description: 'RFC 3339, with up to nanosecond precision; year 1 means "never"',
}
/** Unix nanoseconds, written as Go does. */
export const time: Lenient<UnixNanos> = scalar(TIME, (nanos) => `"${formatTime(nanos)}"`, asTime, BIGINT)
/** Unix milliseconds, written with three decimals. */
export const timeMs: Lenient<number> = scalar(
  TIME,
  (ms) => `"${new Date(ms).toISOString()}"`,
  (json) => {
    const ms = Date.parse(asString(json))
    return Number.isNaN(ms) ? undefined : ms
  },
  MILLIS,
)

/** Decodes a missing or unrecognized value as `fallback`. */
export const withDefault = <T>(schema: Lenient<T>, fallback: NoInfer<T>): Schema<T> => ({
  ...schema,
  decode: (json) => schema.decode(json) ?? fallback,
  plain: { ...schema.plain, read: (json) => schema.plain.read(json) ?? fallback },
})

/** Decodes a missing object as one whose fields are all missing, instead of throwing. */
export const orEmpty = <T>(schema: Schema<T>): Schema<T> => ({ ...schema, decode: (json) => schema.decode(json ?? {}) })

/** Also accepts undefined, which it writes as `null`. To be documented, that needs `nullable` or `omitEmpty`. */
export const orUndefined = <T>({ encode, decode, plain, describe }: Lenient<T>): Schema<T | undefined> => ({
  encode: (value) => (value === undefined ? 'null' : encode(value)),
  decode: (json) => (json === undefined || json === null ? undefined : decode(json)),
  plain: {
    write: (value) => (value === undefined ? null : plain.write(value)),
    read: (json) => (json === undefined || json === null ? undefined : plain.read(json)),
  },
  describe,
})

/** Documents that the value may be `null`, as an empty list or map from a Go peer may. */
export const mayBeNull = <S extends Described>(schema: S): S => ({
  ...schema,
  describe: (components) => {
    const inner = schema.describe(components)
    const isBare = Object.keys(inner).join() === 'type'
    return isBare ? { type: [inner.type, 'null'] } : { anyOf: [inner, { type: 'null' }] }
  },
})

/** Writes undefined as `null`. */
export const nullable = <T>(schema: Lenient<T>, text?: string): Schema<T | undefined> =>
  doc(mayBeNull(orUndefined(schema)), text)

export const list = <T>(item: Schema<T>): Schema<readonly T[]> => ({
  encode: (values) => jsonList(values, item.encode),
  decode: (json) => asList(json).map((value) => item.decode(value)),
  plain: { write: (values) => values.map(item.plain.write), read: (json) => LIST.read(json).map(item.plain.read) },
  describe: (components) => ({ type: 'array', items: item.describe(components) }),
})

/** A list whose absence is an error, because taking it for empty would do harm. */
export const strictList = <T>(item: Schema<T>): Schema<readonly T[]> => ({
  ...list(item),
  decode(json) {
    if (!Array.isArray(json)) throw new SyntaxError('the response lacks a list')
    return json.map((value) => item.decode(value))
  },
})

/** A list that drops the items that are not strings. */
export const strings = (item: Schema<string> = string): Schema<readonly string[]> => ({
  ...list(item),
  decode: asStrings,
})

/** An object with arbitrary keys, which are sorted as in Go. */
export const map = <T>(value: Schema<T>): Schema<ReadonlyMap<string, T>> => ({
  encode: (values) => jsonMap(values, value.encode),
  decode: (json) => new Map(asEntries(json).map(([key, each]) => [key, value.decode(each)])),
  plain: {
    write: (values) => Object.fromEntries(Array.from(values, ([key, each]) => [key, value.plain.write(each)])),
    read: (json) => new Map(Object.entries(asObject(json)).map(([key, each]) => [key, value.plain.read(each)])),
  },
  describe: (components) => ({
    type: 'object',
    propertyNames: { type: 'string' },
    additionalProperties: value.describe(components),
  }),
})

/** Like `map`, for a plain object. */
export function dictionary<T>(value: Schema<T>): Schema<Readonly<Record<string, T>>> {
  const entries = map(value)
  const toMap = (values: Readonly<Record<string, T>>) => new Map(Object.entries(values))
  return withPlain(convert(entries, toMap, Object.fromEntries), {
    write: (values) => entries.plain.write(toMap(values)),
    read: (json) => Object.fromEntries(entries.plain.read(json)),
  })
}

export const anyOf = (...shapes: readonly Described[]): Described => ({
  describe: (components) => ({ anyOf: shapes.map((shape) => shape.describe(components)) }),
})

/** The schema of a property of `Owner`. Every `Schema` is a field that is always written. */
export interface Field<T, Owner = unknown> extends Described {
  readonly encode: (value: T, owner: Owner) => string
  readonly decode: (json: unknown) => T
  readonly plain: Plain<T>
  /** The key in the JSON, if it does not follow from the name of the property. */
  readonly key?: string
  readonly isOmitted?: (value: T) => boolean
  /** The decoded object lacks the property instead of having it undefined. */
  readonly isOptional?: boolean
  /** Only the plain form has the field. */
  readonly isForPeers?: boolean
}

export type Fields<T> = { readonly [Name in keyof T]-?: Field<T[Name], NoInfer<T>> }

type Optional = { readonly isOptional: true }

/** A field that is absent, from both the JSON and the decoded object, if it has no value. */
export const optional = <T>(schema: Lenient<T>, text?: string | JsonSchema): Field<T | undefined> & Optional => ({
  ...doc(orUndefined(schema), text),
  isOmitted: (value) => value === undefined,
  isOptional: true,
})

/** A field that is absent from the JSON if it is zero or empty, like Go's `omitempty`. */
export const omitEmpty = <T>(schema: Schema<T>, text?: string): Field<T> => ({
  ...doc(schema, text),
  isOmitted: (value) => !value || (Array.isArray(value) && value.length === 0),
})

export const forPeers = <T>(schema: Lenient<T>) => ({ ...optional(schema), isForPeers: true })

export const keyed = <F extends Described>(key: string, field: F): F => ({ ...field, key })

/** `maxVoters` becomes `max_voters`, and `isFirstSync` becomes `first_sync`. */
const keyOf = (name: string): string =>
  name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`).replace(/^is_/, '')

const entriesOf = <T>(fields: Fields<T>) =>
  // The casts are safe: `fields` has a field of the matching type for each property of `T`.
  Object.entries(fields as Record<string, Field<unknown>>)
    .filter(([, field]) => !field.isForPeers)
    .map(([name, field]) => {
      const { key = keyOf(name), encode, decode, describe, isOmitted, isOptional } = field
      return { name: name as keyof T, key, prefix: `"${key}":`, encode, decode, describe, isOmitted, isOptional }
    })

function plainOf<T>(typed: Fields<T>): Plain<T> {
  // The casts are safe: `typed` has a field of the matching type for each property of `T`.
  const convert = (source: unknown, direction: keyof Plain<T>) =>
    Object.fromEntries(
      Object.entries(typed as Record<string, Field<unknown>>).flatMap(([name, { plain, isOptional }]) => {
        const value = asObject(source)[name]
        return isOptional && (value === undefined || value === null) ? [] : [[name, plain[direction](value)]]
      }),
    )
  return { write: (value) => convert(value, 'write'), read: (json) => convert(json, 'read') as T }
}

/**
 * An object with these fields, written in this order. The compiler checks that they match the properties of `T`.
 */
export function object<T>(fields: Fields<T>): Schema<T> {
  // Prepared on first use, like a named schema.
  let prepared: ReturnType<typeof entriesOf<T>> | undefined
  const entries = () => (prepared ??= entriesOf(fields))
  return {
    encode: (value) => {
      let text = ''
      for (const { name, prefix, encode, isOmitted } of entries())
        if (!isOmitted?.(value[name])) text += `${text === '' ? '' : ','}${prefix}${encode(value[name], value)}`
      return `{${text}}`
    },
    decode: (json) => {
      const source = asObject(json)
      const value: { [Name in keyof T]?: unknown } = {}
      for (const { name, key, decode, isOptional } of entries()) {
        const decoded = decode(source[key])
        if (decoded !== undefined || !isOptional) value[name] = decoded
      }
      // The cast is safe: each property has been decoded by its field.
      return value as T
    },
    plain: plainOf(fields),
    describe: (components) => ({
      type: 'object',
      properties: Object.fromEntries(entries().map(({ key, describe }) => [key, describe(components)])),
      required: entries()
        .filter(({ isOmitted }) => isOmitted === undefined)
        .map(({ key }) => key),
      additionalProperties: false,
    }),
  }
}

type Flat<T> = { [Name in keyof T]: T[Name] }
export type Struct<F> = Flat<
  { [Name in keyof F as F[Name] extends Optional ? never : Name]: Infer<F[Name]> } & {
    [Name in keyof F as F[Name] extends Optional ? Name : never]?: Infer<F[Name]>
  }
>

/** Like `object`, for a type that is declared only here. `Infer` returns it. */
export const struct = <F extends Record<string, Described>>(fields: F): Schema<Struct<F>> =>
  // The cast is safe: `Struct` has the type of each field.
  object(fields as unknown as Fields<Struct<F>>)

/** An object that is only documented, for `handWritten`. */
export const shape = (fields: Readonly<Record<string, Described>>): Described => ({
  // The cast is safe: `describe` neither encodes nor decodes.
  describe: (components) => object(fields as Fields<object>).describe(components),
})

/** An object with one key, which stands for the value of that key. */
export const wrapped = <T>(key: string, schema: Schema<T>): Schema<T> =>
  convert(
    object<{ value: T }>({ value: keyed(key, schema) }),
    (value: T) => ({ value }),
    ({ value }) => value,
  )
