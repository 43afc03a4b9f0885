import * as fc from 'fast-check'
import { base36 } from 'multiformats/bases/base36'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { expect, it } from 'vitest'
import { dnsLinkIn } from '../src/names/dnslink.ts'
import { type NamePath, parseNamePath } from '../src/names/path.ts'

const PATH = '/ipfs/QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'

it('gives every spelling of a key the same root', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 36, maxLength: 36 }), (bytes) => {
      const key = CID.createV1(0x72, identity.digest(bytes))
      const root = key.toString(base36)
      for (const text of [root, key.toString(), base58btc.baseEncode(key.multihash.bytes)])
        expect(parseNamePath(`/ipns/${text}/a`)).toEqual({ kind: 'key', root, segments: ['a'] })
    }),
  )
})

it('writes a domain in lower-case ASCII', () => {
  expect(parseNamePath('/ipns/A_b.Bücher.test./')).toEqual({
    kind: 'domain',
    root: 'a_b.xn--bcher-kva.test',
    segments: [],
  })
})

it.each(['', 'k51mistyped', 'a..test', 'a.test?b', 'a.test&b', 'a.test/../b.test', `${'a'.repeat(64)}.test`])(
  'refuses the name "%s"',
  (name) => expect(() => parseNamePath(`/ipns/${name}`)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST' })),
)

it('either refuses a name, or parses it to a stable root that needs no escaping', async () => {
  const piece = fc.oneof(fc.domain(), fc.string({ unit: 'binary', maxLength: 2 }), fc.constantFrom(...'/.&%'))
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 4 }), (pieces) => {
      let parsed: NamePath
      try {
        parsed = parseNamePath(`/ipns/${pieces.join('')}`)
      } catch (err) {
        expect(err).toMatchObject({ code: 'BAD_REQUEST' })
        return
      }
      expect(encodeURIComponent(parsed.root)).toBe(parsed.root)
      expect(parseNamePath(['/ipns', parsed.root, ...parsed.segments].join('/'))).toEqual(parsed)
    }),
  )
})

it('finds a DNSLink among other records, however it is split', async () => {
  const link = `dnslink=${PATH}/a`
  const prefix = fc.constantFrom('', 'dnslink=', 'dnslink=/hyper/', 'dnslink=/ipfs/!', ` ${link}`, `${link}é`)
  const others = fc.array(fc.tuple(prefix, fc.string()))
  await fc.assert(
    fc.property(others, others, fc.nat(link.length), (before, after, at) => {
      expect(dnsLinkIn('host', [...before, [link.slice(0, at), link.slice(at)], ...after])).toBe(`${PATH}/a`)
      expect(() => dnsLinkIn('host', before)).toThrow('host has no DNSLink')
    }),
  )
})

it('refuses DNSLinks that contradict each other', () => {
  expect(() => dnsLinkIn('host', [[`dnslink=${PATH}`], ['dnslink=/ipns/a.test']])).toThrow('Remove all but one')
})
