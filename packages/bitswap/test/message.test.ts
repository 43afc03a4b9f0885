import { hash } from 'node:crypto'
import { isDataOf } from '@cluster/connector-kit'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { expect, it } from 'vitest'
import { decodeMessage, encodeMessage, LIST_MAX, type Message } from '../src/message.ts'

const encoded = (message: Partial<Message>): Uint8Array => encodeMessage(message).subarray()
const digest = (data: Uint8Array, size = 32) => Digest.create(0x12, hash('sha256', data, 'buffer').subarray(0, size))
const block = fc
  .uint8Array({ maxLength: 300 })
  .chain((data) =>
    fc
      .constantFrom<CID>(
        CID.createV0(digest(data)),
        CID.createV1(0x55, digest(data)),
        CID.createV1(0x129, digest(data, 20)),
      )
      .map((cid) => ({ cid, data })),
  )
const cid = block.map((each) => each.cid)
const message: fc.Arbitrary<Message> = fc.record({
  wants: fc.array(fc.record({ cid, kind: fc.constantFrom('block', 'have', 'cancel'), sendDontHave: fc.boolean() })),
  isFull: fc.boolean(),
  blocks: fc.array(block),
  presences: fc.array(fc.record({ cid, has: fc.boolean() })),
})
const plain = ({ blocks, ...rest }: Message): unknown =>
  JSON.parse(JSON.stringify({ ...rest, blocks: blocks.map(({ cid, data }) => [cid, ...data]) }))

it('round-trips a message and ignores unknown fields', async () => {
  const unknown = [0x28, 0x80, 0x01, 0x32, 1, 7, 0x3d, 1, 2, 3, 4]
  await fc.assert(
    fc.property(message, (sent) => {
      expect(plain(decodeMessage(Uint8Array.of(...unknown, ...encoded(sent))))).toEqual(plain(sent))
    }),
  )
})

it('rejects arbitrary bytes or returns only blocks that match their CIDs', async () => {
  const changed = fc.tuple(message.map(encoded), fc.nat(), fc.nat(255))
  const damaged = changed.map(([bytes, at, byte]) => bytes.with(at % bytes.length, byte))
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array(), damaged), (bytes) => {
      let read: Message
      try {
        read = decodeMessage(bytes)
      } catch (err) {
        return err instanceof Error
      }
      return read.blocks.every(({ cid, data }) => isDataOf(cid, data))
    }),
    { numRuns: 1_000 },
  )
})

it('skips blocks with a short digest or an unknown hash function', () => {
  const data = Uint8Array.of(1)
  const hashes = [digest(data, 19), Digest.create(0x99, new Uint8Array(32))]
  const blocks = hashes.map((each) => ({ cid: CID.createV1(0x55, each), data }))
  expect(decodeMessage(encoded({ blocks })).blocks).toEqual([])
})

it('truncates long lists and skips oversized CIDs', () => {
  const want = (size: number) =>
    ({ cid: CID.createV1(0x55, Digest.create(0, new Uint8Array(size))), kind: 'block', sendDontHave: false }) as const
  expect(decodeMessage(encoded({ wants: Array(LIST_MAX + 1).fill(want(1)) })).wants).toHaveLength(LIST_MAX)
  expect(decodeMessage(encoded({ wants: [want(1_000)] })).wants).toEqual([])
})

it("refers to a block's bytes instead of copying them", () => {
  const data = new Uint8Array(300_000)
  const list = encodeMessage({ blocks: [{ cid: CID.createV0(digest(data)), data }] })
  expect([...list].at(-1)).toBe(data)
  expect(decodeMessage(list.subarray()).blocks.map((block) => block.data.length)).toEqual([data.length])
})
