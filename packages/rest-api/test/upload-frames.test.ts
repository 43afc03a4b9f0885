import { hash } from 'node:crypto'
import type { UploadPart } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseUploadParts } from '../src/add/upload-parts.ts'
import { encodeParts, type SentPart } from '../src/contract/upload-frames.ts'

const START = { type: 'start', key: 'key' } as const
const encode = (...parts: readonly SentPart[]) => Buffer.concat([...encodeParts(parts)])

async function* chunked(bytes: Uint8Array, size: () => number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length;) {
    const chunk = bytes.subarray(at, at + size())
    at += chunk.length
    yield chunk
  }
}
const parse = (bytes: Uint8Array, size = () => bytes.length) => Array.fromAsync(parseUploadParts(chunked(bytes, size)))

const cid = fc
  .tuple(fc.constantFrom('1220', '01551220', '01700020'), fc.uint8Array({ minLength: 32, maxLength: 32 }))
  .map(([prefix, digest]) => cidFromBytes(Buffer.concat([Buffer.from(prefix, 'hex'), digest])))
const name = fc.string({ unit: 'grapheme' })
const none = fc.constant(undefined)
const output = fc.oneof(
  fc.record({ name, cid, bytes: none, size: fc.bigInt(1n, 2n ** 62n) }),
  fc.record({ name, cid: none, bytes: fc.bigInt(0n, 2n ** 62n), size: none }),
)

function uploadOf(...sizes: readonly number[]): fc.Arbitrary<readonly UploadPart[]> {
  const part = fc.oneof(
    fc
      .tuple(cid, fc.constantFrom(...sizes))
      .map(([cid, size]): UploadPart => ({ type: 'block', cid, data: Buffer.alloc(size, cid) })),
    fc.maxSafeNat().map((bytes): UploadPart => ({ type: 'skipped', bytes })),
    output.map((output): UploadPart => ({ type: 'output', output })),
  )
  return fc.tuple(fc.array(part), fc.array(cid)).map(([parts, roots]) => [START, ...parts, { type: 'end', roots }])
}

test.each(['no', 'no:1', 'bafkqaaa:-1', 'bafkqaaa:1,'])('refuses the sample %s', async (sample) => {
  const parts = parseUploadParts(ReadableStream.from(encodeParts([START])), sample)
  await expect(Array.fromAsync(parts)).rejects.toThrow('each item must be CID:SIZE')
})

const comparable = (parts: readonly UploadPart[]) =>
  parts.map((part) => (part.type === 'block' ? { ...part, data: hash('sha1', part.data), release: undefined } : part))

test('parts survive encoding, however the body is split', async () => {
  const sizes = fc.array(fc.constantFrom(0, 1, 3, 100, 200_000)).map((some) => [...some, 500])
  await fc.assert(
    fc.property(uploadOf(0, 1, 1_000, 65_536, 65_537), sizes, async (parts, sizes) => {
      let next = 0
      const parsed = await parse(encode(...parts), () => sizes[next++ % sizes.length] ?? 1)
      expect(comparable(parsed)).toEqual(comparable(parts))
    }),
  )
})

test('a body that is cut anywhere is an error', async () => {
  await fc.assert(
    fc.property(uploadOf(0, 20), fc.nat(), async (parts, at) => {
      const body = encode(...parts)
      await expect(parse(body.subarray(0, at % body.length))).rejects.toThrow('the upload is cut short')
    }),
  )
})

test('a damaged body is parsed, or refused as a bad request', async () => {
  await fc.assert(
    fc.property(uploadOf(0, 20), fc.nat(), fc.nat(255), async (parts, at, byte) => {
      const body = encode(...parts)
      const outcome = await parse(body.with(at % body.length, byte)).then(
        (parsed) => parsed.at(-1)?.type,
        ({ code }) => code,
      )
      expect(['end', 'BAD_REQUEST']).toContain(outcome)
    }),
    { numRuns: 500 },
  )
})

test('the format is the documented one', () => {
  const cid = 'bafkqaatine'
  const body = encode(
    START,
    { type: 'block', cid, data: Buffer.from('hi') },
    { type: 'skipped', bytes: 258 },
    { type: 'end', roots: [cid] },
  )
  const frames = ['01 00000003 6b6579', '02 00000008 015500026869 6869', '03 00000008 0000000000000102']
  expect(body.toString('hex')).toBe([...frames, '05 00000006 015500026869', '06 00000000'].join('').replaceAll(' ', ''))
})

test.each([
  ['02 7fffffff', 'a frame of type block has 2147483647 bytes: the maximum is 33554432'],
  ['09 00000000', 'unknown frame type 9'],
  ['01 00000000', 'the first frame, and no other, must be of type start'],
  ['02 00000003 122000', 'a frame of type block is invalid'],
  ['03 00000008 ffffffffffffffff', 'a frame of type skipped is invalid'],
  ['07 00000002 6e6f', /^no$/],
])('the frame %s is refused', async (hex, message) => {
  const body = Buffer.concat([encode(START), Buffer.from(hex.replaceAll(' ', ''), 'hex')])
  await expect(parse(body)).rejects.toThrow(message)
})

test('a large block is not copied by the encoder, nor by the parser if it arrives whole', async () => {
  const block = { type: 'block', cid: 'bafkqaaa', data: Buffer.alloc(100_000) } as const
  expect([...encodeParts([block])].at(-1)).toBe(block.data)
  const body = encode(START, block, { type: 'end', roots: [] })
  const [, parsed] = await parse(body)
  expect(parsed?.type === 'block' && parsed.data.buffer === body.buffer).toBe(true)
})

test.each([0, 600, 2_000])('a scratch buffer of %i bytes changes no byte of the body', (size) => {
  const blockOf = (length: number, fill: number) =>
    ({ type: 'block', cid: 'bafkqaaa', data: Buffer.alloc(length, fill + 1) }) as const
  const parts = [START, ...[100, 200_000, 1_000, 200_000, 3].map(blockOf)]
  const chunks = Array.from(encodeParts(parts, new Uint8Array(size)), (chunk) => Buffer.from(chunk))
  expect(Buffer.concat(chunks).equals(encode(...parts))).toBe(true)
})
