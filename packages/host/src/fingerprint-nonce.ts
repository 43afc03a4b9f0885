import { createHash, randomBytes } from 'node:crypto'

/** Size of a private network nonce (docs/internals/go/network.md#private-network). */
export const NONCE_BYTES = 24
const FINGERPRINT_BYTES = 4
const MARK_BYTES = 8
const RANDOM_BYTES = NONCE_BYTES - FINGERPRINT_BYTES - MARK_BYTES

/** Returns 8 hexadecimal digits with which operators can compare the secrets of two peers without revealing them. */
export const secretFingerprint = (secret: Uint8Array): string =>
  createHash('sha256')
    .update('ipfs-cluster secret')
    .update(secret)
    .digest('hex')
    .slice(0, 2 * FINGERPRINT_BYTES)

/**
 * Creates a nonce from which another TypeScript peer can tell whether the secrets match. It consists of random bytes,
 * the fingerprint of the secret, and a checksum that marks the fingerprint as present. To Go peers it is an ordinary
 * nonce.
 *
 * This is safe:
 *
 * - Nonces must be unique per connection. 96 random bits are enough: after 2^32 connections with the same secret, the
 * probability of a collision is 2^-33.
 * - An eavesdropper could use the fingerprint to test guesses of the secret. The ciphertext already allows that, since
 * the start of the plaintext is known. The secret has 256 random bits and cannot be guessed.
 */
export function fingerprintNonce(fingerprint: string): Uint8Array {
  const payload = Buffer.concat([randomBytes(RANDOM_BYTES), Buffer.from(fingerprint, 'hex')])
  return Buffer.concat([payload, markOf(payload)])
}

/** Extracts the fingerprint from a nonce. Returns undefined if there is none, as with Go peers. */
export function fingerprintIn(nonce: Uint8Array): string | undefined {
  const payload = Buffer.from(nonce.subarray(0, NONCE_BYTES - MARK_BYTES))
  if (!markOf(payload).equals(nonce.subarray(payload.length))) return undefined
  return payload.toString('hex', RANDOM_BYTES)
}

const markOf = (payload: Uint8Array): Buffer =>
  createHash('sha256').update('ipfs-cluster nonce').update(payload).digest().subarray(0, MARK_BYTES)
