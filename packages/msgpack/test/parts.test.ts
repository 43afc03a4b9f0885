import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { array, bytes, bytesView } from '../src/index.ts'
import { writtenParts } from '../src/parts.ts'

test('the parts of a frame are its usual encoding, and refer only to large immutable values', async () => {
  const sizes = fc.array(fc.constantFrom(0, 31, 65_535, 65_536, 70_001), { maxLength: 4 })
  await fc.assert(
    fc.property(sizes, fc.boolean(), (lengths, isImmutable) => {
      const values = lengths.map((length, i) => new Uint8Array(length).fill(i + 1))
      const frame = writtenParts((writer) => array(bytesView({ isImmutable })).write(writer, values))
      const parts = Array.isArray(frame) ? frame : [frame]
      expect(Buffer.concat(parts).equals(array(bytes()).encode(values))).toBe(true)
      expect(values.map((value) => parts.includes(value))).toEqual(
        lengths.map((length) => isImmutable && length > 65_535),
      )
    }),
  )
})
