import { pureJsCrypto } from '@chainsafe/libp2p-noise'
import { SeededRandom } from '@cluster/testkit'
import { Uint8ArrayList } from 'uint8arraylist'
import { expect, it } from 'vitest'
import { noiseCrypto } from '../src/noise-crypto.ts'

const random = new SeededRandom(1)
const [key, nonce, extra] = [random.bytes(32), random.bytes(12), new Uint8Array(0)]
const { chaCha20Poly1305Encrypt: encrypt, chaCha20Poly1305Decrypt: decrypt } = noiseCrypto
const flat = (bytes: { subarray(): Uint8Array }): Buffer => Buffer.from(bytes.subarray())

it.each([0, 1, 4_096, 65_519])('%i bytes are encrypted and decrypted as by libp2p-noise', (size) => {
  const text = random.bytes(size)
  const sealed = flat(encrypt(text, nonce, extra, key))
  expect(sealed.equals(flat(pureJsCrypto.chaCha20Poly1305Encrypt(text, nonce, extra, key)))).toBe(true)
  expect(flat(decrypt(sealed, nonce, extra, key)).equals(text)).toBe(true)
})

it.each([20, 4_000])('%i bytes are rejected if one was modified', (size) => {
  const sealed = flat(encrypt(random.bytes(size), nonce, extra, key))
  for (const at of [0, size, sealed.length - 1]) {
    const damaged = Buffer.from(sealed)
    damaged[at] = (damaged[at] ?? 0) ^ 1
    expect(() => decrypt(damaged, nonce, extra, key)).toThrow()
  }
})

it.each([0, 1, 40_000, 65_519, 65_530])(
  'a large message that arrives split at byte %i is decrypted and verified',
  (at) => {
    const text = random.bytes(65_519)
    const open = (sealed: Uint8Array) => {
      const list = new Uint8ArrayList(Buffer.from(sealed.subarray(0, at)), Buffer.from(sealed.subarray(at)))
      return flat(decrypt(list, nonce, extra, key))
    }
    const sealed = flat(encrypt(text, nonce, extra, key))
    expect(open(sealed).equals(text)).toBe(true)
    for (const changed of [0, sealed.length - 1])
      expect(() => open(sealed.with(changed, (sealed[changed] ?? 0) ^ 1))).toThrow()
  },
)

it.each([0, 1, 15])('%i bytes are rejected, because they cannot hold a tag', (size) => {
  for (const text of [new Uint8Array(size), new Uint8ArrayList(new Uint8Array(size))])
    expect(() => decrypt(text, nonce, extra, key)).toThrow()
})

it('derives the same keys as libp2p-noise', () => {
  const [own, other] = [noiseCrypto.generateX25519KeyPair(), pureJsCrypto.generateX25519KeyPair()]
  const shared = noiseCrypto.generateX25519SharedKey(own.privateKey, other.publicKey)
  expect(flat(shared)).toEqual(flat(pureJsCrypto.generateX25519SharedKey(other.privateKey, own.publicKey)))
  const seed = random.bytes(32)
  const [pair, expected] = [noiseCrypto, pureJsCrypto].map((crypto) => crypto.generateX25519KeyPairFromSeed(seed))
  expect(flat(pair?.publicKey ?? extra)).toEqual(flat(expected?.publicKey ?? extra))
  expect(flat(noiseCrypto.hashSHA256(seed))).toEqual(flat(pureJsCrypto.hashSHA256(seed)))
})
