import { plainPath, rootOf } from '@cluster/connector-kit'
import { canonicalCid } from '@cluster/runtime/forms'
import { describe, expect, it } from 'vitest'

const V0 = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const V1 = 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq'

it.each([
  [V0, V0],
  [V1, V1],
  [V1.toUpperCase(), V1],
  ['zb2rhe5P4gXftAwvA4eXQ5HJwsER2owDyS9sKaQRRVQPn93bA', 'bafkreidon73zkcrwdb5iafqtijxildoonbwnpv7dyd6ef3qdgads2jc4su'],
  ['bafkqaaa', 'bafkqaaa'],
  [V0.slice(0, -1), undefined],
  [V1.slice(0, -1), undefined],
  [V1.slice(0, -10), undefined],
  ['baxx', undefined],
  ['', undefined],
])('the canonical form of %s is %s', (text, expected) => {
  if (expected === undefined) expect(() => canonicalCid(text)).toThrow()
  else expect(canonicalCid(text)).toBe(expected)
})

describe('content paths', () => {
  it.each([
    [V1, `/ipfs/${V1}`, V1],
    [`/ipfs/${V1}/`, `/ipfs/${V1}`, V1],
    [`/ipfs/${V1.toUpperCase()}`, `/ipfs/${V1}`, V1],
    [`/ipfs/${V1}/a/b`, `/ipfs/${V1}/a/b`, undefined],
    [`${V1}/a`, `/ipfs/${V1}/a`, undefined],
    [`/ipld/${V1}`, `/ipld/${V1}`, V1],
    ['/ipns/example.com', '/ipns/example.com', undefined],
  ])('%s is %s', (text, path, cid) => {
    expect(plainPath(text)).toEqual({ path, cid })
  })

  it.each(['', '/', '/ipfs', '/ipfs/', '/ipfs/x', '/nonsense/x', 'x/y'])('%j is invalid', (text) => {
    expect(() => plainPath(text)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST' }))
  })

  it('must resolve to immutable content', () => {
    expect(rootOf(`/ipfs/${V1}`)).toBe(V1)
    expect(() => rootOf('/ipns/example.com')).toThrow(expect.objectContaining({ code: 'IPFS_FAILED' }))
  })
})
