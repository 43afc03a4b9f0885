import * as fc from 'fast-check'
import { UnixFS } from 'ipfs-unixfs'
import { expect, it } from 'vitest'
import { encodeUnixFs, metadataOf } from '../src/unixfs.ts'

/** Values of every length, so that each byte of a varint and each half of a 64-bit number is exercised. */
const upTo = (bits: number) =>
  fc
    .integer({ min: 0, max: bits })
    .chain((n) => fc.bigInt({ min: (1n << BigInt(n)) >> 1n, max: (1n << BigInt(n)) - 1n }))

it('encodes block sizes of any magnitude so that they decode again', async () => {
  const property = fc.property(fc.array(upTo(52), { maxLength: 4 }), (blockSizes) => {
    expect(UnixFS.unmarshal(encodeUnixFs({ type: 'file', blockSizes })).blockSizes).toEqual(blockSizes)
  })
  await fc.assert(property, { examples: [[[2n ** 31n]], [[2n ** 31n - 1n, 1n]], [[2n ** 32n - 1n, 2n ** 32n]]] })
})

it('encodes times of any magnitude so that they decode again', async () => {
  const property = fc.property(upTo(52), fc.boolean(), fc.nat(999_999_999), (magnitude, isNegative, nsecs) => {
    const secs = isNegative ? -magnitude : magnitude
    const source = { type: 'directory', path: '', mtime: { secs: Number(secs), nsecs } } as const
    const metadata = metadataOf(source, { preserveMtime: true }) ?? new Uint8Array()
    const { mtime } = UnixFS.unmarshal(Buffer.concat([encodeUnixFs({ type: 'directory' }), metadata]))
    expect(mtime).toEqual({ secs, nsecs: nsecs || undefined })
  })
  await fc.assert(property, {
    examples: [
      [2n ** 31n, false, 0],
      [2n ** 32n - 1n, false, 1],
      [2n ** 32n, true, 0],
    ],
  })
})
