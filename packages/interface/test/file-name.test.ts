import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeFileName, encodeFileName } from '../src/file-name.ts'

it('any bytes survive as a file name', async () => {
  const edges = fc.constantFrom(
    0x41,
    0x80,
    0x8f,
    0x90,
    0x9f,
    0xa0,
    0xbb,
    0xbd,
    0xbf,
    0xc0,
    0xc2,
    0xe0,
    0xed,
    0xef,
    0xf0,
    0xf4,
  )
  const names = fc.oneof(
    fc.uint8Array(),
    fc.array(edges).map((bytes) => Uint8Array.from(bytes)),
  )
  await fc.assert(fc.property(names, (bytes) => void expect(encodeFileName(decodeFileName(bytes))).toEqual(bytes)))
})

it('only the bytes that are not UTF-8 are escaped', () => {
  const text = '\ufeffä\ufffd💀'
  expect(decodeFileName(Buffer.concat([Buffer.from(text), Buffer.of(0xe9)]))).toBe(`${text}\udce9`)
  expect(Buffer.from(encodeFileName(text)).toString()).toBe(text)
})
