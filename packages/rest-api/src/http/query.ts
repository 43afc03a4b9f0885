import { decodePercent } from '@cluster/runtime/text'

/** A decoded query string. If a name is repeated, the first value wins. */
export type Query = ReadonlyMap<string, string>

const EMPTY: Query = new Map()

/**
 * For each parsed query, the parameter names that were repeated, had no `=`, or were dropped as malformed. The query's
 * own map cannot represent these cases.
 */
const anomalies = new WeakMap<Query, Record<'repeated' | 'bare' | 'dropped', Set<string>>>()

const anomaliesOf = (query: Query) =>
  anomalies.getOrInsertComputed(query, () => ({ repeated: new Set(), bare: new Set(), dropped: new Set() }))

/** The parameter names that were given more than once with different values. The query keeps only the first value. */
export const repeatedNames = (query: Query): readonly string[] => [...(anomalies.get(query)?.repeated ?? [])]

/** The parameter names that were given without `=`, as in `?local`. Their value in the query is empty. */
export const bareNames = (query: Query): readonly string[] => [...(anomalies.get(query)?.bare ?? [])]

/** The names of the parameters that `parseQuery` ignored because they were malformed. */
export const droppedNames = (query: Query): readonly string[] => [...(anomalies.get(query)?.dropped ?? [])]

/**
 * Returns a mutable copy of a query, for which `repeatedNames`, `bareNames` and `droppedNames` give the same results.
 */
export function copyOf(query: Query): Map<string, string> {
  const copy = new Map(query)
  const known = anomalies.get(query)
  if (known !== undefined) anomalies.set(copy, known)
  return copy
}

/** Parses a query string. As in Go, pairs that cannot be decoded or that contain a semicolon are ignored. */
export const parseQuery = (text: string): Query => {
  if (text === '') return EMPTY
  const query = new Map<string, string>()
  for (const pair of text.split('&')) {
    if (pair === '') continue
    const end = pair.indexOf('=')
    const decode = (part: string) => decodePercent(part.replaceAll('+', ' '))
    const name = decode(end < 0 ? pair : pair.slice(0, end))
    const value = end < 0 ? '' : decode(pair.slice(end + 1))
    if (name === undefined || value === undefined || pair.includes(';')) {
      for (const part of pair.split(';')) anomaliesOf(query).dropped.add(part.split('=', 1)[0] ?? '')
      continue
    }
    if (end < 0) anomaliesOf(query).bare.add(name)
    if (!query.has(name)) query.set(name, value)
    else if (query.get(name) !== value) anomaliesOf(query).repeated.add(name)
  }
  return query
}
