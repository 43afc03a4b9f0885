import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { ADDRESSES_MAX, createToken, parseToken, TOKEN_PREFIX } from '../../src/invitations/token.ts'

const host = fc.oneof(
  fc.ipV4().map((ip) => `/ip4/${ip}`),
  fc.ipV6().map((ip) => `/ip6/${ip}`),
  fc.domain().map((name) => `/dns4/${name}`),
)
const address = fc.tuple(host, fc.nat(65_535)).map(([name, port]) => `${name}/tcp/${port}`)
const claims = fc.record({
  peer: fc.stringMatching(/^12D3KooW[1-9a-k]{44}$/),
  cluster: fc.option(fc.stringMatching(/^[0-9a-f]{32}$/), { nil: undefined }),
  expiresAt: fc.integer({ min: 0, max: 4e12 }),
  addresses: fc.array(address, { minLength: 1, maxLength: ADDRESSES_MAX }),
})
const MALFORMED = expect.objectContaining({
  code: 'TOKEN_REFUSED',
  data: expect.objectContaining({ reason: 'malformed' }),
})

it('a token keeps its claims, needs no quoting in a shell, and is never repeated', async () => {
  await fc.assert(
    fc.property(claims, (given) => {
      const token = createToken(given)
      expect(parseToken(token)).toEqual(given)
      expect(token).toMatch(/^\w[\w-]+$/)
      expect(createToken(given)).not.toBe(token)
    }),
  )
})

it('any edit of a token is detected', async () => {
  await fc.assert(
    fc.property(claims, fc.nat(), fc.nat(3), fc.string({ maxLength: 3 }), (given, place, removed, inserted) => {
      const token = createToken(given)
      const at = place % (token.length + 1)
      const edited = token.slice(0, at) + inserted + token.slice(at + removed)
      fc.pre(edited !== token)
      expect(() => parseToken(edited)).toThrow(MALFORMED)
      expect(() => parseToken(token.slice(0, at % token.length))).toThrow(MALFORMED)
    }),
  )
})

it('a valid checksum does not excuse invalid claims', () => {
  const valid = { peer: 'p', cluster: undefined, expiresAt: 1, addresses: ['/ip4/127.0.0.1/tcp/1'] }
  for (const change of [{ addresses: [] }, { addresses: ['/unix/a'] }, { expiresAt: 9e15 }, { peer: '\x1b[2J' }])
    expect(() => parseToken(createToken({ ...valid, ...change }))).toThrow(MALFORMED)
  expect(() => parseToken(TOKEN_PREFIX)).toThrow(MALFORMED)
})
