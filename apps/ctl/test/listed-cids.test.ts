import type { Pin } from '@cluster/interface'
import { cidFromBytes } from '@cluster/interface/forms'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Read } from '../src/import/exported-pins.ts'
import { listedCids } from '../src/import/listed-cids.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'

async function read(text: string) {
  const warnings: string[] = []
  async function* chunks() {
    // Feed the input one byte at a time, to test every possible chunk boundary.
    for (const byte of Buffer.from(text)) yield Buffer.of(byte)
  }
  const found: Read<Pin>[] = await Array.fromAsync(listedCids(chunks(), text, (warning) => warnings.push(warning)))
  return { found, warnings, pins: found.flatMap((next) => ('value' in next ? [next.value] : [])) }
}

it('tables round-trip with any names, delimiters and line endings', async () => {
  const cid = fc
    .uint8Array({ minLength: 32, maxLength: 32 })
    .map((hash) => cidFromBytes(Buffer.from([1, 0x55, 18, 32, ...hash])))
  const text = fc.string({ unit: 'grapheme' }).map((name) => name.replaceAll(/[\r\n\0\ufffd]/g, ' ').trim())
  const rows = fc.array(fc.record({ cid, name: text, owner: text }), { minLength: 1, maxLength: 5 })
  await fc.assert(
    fc.asyncProperty(
      rows,
      fc.constantFrom(',', ';', '\t'),
      fc.constantFrom('\n', '\r\n', '\r'),
      async (pins, mark, end) => {
        const cell = (value: string) => `"${value.replaceAll('"', '""')}"`
        const lines = pins.map((pin) => [pin.name, pin.cid, pin.owner].map(cell).join(mark))
        const { found } = await read(['name', 'cid', 'metadata.owner'].join(mark) + end + lines.join(end))
        expect(found).toMatchObject(
          pins.map(({ cid: expected, name, owner }) => ({
            value: { cid: expected, name, metadata: owner === '' ? {} : { owner } },
          })),
        )
      },
    ),
  )
})

it('skips lines around the header, and reports unknown columns', async () => {
  const { pins, warnings } = await read(`sep=;\nExported pins\n\nCID;Name;Size\n;;MB\n${A};a;1\n;;\n${B};b;2\n`)
  expect(pins).toMatchObject([
    { cid: A, name: 'a' },
    { cid: B, name: 'b' },
  ])
  expect(warnings).toEqual(['ignoring unknown columns: size'])
})

it('does not mistake a mistyped CID in the first line for a header', async () => {
  const { found } = await read(`${A.slice(0, 40)}\n${B}\n`)
  expect(found).toMatchObject([{ at: 'line 1', why: expect.stringContaining('too short') }, { value: { cid: B } }])
})
