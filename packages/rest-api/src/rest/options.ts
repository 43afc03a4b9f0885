import { ClusterError } from '@cluster/interface'
import type { Parameter } from '@cluster/interface/api'
import { invalid, isOption, type Option } from '@cluster/interface/api'
import { booleanIn } from '../http/booleans.ts'
import { type Query, repeatedNames } from '../http/query.ts'

type NameOf<P> = P extends { option: infer Name extends string } ? Name : never
type ValueOf<P> = P extends Option<string, infer _, infer Parsed> ? Parsed : never

/** The values of the options among the query parameters `P`. An option without a value is absent. */
type Options<P> = { [Each in P as undefined extends ValueOf<Each> ? never : NameOf<Each>]: ValueOf<Each> } & {
  [Each in P as undefined extends ValueOf<Each> ? NameOf<Each> : never]?: NonNullable<ValueOf<Each>>
}

/** An empty value is rejected, so that an unset shell variable cannot silently remove a limit. */
function integerOf(query: Query, { name, min = 0, max = 2 ** 31 - 1 }: Option): number | undefined {
  const text = query.get(name)
  if (text === undefined) return undefined
  if (repeatedNames(query).includes(name))
    throw new ClusterError('BAD_REQUEST', { why: `parameter ${name} invalid: it has conflicting values` })
  const value = Number(text)
  if (/^-?\d+$/.test(text) && value >= min && value <= max) return value
  return invalid(name, text, `an integer from ${min} to ${max}`)
}

function parse(query: Query, parameter: Option): unknown {
  const { name, type } = parameter
  const text = query.get(name) ?? ''
  if (parameter.parse !== undefined) return parameter.parse(text)
  if (type === 'boolean') return booleanIn(query, name) ?? false
  if (type === 'integer') return integerOf(query, parameter)
  if (text === '') return undefined
  return type === 'list' ? text.split(',') : text
}

/**
 * Parses the query parameters of a route that stand for options. Only the exact names are looked up: for routes that
 * change data, `WriteParameters` has already converted other spellings. Throws BAD_REQUEST.
 */
export function optionsOf<P extends Parameter>(route: { readonly query: readonly P[] }, query: Query): Options<P> {
  const parameters: readonly Parameter[] = route.query
  const entries = parameters.filter(isOption).map((each) => [each.option, parse(query, each)])
  // The values have the types that `Options` derives from the same parameters.
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}
