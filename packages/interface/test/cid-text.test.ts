import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { cidIn, cidTypoHint, contentPath, isCommonCid } from '../src/cid-text.ts'

const V0 = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const V1 = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const SPACES = [' ', '\t', '\r\n', '\u00a0', '\ufeff', '\u200b']

describe('what people copy', () => {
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

  it('is a CID if there is nothing behind it', () => {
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
  [V0.toUpperCase(), 'its letters have lost their case, which is a part of it: copy it again'],
  [V0.toLowerCase(), 'its letters have lost their case, which is a part of it: copy it again'],
  ['12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN', 'it is the ID of a peer'],
  [`#${V1}`, 'it begins with "#", which no CID does'],
  [V0.replace('U', '0'), 'it has "0" at 7, which no such CID has'],
  [V0.slice(0, -2), 'it is cut short: 44 characters of 46'],
  [`${V0}a`, 'it is too long: 47 characters, and not 46'],
  [V1.slice(0, -1), 'it is cut short: 58 characters of 59'],
  [V1.replace('7', '1'), 'it has "1" at 48, which no such CID has'],
  [`${V1},`, 'it has "," at 60, which no such CID has'],
  [`${V1.slice(0, 9)}\u200b${V1.slice(9)}`, 'it has U+200B at 10, which no such CID has'],
  [V1.toUpperCase().slice(0, -2), 'it is cut short: 57 characters of 59'],
  [`${V1.slice(0, 30)}${V1.slice(30).toUpperCase()}`, 'it has "C" at 32, which no such CID has'],
  ['notacid', undefined],
  ['QmNo', undefined],
  ['a-long-name-of-something-else', undefined],
])('of %s is said: %s', (text, slip) => {
  expect(cidTypoHint(text)).toBe(slip)
  expect(isCommonCid(text)).toBe(false)
})
