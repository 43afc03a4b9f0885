import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { arch, platform } from 'node:process'
import xsalsa20 from 'xsalsa20'

/**
 * Encrypts or decrypts `from` into `into`, which may be the same array. Each call continues the keystream where the
 * previous one stopped.
 */
export type StreamCipher = (into: Uint8Array, from: Uint8Array) => void

/** The libsodium functions used here, as `sodium-native` names them. */
interface Sodium {
  readonly crypto_stream_xor_STATEBYTES: number
  crypto_stream_xor_init(state: Uint8Array, nonce: Uint8Array, key: Uint8Array): void
  crypto_stream_xor_update(state: Uint8Array, into: Uint8Array, from: Uint8Array): void
}

const isSodium = (module: unknown): module is Sodium =>
  typeof module === 'object' &&
  module !== null &&
  'crypto_stream_xor_STATEBYTES' in module &&
  'crypto_stream_xor_init' in module &&
  'crypto_stream_xor_update' in module

/**
 * Loads libsodium, or returns undefined if there is no prebuilt binary for this platform. The binary is loaded
 * directly, because the package's own lookup takes 20 ms longer.
 */
export const loadSodium = (): Sodium | undefined => {
  const require = createRequire(import.meta.url)
  try {
    const folder = dirname(require.resolve('sodium-native/package.json'))
    const module: unknown = require(join(folder, 'prebuilds', `${platform}-${arch}`, 'sodium-native.node'))
    return isSodium(module) ? module : undefined
  } catch {
    return undefined
  }
}

/** XSalsa20 from libsodium: 0.4 ns per byte. */
export const nativeXsalsa20 = (sodium: Sodium, nonce: Uint8Array, key: Uint8Array): StreamCipher => {
  const state = new Uint8Array(sodium.crypto_stream_xor_STATEBYTES)
  sodium.crypto_stream_xor_init(state, nonce, key)
  return (into, from) => sodium.crypto_stream_xor_update(state, into, from)
}

/** XSalsa20 in WebAssembly, for all platforms: 2.8 ns per byte. */
export const portableXsalsa20 = (nonce: Uint8Array, key: Uint8Array): StreamCipher => {
  const cipher = xsalsa20(nonce, key)
  return (into, from) => void cipher.update(from, into)
}

let sodium: Sodium | 'none' | undefined

/** Returns the fastest XSalsa20 available on this platform. The first call loads libsodium, which takes 3 ms. */
export const createXsalsa20 = (nonce: Uint8Array, key: Uint8Array): StreamCipher => {
  sodium ??= loadSodium() ?? 'none'
  return sodium === 'none' ? portableXsalsa20(nonce, key) : nativeXsalsa20(sodium, nonce, key)
}
