import { type CostCase, checkCost, longCidV0 } from '@cluster/testkit'
import { varint } from 'multiformats'
import { test } from 'vitest'
import { importCar } from '../src/index.ts'

const hex = (text: string) => Buffer.from(text, 'hex')
const INLINE = hex('01550000')

function section(...parts: Uint8Array[]): Buffer {
  const bytes = Buffer.concat(parts)
  return Buffer.concat([varint.encodeTo(bytes.length, new Uint8Array(varint.encodingLength(bytes.length))), bytes])
}

/** `{ roots, version: 1 }`, where `roots` is in CBOR. */
const header = (...roots: Uint8Array[]) => section(hex('a265726f6f7473'), ...roots, hex('6776657273696f6e01'))
const valid = header(hex('81d82a4500'), INLINE)
const read = (...parts: Uint8Array[]) => importCar(ReadableStream.from(parts), async () => {}, { isRootLast: true })

test.each<CostCase>([
  ['a CAR header of empty maps', () => read(header(hex('9a01000000'), Buffer.alloc(1 << 24, 0xa0))), /is too large/],
  ['a CAR header that is nested', () => read(header(Buffer.alloc(1 << 19, 0x81), hex('00'))), /not a CAR file/],
  ['a CAR header with a long CIDv0', () => read(header(hex('81d82a5a0004000500'), longCidV0(1 << 18))), /a CIDv0 has/],
  ['a CAR with many sections', () => read(valid, Buffer.alloc(100_000, section(INLINE))), 'read'],
  [
    'a CAR in small chunks',
    () => read(valid, hex('84808001'), INLINE, ...Array(32_768).fill(Buffer.alloc(64))),
    'read',
  ],
  ['a CAR with long padding', () => read(valid, Buffer.alloc(32 << 20)), 'read'],
])('%s costs no more than its size', checkCost)
