import { hash } from 'node:crypto'
import { ClusterError } from '@cluster/interface'
import { isIdentity } from '@cluster/interface/forms'
import { blake2b } from '@noble/hashes/blake2.js'
import { blake3 } from '@noble/hashes/blake3.js'
import { keccak_256, keccak_512 } from '@noble/hashes/sha3.js'
import type { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import type { MultihashDigest } from 'multiformats/hashes/interface'

type Hash = (data: Uint8Array) => Uint8Array
const native =
  (algorithm: string): Hash =>
  (data) =>
    hash(algorithm, data, 'buffer')

/** The hash functions of blocks, by their multicodec. Content can be added with all of these. */
const FUNCTIONS: Readonly<Record<number, Hash>> = {
  17: native('sha1'),
  18: native('sha256'),
  19: native('sha512'),
  20: native('sha3-512'),
  21: native('sha3-384'),
  22: native('sha3-256'),
  23: native('sha3-224'),
  27: keccak_256,
  29: keccak_512,
  30: blake3,
  45600: (data) => blake2b(data, { dkLen: 32 }),
  45616: (data) => blake2b(data, { dkLen: 48 }),
  45632: native('blake2b512'),
  45664: native('blake2s256'),
}
/** Bytes. Shorter digests can be forged. Go's verifcid has the same limit. */
const MIN_DIGEST = 20

const digestOf = (code: number, data: Uint8Array, length: number): Uint8Array => {
  const digest = FUNCTIONS[code]
  if (digest === undefined) {
    throw new ClusterError('BAD_REQUEST', { why: `unknown hash function 0x${code.toString(16)} in a CID` })
  }
  return digest(data).subarray(0, length)
}

/** Whether `isDataOf` can check blocks of this CID. */
export const hasKnownHash = ({ multihash: { code } }: CID): boolean => code === 0 || Object.hasOwn(FUNCTIONS, code)

/** Whether the data matches the hash in the CID. Throws BAD_REQUEST if the hash function is not known. */
export const isDataOf = (cid: CID, data: Uint8Array): boolean => {
  const { code, digest } = cid.multihash
  if (isIdentity(cid)) return Buffer.compare(data, digest) === 0
  return digest.length >= MIN_DIGEST && Buffer.compare(digestOf(code, data, digest.length), digest) === 0
}

/** Undefined if the hash function is not known, or a digest of `size` bytes would prove nothing. */
export const multihashOf = (data: Uint8Array, code: number, size: number): MultihashDigest | undefined =>
  Object.hasOwn(FUNCTIONS, code) && size >= MIN_DIGEST ? Digest.create(code, digestOf(code, data, size)) : undefined
