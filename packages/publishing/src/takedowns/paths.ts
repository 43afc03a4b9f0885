/** Content paths in the form in which takedowns compare them. */

import { badRequest, isClusterError } from '@cluster/interface'
import { cidFromBytes, cidToBytes, LIBP2P_KEY, parsePeerId, peerToBytes } from '@cluster/runtime/forms'
import { varint } from 'multiformats'
import { base58btc } from 'multiformats/bases/base58'
import { dnsNameOf } from '../sites/addresses.ts'

/** Twice Linux's limit for the path of a file. */
export const PATH_MAX = 8_192
/** The text of an IPNS key is longer, and has no dot. */
const KEY_MIN = 40
const DAG_PB = 0x70

/** What a path starts with: a CID, the key of an IPNS name, or a host. */
export type Root = {
  /** Equal for all CIDs with one multihash, whatever their version, base and codec. */
  readonly id: string
} & ({ readonly codec: number; readonly multihash: Uint8Array; readonly host?: undefined } | { readonly host: string })

export interface ContentPath {
  readonly root: Root
  /** The decoded names below the root, joined by slashes. Empty for the root itself. */
  readonly rest: string
}

export const quoted = (text: string): string => JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text)

const hashRoot = (namespace: string, codec: number, multihash: Uint8Array): Root => ({
  id: `${namespace} ${Buffer.from(multihash).toString('base64url')}`,
  codec,
  multihash,
})

/** Throws BAD_REQUEST. */
export function cidRoot(text: string): Root {
  const bytes = cidToBytes(text)
  if (bytes[0] !== 1) return hashRoot('ipfs', DAG_PB, bytes)
  const [codec, length] = varint.decode(bytes, 1)
  return hashRoot('ipfs', codec, bytes.subarray(1 + length))
}

function keyRoot(text: string): Root | undefined {
  try {
    return hashRoot('ipns', LIBP2P_KEY, peerToBytes(parsePeerId(text)))
  } catch {
    // A long host name without a dot.
    return undefined
  }
}

function ipnsRoot(text: string): Root {
  const key = text.length >= KEY_MIN && !text.includes('.') ? keyRoot(text) : undefined
  if (key !== undefined) return key
  // DNSLink names may have underscores, which host names lack.
  const host = /^[\w.-]*$/.test(text) ? text.toLowerCase().replace(/\.$/, '') : dnsNameOf(text)
  if (!host) throw badRequest(`${quoted(text)} is neither a host name nor an IPNS key`)
  return { id: `host ${host}`, host }
}

/** Joins names without the empty ones, so that `a//b/` is `a/b`. */
const joined = (names: readonly string[]): string => names.filter((name) => name !== '' && name !== '.').join('/')

/** Splits a path, and decodes nothing. Throws BAD_REQUEST. */
export function splitPath(path: string): ContentPath {
  const [start, namespace, root = '', ...names] = path.split('/')
  if (start !== '' || root === '' || (namespace !== 'ipfs' && namespace !== 'ipld' && namespace !== 'ipns'))
    throw badRequest(`${quoted(path)} does not start with /ipfs/CID or /ipns/HOST`)
  return { root: namespace === 'ipns' ? ipnsRoot(root) : cidRoot(root), rest: joined(names) }
}

/** Undefined for a path that is invalid, and so cannot be served either. */
export function pathOf(text: string): ContentPath | undefined {
  try {
    return splitPath(text)
  } catch (err) {
    if (isClusterError(err, 'BAD_REQUEST')) return undefined
    throw err
  }
}

/** Undefined if the percent-encoding is invalid. */
export function percentDecoded(rest: string): string | undefined {
  try {
    return rest.includes('%') ? joined(decodeURIComponent(rest).split('/')) : rest
  } catch {
    return undefined
  }
}

/** The text that a double-hashed rule with a multihash is the hash of. */
export function modernText({ root, rest }: ContentPath): string {
  const start = root.host === undefined ? base58Of(root.multihash) : `/ipns/${root.host}`
  return rest === '' ? start : `${start}/${rest}`
}

/** The text that a double-hashed rule in hexadecimal is the SHA-256 of. */
export function legacyText({ root, rest }: ContentPath): string {
  if (root.host !== undefined) return `${root.host}/${rest}`
  const codec = varint.encodeTo(root.codec, new Uint8Array(varint.encodingLength(root.codec)))
  return `${cidFromBytes(Buffer.concat([Uint8Array.of(1), codec, root.multihash]))}/${rest}`
}

/** A SHA-256 multihash is also a CID of version 0, whose conversion is ten times as fast. */
const base58Of = (multihash: Uint8Array): string =>
  multihash[0] === 0x12 && multihash[1] === 32 ? cidFromBytes(multihash) : base58btc.baseEncode(multihash)
