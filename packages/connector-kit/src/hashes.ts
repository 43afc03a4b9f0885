import { createHash, hash } from 'node:crypto'
import { ClusterError } from '@cluster/interface'
import { isIdentity } from '@cluster/runtime/forms'
import { blake2b, blake2s } from '@noble/hashes/blake2.js'
import { blake3 } from '@noble/hashes/blake3.js'
import { keccak_224, keccak_256, keccak_384, keccak_512 } from '@noble/hashes/sha3.js'
import type { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import type { MultihashDigest } from 'multiformats/hashes/interface'

/** `length` is the digest size in bytes. Only extendable-output functions use it. */
type Hash = (data: Uint8Array, length: number) => Uint8Array
interface HashFunction {
  readonly hash: Hash
  /** Maximum digest size in bytes. A CID may contain a truncated digest. */
  readonly maxLength: number
}

/** Digest size limits in bytes, as in Go's verifcid. Shorter digests can be forged. */
const MIN_DIGEST = 20
const MAX_DIGEST = 128
/** The multicodec code of a BLAKE2 hash function is this base value plus the digest size in bytes. */
const BLAKE2B = 0xb200
const BLAKE2S = 0xb240

const fixed = (maxLength: number, digest: (data: Uint8Array) => Uint8Array): HashFunction => ({
  maxLength,
  hash: (data) => digest(data),
})
const native = (maxLength: number, algorithm: string) => fixed(maxLength, (data) => hash(algorithm, data, 'buffer'))
const extendable = (hash: Hash): HashFunction => ({ maxLength: MAX_DIGEST, hash })
const blake2 = (base: number, maxLength: number, digest: typeof blake2b | typeof blake2s): [number, HashFunction][] =>
  Array.from({ length: maxLength - MIN_DIGEST + 1 }, (_, i) => MIN_DIGEST + i).map((dkLen) => [
    base + dkLen,
    fixed(dkLen, (data) => digest(data, { dkLen })),
  ])

/** All hash functions that Kubo accepts, by multicodec. */
const FUNCTIONS: ReadonlyMap<number, HashFunction> = new Map([
  [0x11, native(20, 'sha1')],
  [0x12, native(32, 'sha256')],
  [0x13, native(64, 'sha512')],
  [0x14, native(64, 'sha3-512')],
  [0x15, native(48, 'sha3-384')],
  [0x16, native(32, 'sha3-256')],
  [0x17, native(28, 'sha3-224')],
  [0x19, extendable((data, outputLength) => createHash('shake256', { outputLength }).update(data).digest())],
  [0x1a, fixed(28, keccak_224)],
  [0x1b, fixed(32, keccak_256)],
  [0x1c, fixed(48, keccak_384)],
  [0x1d, fixed(64, keccak_512)],
  [0x1e, extendable((data, dkLen) => blake3(data, { dkLen }))],
  [0x56, fixed(32, (data) => hash('sha256', hash('sha256', data, 'buffer'), 'buffer'))],
  ...blake2(BLAKE2B, 63, blake2b),
  [BLAKE2B + 64, native(64, 'blake2b512')],
  ...blake2(BLAKE2S, 31, blake2s),
  [BLAKE2S + 32, native(32, 'blake2s256')],
])

/** Returns undefined if the function is unknown, or if the digest length is unsupported or too short to be secure. */
const functionFor = (code: number, length: number): Hash | undefined => {
  const known = FUNCTIONS.get(code)
  return known !== undefined && length >= MIN_DIGEST && length <= known.maxLength ? known.hash : undefined
}
const digestOf = (data: Uint8Array, code: number, length: number): Uint8Array | undefined =>
  functionFor(code, length)?.(data, length).subarray(0, length)

/** Whether `isDataOf` can verify blocks with this CID. */
export const hasKnownHash = (cid: CID): boolean =>
  isIdentity(cid) || functionFor(cid.multihash.code, cid.multihash.size) !== undefined

/** Verifies the data against the CID's hash. Throws BAD_REQUEST for an unknown hash function. */
export const isDataOf = (cid: CID, data: Uint8Array): boolean => {
  const { code, digest } = cid.multihash
  if (isIdentity(cid)) return Buffer.compare(data, digest) === 0
  if (!FUNCTIONS.has(code)) {
    throw new ClusterError('BAD_REQUEST', { why: `unknown hash function 0x${code.toString(16)} in a CID` })
  }
  const found = digestOf(data, code, digest.length)
  return found !== undefined && Buffer.compare(found, digest) === 0
}

/** Hashes the data into a multihash. Returns undefined if the hash function or the digest size is not supported. */
export const multihashOf = (data: Uint8Array, code: number, size: number): MultihashDigest | undefined => {
  const digest = digestOf(data, code, size)
  return digest && Digest.create(code, digest)
}
