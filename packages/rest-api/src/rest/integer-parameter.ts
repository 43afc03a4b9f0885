import { ClusterError } from '@cluster/interface'
import type { Parameter } from '../contract/route.ts'
import { type Query, repeatedNames } from '../http/query.ts'

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

/**
 * Parses an optional integer parameter. An empty value is rejected, so that an unset shell variable cannot silently
 * remove a limit.
 */
export function integerOf(
  query: Query,
  { name }: Pick<Parameter, 'name'>,
  min: number,
  max = 2 ** 31 - 1,
): number | undefined {
  const text = query.get(name)
  if (text === undefined) return undefined
  if (repeatedNames(query).includes(name)) throw badRequest(`parameter ${name} invalid: it has conflicting values`)
  const value = Number(text)
  if (/^-?\d+$/.test(text) && value >= min && value <= max) return value
  throw badRequest(`parameter ${name} invalid: ${JSON.stringify(text)} is not an integer from ${min} to ${max}`)
}
