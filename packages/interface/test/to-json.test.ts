import { deepStrictEqual } from 'node:assert'
import { jsonReplacer, pinOf, pinReader, revivePin, storedPinJson, withToJson } from '@cluster/interface'
import { describe, expect, it } from 'vitest'

const CID = 'bafkqabtimvwgy3yk'
const options = { name: 'greeting', expireAt: 1_900_000_000_123_456_789n, metadata: { toJSON: 'a key like any other' } }
const same = (text: string) => text

describe.each([
  ['pinOf with defaults', pinOf(CID)],
  ['pinOf with options', pinOf(CID, { ...options, shardSize: 2n ** 64n - 1n, pinUpdate: CID })],
  ['pinReader', pinReader({ cid: same, peer: same, address: same })(JSON.parse(storedPinJson(pinOf(CID, options))))],
  ['a spread copy', withToJson({ ...pinOf(CID), timestamp: 1n, reference: CID, size: 5 })],
])('a pin from %s', (_, pin) => {
  it('survives JSON.stringify and revivePin, repeatedly', () => {
    const revived = revivePin(JSON.parse(JSON.stringify(pin)))
    expect(revived).toStrictEqual(pin)
    expect(JSON.parse(JSON.stringify(revived))).toEqual(JSON.parse(JSON.stringify(pin)))
  })

  it('stays plain data that can be cloned and compared', () => {
    deepStrictEqual(structuredClone(pin), pin)
    expect(Object.keys(pin)).not.toContain('toJSON')
  })

  it('is written as jsonReplacer writes its copy', () => {
    expect(JSON.stringify([pin])).toBe(JSON.stringify([{ ...pin }], jsonReplacer))
  })
})

it('toJSON writes the current fields, with bigints as decimal strings', () => {
  const pin = pinOf(CID)
  pin.shardSize = 7n
  expect(JSON.parse(JSON.stringify(pin))).toMatchObject({ cid: CID, shardSize: '7', maxDepth: -1 })
})

it('withToJson covers the items of an array, maps and nested values', () => {
  const values = [{ peers: new Map([['a', { at: 1n }]]) }, new Map([['b', 2n]]), 'text', null]
  expect(JSON.stringify(withToJson(values))).toBe('[{"peers":{"a":{"at":"1"}}},{"b":"2"},"text",null]')
})

it('withToJson leaves frozen objects and those with their own toJSON unchanged', () => {
  expect(JSON.stringify(withToJson([Object.freeze({ a: 1 }), { toJSON: 1 }, new Date(0)]))).toBe(
    '[{"a":1},{"toJSON":1},"1970-01-01T00:00:00.000Z"]',
  )
})
