/** Lenient accessors for parsed JSON: a value of the wrong type is treated as absent. */

import type { UnixNanos } from '../pin.ts'
import { parseTime } from '../time.ts'

export type JsonObject = Readonly<Record<string, unknown>>

const LONG_NUMBER = /\d{16}/

/** `JSON.parse` passes its reviver a third argument that TypeScript's typings do not have yet. */
type SourceReviver = (key: string, value: unknown, context: { source?: string }) => unknown
const exactIntegers: SourceReviver = (_key, value, { source }) =>
  typeof value === 'number' && !Number.isSafeInteger(value) && source !== undefined && /^-?\d+$/.test(source)
    ? BigInt(source)
    : value

/** Parses JSON. Integers that are too large for a number become BigInt. Throws SyntaxError. */
export const parseJson = (text: string): unknown =>
  // The cast is needed because TypeScript's reviver type lacks the third argument.
  LONG_NUMBER.test(text)
    ? JSON.parse(text, exactIntegers as (key: string, value: unknown) => unknown)
    : JSON.parse(text)

export const asObject = (json: unknown): JsonObject => {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new TypeError('expected a JSON object')
  // The values are checked when they are used.
  return json as JsonObject
}
export const asList = (json: unknown): readonly unknown[] => (Array.isArray(json) ? json : [])
export const asString = (json: unknown): string => (typeof json === 'string' ? json : '')
export const asOptionalString = (json: unknown): string | undefined =>
  typeof json === 'string' && json !== '' ? json : undefined
export const asNumber = (json: unknown): number => (typeof json === 'number' ? json : Number(asBigInt(json)))
export const asBoolean = (json: unknown): boolean => json === true
export const asStrings = (json: unknown): readonly string[] =>
  asList(json).filter((item): item is string => typeof item === 'string')
export const asBigInt = (json: unknown): bigint => {
  if (typeof json === 'bigint') return json
  return typeof json === 'number' && Number.isSafeInteger(json) ? BigInt(json) : 0n
}
/** The entries of an object. Empty for `null`. */
export const asEntries = (json: unknown): readonly (readonly [string, unknown])[] =>
  typeof json === 'object' && json !== null ? Object.entries(json) : []
/** Returns undefined for Go's zero time and for invalid input. */
export const asTime = (json: unknown): UnixNanos | undefined => {
  const time = typeof json === 'string' ? parseTime(json) : undefined
  return time === 'zero' ? undefined : time
}

/** Writes a field with its leading comma, or nothing if the value is missing. */
export const optionalField = <T>(key: string, value: T | undefined, encode: (value: T) => string): string =>
  value === undefined ? '' : `,"${key}":${encode(value)}`
