import { createHmac, generateKeyPairSync, sign } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { issuerOf, issueToken, verifyToken } from '../src/http/json-web-token.ts'

const NOW_MS = 2_000_000
const PEM = '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----'

const unsigned = (alg: string, claims: object) =>
  [{ alg, typ: 'JWT' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
const signed = (text: string, key: string) => `${text}.${createHmac('sha256', key).update(text).digest('base64url')}`

it('verifies the tokens that it issues, whatever the password looks like', async () => {
  const keyLike = fc.constantFrom(PEM, PEM.replaceAll('PUBLIC', 'PRIVATE'), '{"kty":"RSA"}', ' ', '\0', 'pässword')
  const passwords = fc.oneof(fc.string({ minLength: 1 }), keyLike)
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.constant('zoë')), passwords, (user, password) => {
      const token = issueToken(user, password)
      expect([issuerOf(token), verifyToken(token, password, NOW_MS)]).toEqual([user, { expires: false }])
    }),
  )
})

it.each(['none', 'None', 'RS256', 'HS512', ''])(
  'rejects the algorithm %j with no signature, or that of HS256',
  (alg) => {
    const text = unsigned(alg, { iss: 'ada' })
    for (const password of ['right', ''])
      for (const token of [text, `${text}.`, signed(text, password)])
        expect(verifyToken(token, password, NOW_MS)).toBeUndefined()
  },
)

it('never takes a password for a public key', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const text = unsigned('EdDSA', { iss: 'ada' })
  const token = `${text}.${sign(null, Buffer.from(text), privateKey).toString('base64url')}`
  expect(verifyToken(token, String(publicKey.export({ type: 'spki', format: 'pem' })), NOW_MS)).toBeUndefined()
})

it('rejects every token of a user without a password', () => {
  const text = unsigned('HS256', { iss: 'ada' })
  for (const token of [`${text}.`, signed(text, '')]) expect(verifyToken(token, '', NOW_MS)).toBeUndefined()
})

it.each<readonly [object, unknown]>([
  [{ exp: 2_001, nbf: 2_000, iat: 2_000 }, { expires: true }],
  ...[{ exp: 2_000 }, { exp: 0 }, { nbf: 2_001 }, { iat: 2_001 }, { exp: '2001' }, { exp: null }, { iat: '1' }].map(
    (claims) => [claims, undefined] as const,
  ),
])('checks the times %j against the given clock', (claims, expected) => {
  expect(verifyToken(signed(unsigned('HS256', claims), 'right'), 'right', NOW_MS)).toEqual(expected)
})

it('finds no user in malformed text, and rejects it', async () => {
  const texts = fc.array(fc.oneof(fc.string(), fc.constantFrom('e30', 'bnVsbA', 'W10')), { maxLength: 4 })
  await fc.assert(
    fc.property(texts, (parts) => {
      expect([issuerOf(parts.join('.')), verifyToken(parts.join('.'), 'right', NOW_MS)]).toEqual([undefined, undefined])
    }),
  )
})
