import type { MultiaddrText, PeerId } from '@cluster/interface'
import { ClusterError, errorText } from '@cluster/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { base58btc } from 'multiformats/bases/base58'
import { decode as decodeMultihash } from 'multiformats/hashes/digest'
import { CHARACTERS_MAX, checkLength, parseCid } from './read-cid.ts'

/** Cache capacity. The same peer IDs and addresses recur constantly, and encoding them is slow. */
const CACHE_SIZE = 4_096

/**
 * Size limits for peer IDs and multiaddresses. Real ones are only a few dozen bytes long. The limits are needed because
 * base58 conversion takes quadratic time: an input of 60 KB would block the event loop for half a minute.
 */
const PEER_ID_BYTES_MAX = 128
const MULTIADDR_BYTES_MAX = 1_024

const bounded = <T extends { readonly length: number }>(value: T, max: number): T => {
  if (value.length > max) throw new RangeError(`${value.length} bytes, the maximum is ${max}`)
  return value
}

const isEqual = (a: Uint8Array, b: Uint8Array): boolean => {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/**
 * Memoizes `make` in a direct-mapped cache: a hash of the bytes selects the slot, and a collision overwrites it. This
 * is several times faster than a Map, which would need a string key built from the bytes.
 */
const memoizeByBytes = (make: (bytes: Uint8Array) => string): ((bytes: Uint8Array) => string) => {
  const cache = new Array<{ bytes: Uint8Array; text: string } | undefined>(CACHE_SIZE)
  return (bytes) => {
    let slot = 0
    for (let i = 0; i < bytes.length; i++) slot = (slot * 31 + (bytes[i] ?? 0)) % 0x1000000
    slot %= CACHE_SIZE
    const found = cache[slot]
    if (found !== undefined && isEqual(found.bytes, bytes)) return found.text
    const text = make(bytes)
    cache[slot] = { bytes: new Uint8Array(bytes), text }
    return text
  }
}

/** Caches the results of `parse`. */
const memoizeByString = <T extends Uint8Array | string>(parse: (text: string) => T): ((text: string) => T) => {
  const cache = new Map<string, T>()
  return (text) => {
    const found = cache.get(text)
    if (found !== undefined) return found
    const value = parse(text)
    if (cache.size >= CACHE_SIZE) cache.clear()
    cache.set(text, value)
    return value
  }
}

/** Throws if the bytes are not a multihash. */
export const peerFromBytes: (bytes: Uint8Array) => PeerId = memoizeByBytes((bytes) => {
  decodeMultihash(bounded(bytes, PEER_ID_BYTES_MAX))
  return base58btc.baseEncode(bytes)
})

/** The multihash of a peer ID. The result is cached, so do not modify it. Throws if the string is not a peer ID. */
export const peerToBytes: (text: PeerId) => Uint8Array = memoizeByString((text) => {
  const bytes = base58btc.baseDecode(bounded(text, 2 * PEER_ID_BYTES_MAX))
  decodeMultihash(bytes)
  return bytes
})

export const LIBP2P_KEY = 0x72

/** Canonicalizes a peer ID given in base58 or as a libp2p-key CID. Throws BAD_REQUEST with Go's error message. */
export const parsePeerId: (text: string) => PeerId = memoizeByString((text) => {
  try {
    checkLength(text)
    if (text.startsWith('Qm') || text.startsWith('1')) {
      return base58btc.baseEncode(decodeMultihash(base58btc.baseDecode(text)).bytes)
    }
    const cid = parseCid(text)
    if (cid.code !== LIBP2P_KEY) throw new TypeError(`can't convert CID of type ${cid.code} to a peer ID`)
    return base58btc.baseEncode(cid.multihash.bytes)
  } catch (cause) {
    throw new ClusterError('BAD_REQUEST', { why: `failed to parse peer ID: ${errorText(cause)}` }, { cause })
  }
})

/** Throws if the bytes are not a multiaddress. */
export const multiaddrFromBytes: (bytes: Uint8Array) => MultiaddrText = memoizeByBytes((bytes) => {
  if (bytes.length === 0) throw new Error('empty multiaddr')
  return multiaddr(bounded(bytes, MULTIADDR_BYTES_MAX)).toString()
})

const readMultiaddr = (text: string): Multiaddr => {
  checkLength(text)
  if (!text.startsWith('/')) throw new TypeError('must begin with /')
  return multiaddr(text)
}

/** The bytes of a multiaddress. The result is cached, so do not modify it. Throws if the string is invalid. */
export const multiaddrToBytes: (text: MultiaddrText) => Uint8Array = memoizeByString(
  (text) => readMultiaddr(text).bytes,
)

/** Parses a multiaddress. Throws BAD_REQUEST with Go's error message if it is invalid. */
export const parseMultiaddr = (text: string): Multiaddr => {
  try {
    return readMultiaddr(text)
  } catch (cause) {
    const shown = JSON.stringify(text.slice(0, CHARACTERS_MAX))
    throw new ClusterError('BAD_REQUEST', { why: `failed to parse multiaddr ${shown}: ${errorText(cause)}` }, { cause })
  }
}
