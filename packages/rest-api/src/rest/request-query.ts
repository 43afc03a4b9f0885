import {
  ClusterError,
  millisOf,
  NAME_MATCHES,
  parseTypedTime,
  REQUEST_STATUSES,
  type RequestQuery,
} from '@cluster/interface'
import { booleanIn } from '../http/booleans.ts'
import { parseCidText } from '../http/ids.ts'
import { metadataOf } from '../http/pin-options.ts'
import type { Query } from '../http/query.ts'
import { integerOf } from './integer-parameter.ts'

const LIMIT_MAX = 1_000

const invalid = (name: string, text: string, expected: string): never => {
  throw new ClusterError('BAD_REQUEST', {
    why: `parameter ${name} invalid: ${JSON.stringify(text)} is not ${expected}`,
  })
}

const oneOf = <T extends string>(name: string, text: string, values: readonly T[]): T =>
  values.find((value) => value === text) ?? invalid(name, text, `one of ${values.join(', ')}`)

function timeOf(name: string, text: string): number {
  const time =
    parseTypedTime(text, 'utc') ??
    invalid(name, text, 'a time such as 2030-12-31T23:59:59Z, 2030-12-31 23:59 or 2030-12-31')
  return time === 'zero' ? 0 : millisOf(time)
}

/** Parses the parameters of `GET /requests`. Throws BAD_REQUEST. */
export function parseRequestQuery(query: Query): RequestQuery {
  const parsed = <T>(name: string, parse: (text: string) => T): T | undefined => {
    const text = query.get(name)
    return text ? parse(text) : undefined
  }
  return {
    cids: parsed('cid', (text) => text.split(',').map(parseCidText)),
    name: parsed('name', String),
    match: parsed('match', (text) => oneOf('match', text, NAME_MATCHES)),
    statuses: parsed('status', (text) => text.split(',').map((status) => oneOf('status', status, REQUEST_STATUSES))),
    metadata: metadataOf(query),
    before: parsed('before', (text) => timeOf('before', text)),
    after: parsed('after', (text) => timeOf('after', text)),
    cursor: parsed('cursor', String),
    limit: integerOf(query, { name: 'limit' }, 0, LIMIT_MAX),
    withCount: booleanIn(query, 'count'),
  }
}
