import { ClusterError } from '@cluster/interface'
import { requireBoolean } from '../http/booleans.ts'
import { addTo, namesOf, withCanonicalNames } from '../http/parameter-names.ts'
import type { Query } from '../http/query.ts'

const KUBO_NAMES = namesOf(['only-hash', 'pin', 'trickle'])

/**
 * Translates the parameter names of Kubo's `ipfs add` to the names of this API. Ignoring Kubo's names would be harmful:
 * with `pin=false`, for example, the peers would still pin the content. Throws BAD_REQUEST for the unsupported
 * `only-hash`, with which the client asks that nothing be stored.
 */
export function withoutKuboNames(query: Query): Query {
  const params = new Map(withCanonicalNames(query, KUBO_NAMES))
  const flag = (name: string): boolean | undefined => {
    const text = params.get(name)
    return text === undefined ? undefined : text === '' || requireBoolean(name, text)
  }
  if (flag('only-hash'))
    throw new ClusterError('BAD_REQUEST', { why: 'only-hash is not supported when adding to cluster' })
  if (flag('pin') === false) addTo(params, 'no-pin', 'true')
  if (flag('trickle')) addTo(params, 'layout', 'trickle')
  return params
}
