import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { cidIn, cidTypoHint, contentPath, isCommonCid } from '../src/cid-text.ts'

const V0 = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const V1 = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const SPACES = [' ', '\t', '\r\n', '\u00a0', '\ufeff', '\u200b']

describe('pasted input', () => {
  it.each([
    [V0, `/ipfs/${V0}`],
    [` ${V1}\r\n`, `/ipfs/${V1}`],
    [`${V0}/a b/c`, `/ipfs/${V0}/a b/c`],
    [`/ipfs/${V1}/`, `/ipfs/${V1}/`],
    ['/ipns/example.com/a', '/ipns/example.com/a'],
    [`ipfs://${V1}/a`, `/ipfs/${V1}/a`],
    ['ipns://example.com', '/ipns/example.com'],
    [`https://ipfs.io/ipfs/${V0}/a?download=true#top`, `/ipfs/${V0}/a`],
    [`http://127.0.0.1:8080/ipfs/${V0}`, `/ipfs/${V0}`],
    [`https://${V1}.ipfs.dweb.link/a`, `/ipfs/${V1}/a`],
    [`http://${V1}.ipfs.localhost:8080/`, `/ipfs/${V1}/`],
    [`dweb:/ipfs/${V1}/a`, `/ipfs/${V1}/a`],
    [`ipfs/${V0}`, `/ipfs/${V0}`],
    [`ipfs:/ipfs/${V0}`, `/ipfs/${V0}`],
    ['https://example.com/index.html', undefined],
    ['https://example.com/ipfs/', undefined],
  ])('%j is the path %s', (text, path) => {
    expect(contentPath(text)).toBe(path)
  })

  it('is a CID if it has no subpath', () => {
    const before = fc.constantFrom('', '/ipfs/', 'ipfs://', 'https://ipfs.io/ipfs/')
    const space = fc.string({ unit: fc.constantFrom(...SPACES), maxLength: 3 })
    const marks = fc.constantFrom(
      ['', ''],
      ['"', '"'],
      ["'", "'"],
      ['`', '`'],
      ['<', '>'],
      ['“', '”'],
      ['„', '“'],
      ['(', ')'],
    )
    fc.assert(
      fc.property(
        fc.constantFrom(V0, V1),
        before,
        space,
        space,
        marks,
        fc.constantFrom('', '/'),
        (cid, start, a, b, [open, close], end) => {
          expect(cidIn(`${a}${open}${start}${cid}${end}${close}${b}`)).toBe(cid)
        },
      ),
    )
    for (const text of ['', 'notacid/a', `/ipfs/${V0}/a`, '/ipns/example.com', 'https://example.com/'])
      expect(cidIn(text)).toBe(text)
  })
})

it.each([
  [V0.toUpperCase(), 'a CIDv0 is case-sensitive, and this one was converted to a single case: copy it again'],
  [V0.toLowerCase(), 'a CIDv0 is case-sensitive, and this one was converted to a single case: copy it again'],
  ['12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN', 'this is a peer ID'],
  [`#${V1}`, 'a CID cannot start with "#"'],
  [V0.replace('U', '0'), 'invalid character "0" at position 7'],
  [V0.slice(0, -2), 'too short: 44 characters, expected 46'],
  [`${V0}a`, 'too long: 47 characters, expected 46'],
  [V1.slice(0, -1), 'too short: 58 characters, expected 59'],
  [V1.replace('7', '1'), 'invalid character "1" at position 48'],
  [`${V1},`, 'invalid character "," at position 60'],
  [`${V1.slice(0, 9)}\u200b${V1.slice(9)}`, 'invalid character U+200B at position 10'],
  [V1.toUpperCase().slice(0, -2), 'too short: 57 characters, expected 59'],
  [`${V1.slice(0, 30)}${V1.slice(30).toUpperCase()}`, 'invalid character "C" at position 32'],
  ['notacid', undefined],
  ['QmNo', undefined],
  ['a-long-name-of-something-else', undefined],
])('the hint for %s is: %s', (text, hint) => {
  expect(cidTypoHint(text)).toBe(hint)
  expect(isCommonCid(text)).toBe(false)
})
