import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { jsonLines } from '../../src/text/json-lines.ts'

const read = async (...chunks: Uint8Array[]) =>
  (await Array.fromAsync(jsonLines(Readable.from(chunks), JSON.parse))).flat()

it('reads the same values wherever the input is split, even inside a character', async () => {
  const values = fc.array(fc.string({ unit: 'grapheme' }))
  await fc.assert(
    fc.property(values, fc.constantFrom('\n', '\r\n', '\n \n'), fc.nat(9), async (values, end, size) => {
      const bytes = Buffer.from(values.map((value) => JSON.stringify(value)).join(end))
      const length = Math.ceil(bytes.length / (size + 1))
      const chunks = Array.from({ length }, (_, i) => bytes.subarray(i * (size + 1), (i + 1) * (size + 1)))
      expect(await read(...chunks)).toEqual(values)
    }),
  )
})

it('rejects a truncated line and an overlong one', async () => {
  await expect(read(Buffer.from('{"a":1}\n{"b"'))).rejects.toThrow(SyntaxError)
  await expect(read(...Array(17).fill(Buffer.alloc(1024 * 1024, 'x')))).rejects.toThrow('too long')
})
