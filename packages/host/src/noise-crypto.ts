import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  diffieHellman,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import { type ICryptoInterface, noise, pureJsCrypto } from '@chainsafe/libp2p-noise'
import { Uint8ArrayList } from 'uint8arraylist'

type Bytes = Uint8Array | Uint8ArrayList

const ALGORITHM = 'chacha20-poly1305'
const TAG_BYTES = 16
const OPTIONS = { authTagLength: TAG_BYTES }

/**
 * Caches the KeyObject for each key. If Node is given a key as raw bytes, it imports the key again for every message,
 * which takes 18 µs.
 */
const keys = new WeakMap<Uint8Array, KeyObject>()
const keyOf = (bytes: Uint8Array): KeyObject => keys.getOrInsertComputed(bytes, createSecretKey)

const partsOf = (bytes: Bytes): Iterable<Uint8Array> => (bytes instanceof Uint8Array ? [bytes] : bytes)

/** The DER prefixes of a 32-byte X25519 key in the formats that Node reads (SPKI and PKCS #8). */
const PUBLIC_PREFIX = Buffer.from('302a300506032b656e032100', 'hex')
const PRIVATE_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex')
const publicKeyOf = (bytes: Bytes): KeyObject =>
  createPublicKey({ key: Buffer.concat([PUBLIC_PREFIX, bytes.subarray()]), type: 'spki', format: 'der' })
const privateKeyOf = (bytes: Bytes): KeyObject =>
  createPrivateKey({ key: Buffer.concat([PRIVATE_PREFIX, bytes.subarray()]), type: 'pkcs8', format: 'der' })
const keyPairOf = (privateKey: Uint8Array) => {
  const publicKey = createPublicKey(privateKeyOf(privateKey)).export({ type: 'spki', format: 'der' })
  return { privateKey, publicKey: publicKey.subarray(PUBLIC_PREFIX.length) }
}

/** Crypto primitives for noise, from OpenSSL. libp2p-noise uses OpenSSL too, but imports the key again for every message. */
export const noiseCrypto: ICryptoInterface = {
  getHKDF: pureJsCrypto.getHKDF,
  hashSHA256: (data) => createHash('sha256').update(data.subarray()).digest(),
  generateX25519KeyPair: () => keyPairOf(randomBytes(32)),
  generateX25519KeyPairFromSeed: keyPairOf,
  generateX25519SharedKey: (own, other) =>
    diffieHellman({ privateKey: privateKeyOf(own), publicKey: publicKeyOf(other) }),

  chaCha20Poly1305Encrypt(text, nonce, aad, key) {
    const cipher = createCipheriv(ALGORITHM, keyOf(key), nonce, OPTIONS)
    cipher.setAAD(aad, { plaintextLength: text.byteLength })
    const out = new Uint8ArrayList()
    for (const part of partsOf(text)) out.append(cipher.update(part))
    cipher.final()
    out.append(cipher.getAuthTag())
    return out
  },

  chaCha20Poly1305Decrypt(text, nonce, aad, key) {
    const end = text.byteLength - TAG_BYTES
    const parts = partsOf(text instanceof Uint8Array ? text.subarray(0, end) : text.sublist(0, end))
    const decipher = createDecipheriv(ALGORITHM, keyOf(key), nonce, OPTIONS)
    decipher.setAAD(aad, { plaintextLength: end })
    decipher.setAuthTag(text.subarray(end))
    const out = new Uint8ArrayList()
    for (const part of parts) out.append(decipher.update(part))
    decipher.final()
    return out
  },
}

/** libp2p-noise with the faster crypto primitives of `noiseCrypto`. */
export const fastNoise = (): ReturnType<typeof noise> => noise({ crypto: noiseCrypto })
