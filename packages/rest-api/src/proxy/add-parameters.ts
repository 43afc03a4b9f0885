import { ADD_OPTIONS, PIN_OPTIONS } from '@cluster/interface/api'
import type { Query } from '../http/query.ts'
import type { Parameters } from './parameters.ts'

export const ADD_SHORT_NAMES = {
  r: 'recursive',
  H: 'hidden',
  E: 'empty-dirs',
  q: 'quiet',
  Q: 'quieter',
  p: 'progress',
  n: 'only-hash',
  w: 'wrap-with-directory',
  s: 'chunker',
  t: 'trickle',
}

/**
 * The parameters of Kubo's `add` that the cluster does not support. They are rejected rather than ignored, because they
 * change what is stored or where it is stored.
 */
const UNSUPPORTED = [
  'to-files',
  'inline',
  'mode',
  'mtime',
  'mtime-nsecs',
  'max-directory-links',
  'max-hamt-fanout',
  'fast-provide-dag',
  'fast-provide-wait',
]

const BOOLEANS = ADD_OPTIONS.filter(({ type }) => type === 'boolean').map(({ name }) => name)

/** All parameters of `add` that affect what is stored or pinned. */
export const ADD_PARAMETERS: readonly string[] = [
  ...[...ADD_OPTIONS, ...PIN_OPTIONS].map(({ name }) => name),
  ...UNSUPPORTED,
  'only-hash',
  'pin',
  'pin-name',
  'trickle',
  'empty-dirs',
]

/**
 * Translates the parameters of Kubo's `add` to the cluster's add parameters. The cluster's own parameter names are
 * accepted too. `defaults` has the values of the parameters that the request omits.
 */
export const toClusterQuery = (parameters: Parameters, defaults: Query): Query => {
  parameters.rejectAll(UNSUPPORTED, 'is not supported when adding to cluster')
  const query = new Map(parameters.query)
  for (const name of BOOLEANS) if (query.has(name)) query.set(name, String(parameters.is(name)))
  if (parameters.is('trickle')) query.set('layout', 'trickle')
  else if (query.has('trickle') && !query.get('layout')) query.set('layout', 'balanced')
  for (const [name, value] of defaults) if (!query.get(name)) query.set(name, value)
  const name = parameters.text('pin-name')
  if (!parameters.is('pin', true)) {
    if (name !== undefined) parameters.reject('pin-name', 'cannot be used with pin=false')
    query.set('no-pin', 'true')
  }
  if (name !== undefined) query.set('name', name)
  // CIDv0 only supports sha2-256, so another hash function implies CIDv1.
  const hash = query.get('hash')?.toLowerCase() || 'sha2-256'
  if (hash !== 'sha2-256' && !query.get('cid-version')) query.set('cid-version', '1')
  return query
}
