import { HIDDEN_VALUE, publicUrl } from '@cluster/runtime/text'
import type { Json } from './walk.ts'

/** A JSON replacer that applies `publicUrl` to every string. */
const withPublicUrls = (_: string, value: unknown): unknown => (typeof value === 'string' ? publicUrl(value) : value)

/** Formats a value of service.json for a response, a log line or an error. An empty secret is shown as it is. */
export function publicJson(value: Json, isSecret = false): string {
  const isEmpty = value === '' || value === null || (typeof value === 'object' && Object.keys(value).length === 0)
  return isSecret && !isEmpty ? HIDDEN_VALUE : JSON.stringify(value, withPublicUrls)
}
