import { domainToASCII } from 'node:url'
import { ClusterError, escapeControls, isPathNamespace } from '@cluster/interface'
import { canonicalCid, parsePeerId, peerToBytes } from '@cluster/runtime/forms'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import { decode } from 'multiformats/hashes/digest'

const LIBP2P_KEY = 0x72
const DOMAIN = /^[\w-]{1,63}(\.[\w-]{1,63})+$/
const DOMAIN_LENGTH_MAX = 253 - '_dnslink.'.length

/** A path that is looked up, or that a name points to. */
export interface NamePath {
  readonly kind: 'cid' | 'key' | 'domain'
  /** Each name has one spelling: a key is in base 36, and a domain in lower-case ASCII without a final dot. */
  readonly root: string
  readonly segments: readonly string[]
}

export const quoted = (text: string): string => escapeControls(JSON.stringify(text.slice(0, 200)))

function keyOf(text: string): string | undefined {
  try {
    return CID.createV1(LIBP2P_KEY, decode(peerToBytes(parsePeerId(text)))).toString(base36)
  } catch {
    return undefined
  }
}

function domainOf(text: string): string | undefined {
  // `domainToASCII` parses a URL's host, so it would drop or decode these characters and look up another name.
  if (/[\s?#%\\]/.test(text)) return undefined
  const domain = domainToASCII(text).replace(/\.$/, '')
  return domain.length <= DOMAIN_LENGTH_MAX && DOMAIN.test(domain) ? domain : undefined
}

/** Throws BAD_REQUEST. */
export function parseNamePath(text: string): NamePath {
  const invalid = (problem: string) => new ClusterError('BAD_REQUEST', { why: `${quoted(text)} ${problem}` })
  const [namespace = '', root, ...segments] = text.split('/').filter((part) => part !== '')
  if (!text.startsWith('/') || !isPathNamespace(namespace) || root === undefined)
    throw invalid('does not start with /ipfs/CID, /ipns/KEY or /ipns/DOMAIN')
  // Kubo would apply "..", and could then reach another name, whose record nobody has compared.
  if (segments.includes('..') || segments.includes('.')) throw invalid('has a segment "." or ".."')
  if (namespace !== 'ipns') return { kind: 'cid', root: canonicalCid(root), segments }
  const key = keyOf(root)
  if (key !== undefined) return { kind: 'key', root: key, segments }
  const domain = domainOf(root)
  if (domain === undefined) throw invalid('has neither an IPNS key nor a domain name after /ipns/')
  return { kind: 'domain', root: domain, segments }
}
