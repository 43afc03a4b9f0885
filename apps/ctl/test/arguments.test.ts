import { CID_BASES, parseCid } from '@cluster/runtime/forms'
import { describe, expect, it } from 'vitest'
import { cidArgument, expireArgument, metadataArgument, modeArgument, pathArgument } from '../src/arguments.ts'
import { peerArgument } from '../src/peer-arguments.ts'

const V0 = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const V1 = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const PEER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'

describe('a CID', () => {
  it.each([V0, V1, V1.toUpperCase(), 'zb2rhe5P4gXftAwvA4eXQ5HJwsER2owDyS9sKaQRRVQPn93bA'])('may be %s', (cid) => {
    expect(cidArgument(cid)).toBe(cid)
  })

  it.each(['bafkqaaa', 'bafkqabdunfxhs', 'baguqeaacpn6q', V1])(
    'may be %s in every base that the peer accepts',
    (cid) => {
      for (const text of CID_BASES.map(({ encoder }) => encoder.encode(parseCid(cid).bytes)))
        expect(cidArgument(text)).toBe(text)
      expect(pathArgument(cid)).toBe(`/ipfs/${cid}`)
    },
  )

  it.each(['keywords', 'baggage', 'metadata', 'uploaded', 'version', 'bafkqabdunfx'])('is not the word %s', (word) => {
    expect(() => cidArgument(word)).toThrow('is not a CID')
  })

  it.each([` ${V0}\n`, `/ipfs/${V0}`, `https://ipfs.io/ipfs/${V0}`, `${V0}/`])('is found in %j', (text) => {
    expect(cidArgument(text)).toBe(V0)
  })

  it.each([
    ['', 'invalid cid: cid too short'],
    ['x', 'invalid cid: cid too short'],
    ['notacid', 'invalid cid: selected encoding not supported'],
    ['Qmshort', 'invalid cid: selected encoding not supported'],
    ['bafk', 'invalid cid: "bafk" is not a CID'],
    [`${V0}/a`, 'invalid character "/" at position 47'],
    [V0.slice(0, -1), 'invalid cid: too short: 45 characters, expected 46'],
  ])('is not %o', (text, why) => {
    expect(() => cidArgument(text)).toThrow(why)
  })
})

describe('a path', () => {
  it.each([
    [V0, `/ipfs/${V0}`],
    [`${V0}/a/b`, `/ipfs/${V0}/a/b`],
    [`/ipfs/${V1}`, `/ipfs/${V1}`],
    [`/ipld/${V1}`, `/ipld/${V1}`],
    ['/ipns/example.com/a', '/ipns/example.com/a'],
    [`https://ipfs.io/ipfs/${V0}/a`, `/ipfs/${V0}/a`],
    [` /ipfs/${V1}/\n`, `/ipfs/${V1}`],
  ])('may be %s', (text, path) => {
    expect(pathArgument(text)).toBe(path)
  })

  it.each([
    [undefined, 'invalid path "/ipfs/": path does not have enough components'],
    ['/ipfs', 'path does not have enough components'],
    ['https://example.com/', 'is not a CID, a path or a gateway URL. Fix: for a site with a DNSLink'],
    ['/x/y', 'path does not have enough components'],
    ['notacid', 'invalid path "/ipfs/notacid": invalid cid: selected encoding not supported'],
  ])('is not %o', (text, why) => {
    expect(() => pathArgument(text)).toThrow(why)
  })
})

it('validates peer IDs', () => {
  expect(peerArgument(PEER)).toBe(PEER)
  expect(peerArgument(` ${V0} `)).toBe(V0)
  expect(() => peerArgument('x')).toThrow('failed to parse peer ID: invalid cid: cid too short')
})

it('metadata are split at the first =', () => {
  expect(metadataArgument(['a=b=c', '=d', 'e='])).toEqual({ a: 'b=c', '': 'd', e: '' })
  expect(() => metadataArgument(['a=b', 'c'])).toThrow('metadata were not in the format key=value')
})

it('an expiry is a duration from now', () => {
  expect(expireArgument('', 1)).toBeUndefined()
  expect(expireArgument('1m1.5s', 1_000)).toBe(62_500_000_000n)
  expect(() => expireArgument('soon', 0)).toThrow('time: invalid duration "soon"')
})

it('rejects a misspelt "direct", which would otherwise pin recursively', () => {
  expect(['direct', ' Direct', 'recursive', 'bogus', ''].map(modeArgument)).toEqual([
    'direct',
    'direct',
    'recursive',
    'recursive',
    'recursive',
  ])
  expect(() => modeArgument('dirct')).toThrow('"dirct": did you mean direct?')
})
