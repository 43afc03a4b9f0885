import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  bytesOfKey,
  cidOfNode,
  decodeBroadcast,
  decodeNode,
  encodeBroadcast,
  encodeNode,
  keyOfBytes,
  topicOf,
} from '../src/index.ts'
import { BROADCAST_HEADS_MAX, LINKS_MAX, NODE_BYTES_MAX } from '../src/wire.ts'
import golden from './golden/crdt.json' with { type: 'json' }

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
const vectors = (kind: string) => golden.vectors.filter((vector) => vector.kind === kind)
const idAt = (i: number) => i.toString(16).padStart(64, '0')

describe("Go's recordings", () => {
  test.each(vectors('topic'))('$name', ({ clusterName = '', topic }) => expect(topicOf(clusterName)).toBe(topic))

  test.each(vectors('broadcast'))('$name', (vector) => {
    const heads = decodeBroadcast(Buffer.from(vector.hex ?? '', 'hex'))
    expect(heads.map(cidOfNode).map(String)).toEqual(vector.heads)
    expect(hex(encodeBroadcast(heads.toReversed()))).toBe(vector.hex)
  })

  test.each(vectors('node'))('$name', (vector) => {
    const { id, links, delta } = decodeNode(Buffer.from(vector.hex ?? '', 'hex'))
    expect(String(cidOfNode(id))).toBe(vector.cid)
    expect(links.map(cidOfNode).map(String)).toEqual(vector.links)
    expect(delta.priority).toBe(vector.delta?.priority)
    expect(delta.elements.map(({ key, value }) => ({ key, valueHex: hex(value) }))).toEqual(
      vector.delta?.elements.map(({ key, valueHex }) => ({ key, valueHex })),
    )
    expect(delta.tombstones).toHaveLength(vector.delta?.tombstones.length ?? -1)
    expect(hex(encodeNode(links, delta).bytes)).toBe(vector.hex)
  })
})

const id = fc.uint8Array({ minLength: 32, maxLength: 32 }).map(hex)
const key = fc.string({ minLength: 1, unit: 'grapheme' })
const note = fc.option(fc.string({ minLength: 1 }), { nil: undefined })
const node = fc
  .record({
    links: fc.array(id, { maxLength: 3 }),
    priority: fc.oneof(fc.nat(), fc.constantFrom(2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 52)),
    elements: fc.array(fc.record({ key, value: fc.uint8Array(), note, origin: fc.option(id, { nil: undefined }) }), {
      maxLength: 3,
    }),
    tombstones: fc.array(fc.record({ key, id, note }), { maxLength: 3 }),
  })
  .map(({ links, ...delta }) => encodeNode(links, delta))

test('a node decodes to what was encoded', async () => {
  await fc.assert(fc.property(node, (encoded) => void expect(decodeNode(encoded.bytes)).toEqual(encoded)))
})

test('a key decodes to its bytes, and no other text does', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 1 }), (data) => void expect(bytesOfKey(keyOfBytes(data))).toEqual(data)),
  )
  for (const text of ['', '/', 'AA', '/aa', '/AB', '/AA=', '/AA/AA']) expect(bytesOfKey(text)).toBeUndefined()
})

test.each([
  ['node', node.map(({ bytes }) => bytes), (bytes: Uint8Array) => decodeNode(bytes).links],
  ['broadcast', fc.array(id, { minLength: 1 }).map(encodeBroadcast), decodeBroadcast],
])('a corrupt %s is rejected with an error, or has valid links', async (_, valid, decode) => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 })
  const property = fc.property(valid, edits, fc.nat(20), (original, changes, cut) => {
    const bytes = original.slice(0, Math.max(1, original.length - cut))
    for (const [at, byte] of changes) bytes[at % bytes.length] = byte
    let links: readonly string[]
    try {
      links = decode(bytes)
    } catch (err) {
      return err instanceof Error
    }
    return links.every((link) => /^[0-9a-f]{64}$/.test(link))
  })
  await fc.assert(property, { numRuns: 2_000 })
})

test('nodes and broadcasts are bounded', () => {
  const empty = { priority: 1, elements: [], tombstones: [] }
  const ids = Array.from({ length: LINKS_MAX + 1 }, (_, i) => idAt(i))
  const decoding =
    (...args: Parameters<typeof encodeNode>) =>
    () =>
      decodeNode(encodeNode(...args).bytes)
  expect(decoding(ids, empty)).toThrow('16385 links')
  expect(decoding([], { ...empty, elements: [{ key: '/a', value: new Uint8Array(NODE_BYTES_MAX) }] })).toThrow('bytes')
  expect(decoding([], { ...empty, elements: [{ key: 'k'.repeat(9_000), value: new Uint8Array(1) }] })).toThrow('key')
  expect(decoding([], { ...empty, priority: 2 ** 53 })).toThrow('priority')
  const full = encodeBroadcast(ids)
  expect(decodeBroadcast(Buffer.concat([full, full]))).toHaveLength(BROADCAST_HEADS_MAX)
})
