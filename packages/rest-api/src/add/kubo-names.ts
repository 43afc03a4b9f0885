import { ClusterError } from '@cluster/interface'
import { requireBoolean } from '../http/booleans.ts'
import { addTo, namesOf, withPlainNames } from '../http/parameter-names.ts'
import type { Query } from '../http/query.ts'

const KUBO_NAMES = namesOf(['only-hash', 'pin', 'trickle'])

/**
 * Translates parameters of `ipfs add` to those of this API. If they were ignored, every peer would pin what must not be
 * pinned or even stored. Throws BAD_REQUEST for those that the cluster does not support.
 */
export function withoutKuboNames(query: Query): Query {
  const words = new Map(withPlainNames(query, KUBO_NAMES))
  const flag = (name: string): boolean | undefined => {
    const text = words.get(name)
    return text === undefined ? undefined : text === '' || requireBoolean(name, text)
  }
  if (flag('only-hash'))
    throw new ClusterError('BAD_REQUEST', { why: 'only-hash is not supported when adding to cluster' })
  if (flag('pin') === false) addTo(words, 'no-pin', 'true')
  if (flag('trickle')) addTo(words, 'layout', 'trickle')
  return words
}
