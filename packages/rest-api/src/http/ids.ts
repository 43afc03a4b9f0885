import { type CidText, ClusterError, cidIn, errorText, isCommonCid, type MultiaddrText } from '@cluster/interface'
import { canonicalCid, parseMultiaddr } from '@cluster/interface/forms'

const bad = (why: string, cause?: unknown): ClusterError => new ClusterError('BAD_REQUEST', { why }, { cause })

/**
 * The canonical text of a CID in any base, or in a text that somebody has copied (docs/go/rest.md#json). Throws
 * BAD_REQUEST with the text of Go.
 */
export const parseCidText = (written: string): CidText =>
  isCommonCid(written) ? written : canonicalCid(cidIn(written))

/** Whether a multiaddress has a peer id. Throws BAD_REQUEST with the text of Go after `prefix` if it is not valid. */
export const namesPeer = (text: string, prefix = ''): boolean => {
  try {
    return parseMultiaddr(text)
      .getComponents()
      .some(({ name }) => name === 'p2p')
  } catch (err) {
    throw bad(`${prefix}${errorText(err)}`, err)
  }
}

/** Checks that a multiaddress has a peer id. Throws BAD_REQUEST. */
export const parseOrigin = (text: string): MultiaddrText => {
  if (!namesPeer(text, 'error decoding multiaddress: ')) throw bad(`multiaddress does not contain peer ID: ${text}`)
  return text
}

const RESOLVED_ROOT = new Set(['ipfs', 'ipld'])

/**
 * Gives `/namespace/rest` for an IPFS path, without a slash at its end. In `/ipfs` and `/ipld` it must start with a
 * CID. Throws BAD_REQUEST with the text of Go after `prefix`.
 */
export const parseIpfsPath = (namespace: string, rest: string, prefix = 'error parsing path: '): string => {
  const path = `/${namespace}/${rest.replace(/\/+$/, '')}`
  const [root = '', ...names] = rest.replace(/\/+$/, '').split('/')
  const invalid = (why: string, cause?: unknown) => bad(`${prefix}invalid path ${JSON.stringify(path)}: ${why}`, cause)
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
