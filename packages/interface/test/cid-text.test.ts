import { expect, it } from 'vitest'
import { cidTypoHint, isCommonCid } from '../src/cid-text.ts'

const V0 = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const V1 = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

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
