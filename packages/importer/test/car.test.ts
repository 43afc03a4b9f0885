import { createHash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { importCar, verifyBlock } from '../src/car.ts'
import { pieces } from './uploads.ts'

const hex = (text: string) => Buffer.from(text, 'hex')
const section = (...parts: Buffer[]) => Buffer.concat([Buffer.of(Buffer.concat(parts).length), ...parts])
const data = Buffer.alloc(13)
const cid = Buffer.concat([hex('01551220'), createHash('sha256').update(data).digest()])
const block = section(cid, data)
const v1 = Buffer.concat([section(hex('a265726f6f747381d82a582500'), cid, hex('6776657273696f6e01')), block])

function v2(payload: Buffer): Buffer {
  const header = Buffer.concat([section(hex('a16776657273696f6e02')), Buffer.alloc(40)])
  header.writeBigUInt64LE(BigInt(header.length), 27)
  header.writeBigUInt64LE(BigInt(payload.length), 35)
  return Buffer.concat([header, payload, Buffer.from('an index')])
}

const read = (car: Buffer) => importCar(pieces(car, 1_000), async () => {}, { isRootLast: true })

describe.each([
  [1, (payload: Buffer) => payload],
  [2, v2],
])('a CAR file of version %i', (_, wrap) => {
  it.each([0, 1, 200_000])('may end with %i zeros', async (zeros) => {
    expect(await read(wrap(Buffer.concat([v1, Buffer.alloc(zeros)])))).toMatchObject({ bytes: 13n, size: 13n })
  })

  it('is corrupt if blocks follow the zeros, since they would be lost', async () => {
    await expect(read(wrap(Buffer.concat([v1, Buffer.alloc(100_000), block])))).rejects.toThrow(
      /the CAR file is corrupt: data follows the zero padding that starts at byte \d+/,
    )
  })
})

it('refuses a CAR file of version 2 that is cut short between two blocks', async () => {
  const car = v2(Buffer.concat([v1, block]))
  await expect(read(car.subarray(0, car.lastIndexOf(block)))).rejects.toThrow('the CAR file is cut short')
})

it('accepts the JSON and CBOR codecs, and names one that it does not support', () => {
  const verify = (codec: number) => () => verifyBlock(CID.createV1(codec, CID.decode(cid).multihash), data)
  for (const codec of [0x71, 0x0129, 0x51, 0x0200]) expect(verify(codec)).not.toThrow()
  expect(verify(0x90)).toThrow('has codec 0x90')
})

it('passes on blocks that stay intact when the source reuses its buffer', async () => {
  const buffer = Buffer.from(v1)
  const blocks: Uint8Array[] = []
  await importCar(ReadableStream.from([buffer]), async (_, bytes) => void blocks.push(bytes), { isRootLast: true })
  buffer.fill(1)
  expect(Buffer.concat(blocks)).toEqual(data)
})
