import { expect, it } from 'vitest'
import { PinKey, pinHasText, pinOf } from '../src/index.ts'

const V0 = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const V1 = 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354'

it.each([V0, V1])('a search finds %s by its beginning, but not by its middle or its end', (cid) => {
  const finds = (text: string) => pinHasText(pinOf(cid), text)
  expect([cid, cid.slice(0, 10), cid.slice(0, 14).toUpperCase()].map(finds)).toEqual([true, true, true])
  expect([cid.slice(1), cid.slice(12, 14), cid.slice(-12)].map(finds)).toEqual([false, false, false])
})

it.each(['b', 'baf', 'bafybeic', 'q', 'Qm', 'QmU'])(
  'a search for %j, with which many CIDs begin, finds none',
  (text) => {
    expect([V0, V1].filter((cid) => pinHasText(pinOf(cid), text))).toEqual([])
  },
)

it("a search covers a user's metadata, but not the cluster's, which repeats the CID", () => {
  const pin = pinOf(V1, { metadata: { [PinKey.requestedBy]: `${V1} admin`, [PinKey.search]: 'auto', team: 'Sales' } })
  expect(['team', 'sal', 'cds', 'auto', 'pin'].filter((text) => pinHasText(pin, text))).toEqual(['team', 'sal'])
  expect(pinHasText(pin, PinKey.search)).toBe(true)
})

it.each([
  ['resume', 'Résumé', true],
  ['RÉSUMÉ', 'Re\u0301sume\u0301', true],
  ['istanbul', 'İstanbul', true],
  ['하', '한글', false],
  ['か', 'が', false],
  ['\u0301', 'notes', false],
])('a search for %j in the name %j is %s', (text, name, isFound) => {
  expect(pinHasText(pinOf(V1, { name }), text)).toBe(isFound)
})

it('a search covers the names of the uploaded files, but not the keys that hold them', () => {
  const pin = pinOf(V1, { metadata: { [PinKey.fileName]: 'Tax return.docx', [PinKey.fileList]: 'a.jpg/b.png' } })
  expect(['return', 'b.png', 'jpg/b', 'file'].filter((text) => pinHasText(pin, text))).toEqual(['return', 'b.png'])
})
