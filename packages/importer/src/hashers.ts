import { hash } from 'node:crypto'
import { ClusterError } from '@cluster/interface'
import { blake2b, blake2s } from '@noble/hashes/blake2.js'
import { blake3 } from '@noble/hashes/blake3.js'
import { keccak_256, keccak_512 } from '@noble/hashes/sha3.js'
import { create, type Digest } from 'multiformats/hashes/digest'

export interface Hasher {
  readonly code: number
  digest(data: Uint8Array): Digest<number, number>
}

const native = (code: number, algorithm: string): Hasher => ({
  code,
  digest: (data) => create(code, hash(algorithm, data, 'buffer')),
})
const pure = (code: number, digest: (data: Uint8Array) => Uint8Array): Hasher => ({
  code,
  digest: (data) => create(code, digest(data)),
})

/** The hash functions supported for adding content, by their name in the multihash table. */
const HASHERS: Readonly<Record<string, Hasher>> = {
  sha1: native(0x11, 'sha1'),
  'sha2-256': native(0x12, 'sha256'),
  'sha2-512': native(0x13, 'sha512'),
  'sha3-512': native(0x14, 'sha3-512'),
  'sha3-384': native(0x15, 'sha3-384'),
  'sha3-256': native(0x16, 'sha3-256'),
  'sha3-224': native(0x17, 'sha3-224'),
  'keccak-256': pure(0x1b, keccak_256),
  'keccak-512': pure(0x1d, keccak_512),
  blake3: pure(0x1e, blake3),
  'blake2b-256': pure(0xb220, (data) => blake2b(data, { dkLen: 32 })),
  'blake2b-384': pure(0xb230, (data) => blake2b(data, { dkLen: 48 })),
  'blake2b-512': pure(0xb240, (data) => blake2b(data, { dkLen: 64 })),
  'blake2s-256': pure(0xb260, (data) => blake2s(data, { dkLen: 32 })),
}

/** Throws BAD_REQUEST for an unknown name. */
export function hasherNamed(name: string): Hasher {
  const lower = name.toLowerCase()
  const hasher = Object.hasOwn(HASHERS, lower) ? HASHERS[lower] : undefined
  if (hasher === undefined) {
    const why = `hash function name not known: ${JSON.stringify(name)} is not one of ${Object.keys(HASHERS).join(', ')}`
    throw new ClusterError('BAD_REQUEST', { why })
  }
  return hasher
}

const BY_CODE = new Map(Object.values(HASHERS).map((hasher) => [hasher.code, hasher]))
export const hasherOfCode = (code: number): Hasher | undefined => BY_CODE.get(code)
