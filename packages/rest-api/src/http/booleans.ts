import { ClusterError } from '@cluster/interface'
import type { Query } from './query.ts'

const TRUE = /^(1|t|true|y|yes|on)$/i
const FALSE = /^(0|f|false|n|no|off)$/i

/** Parses a boolean parameter, the same way in all APIs. Returns undefined for anything but the usual spellings. */
export const parseBooleanText = (text: string): boolean | undefined =>
  TRUE.test(text) || (FALSE.test(text) ? false : undefined)

/** Parses a boolean parameter as Kubo does: a parameter without a value, such as `?pin`, is true. */
export const parseKuboBoolean = (text: string): boolean | undefined => text === '' || parseBooleanText(text)

/** Throws BAD_REQUEST if the value is not a boolean. */
export function requireBoolean(name: string, text: string): boolean {
  const value = parseBooleanText(text)
  if (value !== undefined) return value
  const why = `parameter ${name} invalid: ${JSON.stringify(text)} is neither true nor false`
  throw new ClusterError('BAD_REQUEST', { why })
}

/** Returns undefined if the parameter is missing or empty. Throws BAD_REQUEST if it is not a boolean. */
export function booleanIn(query: Query, name: string): boolean | undefined {
  const text = query.get(name)
  return text ? requireBoolean(name, text) : undefined
}
