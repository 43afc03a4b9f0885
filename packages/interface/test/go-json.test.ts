import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { jsonFloat } from '../src/go-json.ts'
import { jsonMap, jsonString, pinOf, storedPinJson } from '../src/index.ts'
import { submittedPinJson } from '../src/pin-writer.ts'

describe('strings', () => {
  test('are escaped as Go does', () => {
    expect(jsonString('plain')).toBe('"plain"')
    expect(jsonString('<a href="x">&\u2028\u2029')).toBe('"\\u003ca href=\\"x\\"\\u003e\\u0026\\u2028\\u2029"')
    expect(jsonString('\b\f\n\r\t\x01\\\x7fü😀')).toBe('"\\b\\f\\n\\r\\t\\u0001\\\\\x7fü😀"')
    expect(jsonString('a\ud800b')).toBe('"a\ufffdb"')
  })

  test('round-trip for any input', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        const json = jsonString(text)
        expect(JSON.parse(json)).toBe(text)
        expect(json).not.toMatch(/[<>&\u2028\u2029]/)
      }),
    )
  })
})

test('keys of maps are sorted by bytes', () => {
  const entries = ['b', '😀', 'a', 'B', 'aa', '\uffff'].map((key) => [key, 1] as const)
  expect(jsonMap(entries, String)).toBe('{"B":1,"a":1,"aa":1,"b":1,"\uffff":1,"😀":1}')
})

test('floats are formatted as in Go', () => {
  expect([0, 1.5, 1e21, 1e20, 1e-6, 1e-7, 1011.423119859154].map(jsonFloat)).toEqual([
    '0',
    '1.5',
    '1e+21',
    '100000000000000000000',
    '0.000001',
    '1e-7',
    '1011.423119859154',
  ])
})

test('pins have the same keys, order and escaping as in Go', () => {
  const pin = pinOf('bafkqabtimvwgy3yk', { name: '<a>', metadata: { b: '&', a: '1' } })
  const rest = ',"max_depth":-1,"reference":null,"timestamp":"0001-01-01T00:00:00Z"}'
  const json = (metadata: string, origins: string, name: string) =>
    `{"replication_factor_min":0,"replication_factor_max":0,"name":"${name}","mode":"recursive","shard_size":0` +
    `,"user_allocations":null,"expire_at":"0001-01-01T00:00:00Z","metadata":${metadata},"pin_update":null` +
    `,"origins":${origins},"cid":"bafkqabtimvwgy3yk","type":"pin","allocations":[]${rest}`
  expect(storedPinJson(pin)).toBe(json('{"a":"1","b":"\\u0026"}', '[]', '\\u003ca\\u003e'))
  expect(storedPinJson(pinOf('bafkqabtimvwgy3yk'))).toBe(json('null', '[]', ''))
  expect(submittedPinJson(pinOf('bafkqabtimvwgy3yk'))).toBe(json('{}', 'null', ''))
})
