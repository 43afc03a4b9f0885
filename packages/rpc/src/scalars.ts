import type { CidText, MultiaddrText, PeerId, UnixNanos } from '@cluster/interface'
import { bytesView, type Codec, compactTime, mapped, nullable } from '@cluster/msgpack'
import {
  cidFromBytes,
  cidToBytes,
  multiaddrFromBytes,
  multiaddrToBytes,
  peerFromBytes,
  peerToBytes,
} from '@cluster/runtime/forms'

/**
 * Codecs for peer ids, CIDs, multiaddresses and times. They are binary on the wire (docs/internals/go/rpc.md#types) and strings
 * in the program. Nil means undefined. Empty bytes are an error, as in Go.
 */

/**
 * Maximum size of a binary CID, to bound memory use: the string form is even longer. Real CIDs have a few dozen bytes.
 */
const CID_BYTES_MAX = 1_024

const cidText = (bytes: Uint8Array): CidText => {
  if (bytes.length > CID_BYTES_MAX) throw new RangeError(`${bytes.length} bytes, at most ${CID_BYTES_MAX} are allowed`)
  return cidFromBytes(bytes)
}

const scalar = (text: (bytes: Uint8Array) => string, binary: (text: string) => Uint8Array): Codec<string | undefined> =>
  mapped(
    nullable(bytesView()),
    (value) => (value === undefined ? undefined : text(value)),
    (value) => (value === undefined ? undefined : binary(value)),
    (value) => value === undefined,
  )

/** Uses the empty string in place of `undefined`. */
const orEmpty = (inner: Codec<string | undefined>): Codec<string> =>
  mapped(
    inner,
    (value) => value ?? '',
    (value) => (value === '' ? undefined : value),
    (value) => value === '',
  )

/** Throws if the value is missing. */
const required = (inner: Codec<string | undefined>, what: string): Codec<string> =>
  mapped(
    inner,
    (value) => {
      if (value === undefined) throw new Error(`${what} is missing`)
      return value
    },
    (value) => value,
  )

/** A peer id; undefined for none. */
export const maybePeerId = (): Codec<PeerId | undefined> => scalar(peerFromBytes, peerToBytes)
/** A peer id; empty for none. */
export const peerId = (): Codec<PeerId> => orEmpty(maybePeerId())
export const requiredPeerId = (): Codec<PeerId> => required(maybePeerId(), 'the peer id')

/** A CID; undefined for none. */
export const maybeCid = (): Codec<CidText | undefined> => scalar(cidText, cidToBytes)
/** A CID; empty for none. */
export const cid = (): Codec<CidText> => orEmpty(maybeCid())
export const requiredCid = (): Codec<CidText> => required(maybeCid(), 'the CID')

export const multiaddr = (): Codec<MultiaddrText> =>
  required(scalar(multiaddrFromBytes, multiaddrToBytes), 'the multiaddress')

/** Nanoseconds since the unix epoch; undefined for Go's zero time. */
export const time = (): Codec<UnixNanos | undefined> => compactTime()
