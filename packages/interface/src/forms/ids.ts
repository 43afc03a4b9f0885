import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { base58btc } from 'multiformats/bases/base58'
import { decode as decodeMultihash } from 'multiformats/hashes/digest'
import { ClusterError, errorText } from '../errors.ts'
import type { MultiaddrText, PeerId } from '../pin.ts'
import { CHARACTERS_MAX, checkLength, parseCid } from './read-cid.ts'

/** How many texts are kept. The same peers and addresses come often, and it is slow to make their texts. */
const REMEMBERED = 4_096

/**
 * Real ids and addresses have a few dozen bytes. The limits are for the time that base58 takes, which grows with the
 * square of the length: half a minute for 60 KB, during which nothing else runs.
 */
const PEER_ID_BYTES_MAX = 128
const MULTIADDR_BYTES_MAX = 1_024

const bounded = <T extends { readonly length: number }>(value: T, max: number): T => {
  if (value.length > max) throw new RangeError(`${value.length} bytes, at most ${max} are allowed`)
  return value
}

const isEqual = (a: Uint8Array, b: Uint8Array): boolean => {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/**
 * Keeps texts that were made. The bytes decide at which index of an array their text is kept, and a later one replaces
 * it there. This is several times faster than a map, which would need keys that are made from the bytes.
 */
const remembering = (make: (bytes: Uint8Array) => string): ((bytes: Uint8Array) => string) => {
  const known = new Array<{ bytes: Uint8Array; text: string } | undefined>(REMEMBERED)
  return (bytes) => {
    let place = 0
    for (let i = 0; i < bytes.length; i++) place = (place * 31 + (bytes[i] ?? 0)) % 0x1000000
    place %= REMEMBERED
    const found = known[place]
    if (found !== undefined && isEqual(found.bytes, bytes)) return found.text
    const text = make(bytes)
    known[place] = { bytes: new Uint8Array(bytes), text }
    return text
  }
}

/** Caches the results of `parse`. */
const rememberingText = <T extends Uint8Array | string>(parse: (text: string) => T): ((text: string) => T) => {
  const known = new Map<string, T>()
  return (text) => {
    const found = known.get(text)
    if (found !== undefined) return found
    const value = parse(text)
    if (known.size >= REMEMBERED) known.clear()
    known.set(text, value)
    return value
  }
}

/** Throws if the bytes are not a multihash. */
export const peerFromBytes: (bytes: Uint8Array) => PeerId = remembering((bytes) => {
  decodeMultihash(bounded(bytes, PEER_ID_BYTES_MAX))
  return base58btc.baseEncode(bytes)
})

/** The multihash of a peer id. Do not change the result: it is kept. Throws if the text is not a peer id. */
export const peerToBytes: (text: PeerId) => Uint8Array = rememberingText((text) => {
  const bytes = base58btc.baseDecode(bounded(text, 2 * PEER_ID_BYTES_MAX))
  decodeMultihash(bytes)
  return bytes
})

export const LIBP2P_KEY = 0x72

/** The canonical text of a peer id that is written as such, or as the CID of a key. Throws BAD_REQUEST with Go's words. */
export const parsePeerId: (text: string) => PeerId = rememberingText((text) => {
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
export const multiaddrFromBytes: (bytes: Uint8Array) => MultiaddrText = remembering((bytes) => {
  if (bytes.length === 0) throw new Error('empty multiaddr')
  return multiaddr(bounded(bytes, MULTIADDR_BYTES_MAX)).toString()
})

const readMultiaddr = (text: string): Multiaddr => {
  checkLength(text)
  if (!text.startsWith('/')) throw new TypeError('must begin with /')
  return multiaddr(text)
}

/** Do not change the result: it is kept. Throws if the text is not a multiaddress. */
export const multiaddrToBytes: (text: MultiaddrText) => Uint8Array = rememberingText(
  (text) => readMultiaddr(text).bytes,
)

/** Throws BAD_REQUEST with Go's words. */
export const parseMultiaddr = (text: string): Multiaddr => {
  try {
    return readMultiaddr(text)
  } catch (cause) {
    const shown = JSON.stringify(text.slice(0, CHARACTERS_MAX))
    throw new ClusterError('BAD_REQUEST', { why: `failed to parse multiaddr ${shown}: ${errorText(cause)}` }, { cause })
  }
}
