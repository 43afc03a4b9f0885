import { badRequest, type CidText, cidIn, errorText, isCommonCid, type MultiaddrText } from '@cluster/interface'
import { canonicalCid, parseMultiaddr } from '@cluster/runtime/forms'

/**
 * Returns the canonical form of a CID, given in any base or inside a pasted URL or path (docs/internals/go/rest.md#json). Throws
 * BAD_REQUEST with Go's message.
 */
export const parseCidText = (written: string): CidText =>
  isCommonCid(written) ? written : canonicalCid(cidIn(written))

/**
 * Whether a multiaddress contains a peer id. If the multiaddress is invalid, throws BAD_REQUEST with Go's message,
 * preceded by `prefix`.
 */
export const namesPeer = (text: string, prefix = ''): boolean => {
  try {
    return parseMultiaddr(text)
      .getComponents()
      .some(({ name }) => name === 'p2p')
  } catch (err) {
    throw badRequest(`${prefix}${errorText(err)}`, err)
  }
}

/** Checks that a multiaddress has a peer id. Throws BAD_REQUEST. */
export const parseOrigin = (text: string): MultiaddrText => {
  if (!namesPeer(text, 'error decoding multiaddress: '))
    throw badRequest(`multiaddress does not contain peer ID: ${text}`)
  return text
}

const RESOLVED_ROOT = new Set(['ipfs', 'ipld'])

/**
 * Returns an IPFS path as `/namespace/rest`, without a trailing slash. Under `/ipfs` and `/ipld`, `rest` must start
 * with a CID. For an invalid path, throws BAD_REQUEST with Go's message, preceded by `prefix`.
 */
export const parseIpfsPath = (namespace: string, rest: string, prefix = 'error parsing path: '): string => {
  // Without the lookbehind, the search would start again at each slash of a run.
  const trimmed = rest.replace(/(?<!\/)\/+$/, '')
  const path = `/${namespace}/${trimmed}`
  const [root = '', ...names] = trimmed.split('/')
  const invalid = (why: string, cause?: unknown) =>
    badRequest(`${prefix}invalid path ${JSON.stringify(path)}: ${why}`, cause)
  if (!RESOLVED_ROOT.has(namespace)) {
    if (root === '') throw invalid('not enough path components')
    return path
  }
  try {
    return ['', namespace, parseCidText(root), ...names].join('/')
  } catch (err) {
    throw invalid(errorText(err), err)
  }
}
