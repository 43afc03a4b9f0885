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
import { ChaCha20Poly1305, newInstance } from '@chainsafe/as-chacha20poly1305'
import { type ICryptoInterface, noise, pureJsCrypto } from '@chainsafe/libp2p-noise'
import { Uint8ArrayList } from 'uint8arraylist'
import { inPlaceDecryption } from './chacha-in-place.ts'

type Bytes = Uint8Array | Uint8ArrayList

const ALGORITHM = 'chacha20-poly1305'
const TAG_BYTES = 16
const OPTIONS = { authTagLength: TAG_BYTES }

/**
 * Messages of at least this size use OpenSSL. For shorter ones, such as a raft log entry, WebAssembly is faster,
 * because OpenSSL needs a new cipher object per message.
 */
const NATIVE_FROM_BYTES = 1_200
/** Only messages of at least this size are decrypted in place, so that a peer without bulk traffic need not load it. */
const IN_PLACE_FROM_BYTES = 32 * 1024
const wasmCipher = new ChaCha20Poly1305(newInstance())

/**
 * Caches the KeyObject for each key. If Node is given a key as raw bytes, it imports the key again for every message,
 * which takes 18 µs.
 */
const keys = new WeakMap<Uint8Array, KeyObject>()
const keyOf = (bytes: Uint8Array): KeyObject => {
  const known = keys.get(bytes)
  if (known !== undefined) return known
  const key = createSecretKey(bytes)
  keys.set(bytes, key)
  return key
}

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

/**
 * Crypto primitives for noise, using OpenSSL or libsodium where they are faster. libp2p-noise also has a native implementation, but it
 * imports the key again for every message.
 */
export const noiseCrypto: ICryptoInterface = {
  getHKDF: pureJsCrypto.getHKDF,
  hashSHA256: (data) => createHash('sha256').update(data.subarray()).digest(),
  generateX25519KeyPair: () => keyPairOf(randomBytes(32)),
  generateX25519KeyPairFromSeed: keyPairOf,
  generateX25519SharedKey: (own, other) =>
    diffieHellman({ privateKey: privateKeyOf(own), publicKey: publicKeyOf(other) }),

  chaCha20Poly1305Encrypt(text, nonce, aad, key) {
    if (text.byteLength < NATIVE_FROM_BYTES) return wasmCipher.seal(key, nonce, text.subarray(), aad)
    const cipher = createCipheriv(ALGORITHM, keyOf(key), nonce, OPTIONS)
    cipher.setAAD(aad, { plaintextLength: text.byteLength })
    const out = new Uint8ArrayList()
    for (const part of partsOf(text)) out.append(cipher.update(part))
    cipher.final()
    out.append(cipher.getAuthTag())
    return out
  },

  chaCha20Poly1305Decrypt(text, nonce, aad, key, into) {
    if (text.byteLength < NATIVE_FROM_BYTES) {
      const opened = wasmCipher.open(key, nonce, text.subarray(), aad, into)
      if (opened === null) throw new Error('message authentication failed')
      return opened
    }
    const end = text.byteLength - TAG_BYTES
    const parts = partsOf(text instanceof Uint8Array ? text.subarray(0, end) : text.sublist(0, end))
    const decrypt = end >= IN_PLACE_FROM_BYTES ? inPlaceDecryption() : undefined
    if (decrypt !== undefined && into?.length === end) {
      let at = 0
      for (const part of parts) {
        into.set(part, at)
        at += part.length
      }
      decrypt(into, text.subarray(end), nonce, aad, key)
      return into
    }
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
