import { createRequire } from 'node:module'
import { arch } from 'node:process'

/** Decrypts a ChaCha20-Poly1305 message over its ciphertext. Throws if the tag does not match. */
export type DecryptInPlace = (
  text: Uint8Array,
  tag: Uint8Array,
  nonce: Uint8Array,
  aad: Uint8Array,
  key: Uint8Array,
) => void

interface Sodium {
  crypto_aead_chacha20poly1305_ietf_decrypt_detached(
    into: Uint8Array,
    unused: null,
    from: Uint8Array,
    tag: Uint8Array,
    aad: Uint8Array,
    nonce: Uint8Array,
    key: Uint8Array,
  ): void
}

function load(): DecryptInPlace | 'none' {
  // Only on x64 is libsodium's ChaCha20 vectorized, and as fast as OpenSSL's.
  if (arch !== 'x64') return 'none'
  try {
    const sodium: Sodium = createRequire(import.meta.url)('sodium-native')
    return (text, tag, nonce, aad, key) =>
      sodium.crypto_aead_chacha20poly1305_ietf_decrypt_detached(text, null, text, tag, aad, nonce, key)
  } catch {
    return 'none'
  }
}

let loaded: ReturnType<typeof load> | undefined

/**
 * Returns libsodium's decryption, or undefined where it is missing or slow. Node's ciphers allocate a buffer for each
 * result, which costs the receiver of a large transfer a tenth of its CPU time. The first call takes 20 ms.
 */
export function inPlaceDecryption(): DecryptInPlace | undefined {
  loaded ??= load()
  return loaded === 'none' ? undefined : loaded
}
