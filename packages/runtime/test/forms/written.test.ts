import { base32 } from 'multiformats/bases/base32'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import { decode } from 'multiformats/hashes/digest'
import { describe, expect, it } from 'vitest'
import { canonicalCid, cidToBytes } from '../../src/forms/cid.ts'
import { multiaddrToBytes, parseMultiaddr, parsePeerId, peerFromBytes, peerToBytes } from '../../src/forms/ids.ts'
import { parseCid } from '../../src/forms/read-cid.ts'

const CANONICAL = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

describe('a CID', () => {
  it.each([
    ['base32 in capitals', CANONICAL.toUpperCase()],
    ['base32 with some capitals', CANONICAL.replace('akisc', 'AkiSC')],
    ['base32 with padding', `${CANONICAL}=`],
    ['base16', `f${Buffer.from(CID.parse(CANONICAL).bytes).toString('hex')}`],
    ['base36', CID.parse(CANONICAL).toString(base36)],
    ['base64', `m${Buffer.from(CID.parse(CANONICAL).bytes).toString('base64').replace(/=+$/, '')}`],
  ])('in %s is the same CID, as text and as bytes', (_, text) => {
    expect(canonicalCid(text)).toBe(CANONICAL)
    expect(cidToBytes(text)).toEqual(CID.parse(CANONICAL).bytes)
    expect(parseCid(text).toString()).toBe(CANONICAL)
  })

  it.each([
    ['bafkreigh2akiscaildcqabsyg3', 'invalid cid: too short: 27 characters, expected 59'],
    ['b', 'invalid cid: cid too short'],
    ['!afkrei', 'invalid cid: selected encoding not supported'],
    ['undefined', 'invalid cid: "undefined" is not a CID'],
    [`z${'2'.repeat(20_000)}`, 'invalid cid: too long: 20001 characters, the maximum is 1024'],
  ])('that is invalid is rejected with a reason: %.30s', (text, message) => {
    for (const read of [canonicalCid, cidToBytes]) {
      expect(() => read(text)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST', message }))
    }
  })
})

describe('a peer id', () => {
  const peer = '12D3KooWGRYZDHBembyGJQqQ6WgLqJWYNjnECJwGBnCg8vbCeo8F'
  const key = CID.createV1(0x72, decode(peerToBytes(peer)))

  it.each([
    ['itself', peer],
    ['the CID of its key', key.toString(base32)],
    ['that CID in base36, as Kubo writes it', key.toString(base36)],
  ])('is read from %s', (_, text) => {
    expect(parsePeerId(text)).toBe(peer)
  })

  it('round-trips through bytes', () => {
    expect(peerFromBytes(peerToBytes(peer))).toBe(peer)
  })

  it('cannot be a content CID', () => {
    expect(() => parsePeerId(CANONICAL)).toThrow(`failed to parse peer ID: can't convert CID of type 85 to a peer ID`)
  })
})

describe('a multiaddress', () => {
  it('round-trips through bytes', () => {
    const text = '/ip4/127.0.0.1/tcp/9096'
    expect(parseMultiaddr(text).toString()).toBe(text)
    expect(multiaddrToBytes(text)).toEqual(parseMultiaddr(text).bytes)
  })

  it('must start with a slash', () => {
    const wrong = 'failed to parse multiaddr "localhost:9096": must begin with /'
    expect(() => parseMultiaddr('localhost:9096')).toThrow(
      expect.objectContaining({ code: 'BAD_REQUEST', message: wrong }),
    )
  })
})
