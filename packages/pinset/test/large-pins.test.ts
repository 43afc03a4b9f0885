import { pinOf, storedPinJson } from '@cluster/interface'
import { expect, it } from 'vitest'
import { PinTextReader } from '../src/pin-text.ts'
import { differencesOf } from '../src/pinset-difference.ts'

const CIDS = [
  'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq',
  'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6',
] as const

it.each([
  ['3 MB of metadata', { key: 'x'.repeat(3_000_000) }],
  ['70,000 metadata keys', Object.fromEntries(Array.from({ length: 70_000 }, (_, n) => [n, '']))],
])('an import rejects a pin with %s, which a restore still accepts', (_, metadata) => {
  const line = Buffer.from(`${storedPinJson(pinOf(CIDS[0], { metadata }))}\n`)
  expect(() => new PinTextReader({ file: 'pins', limitsSize: true }).read(line)).toThrow(
    /line 1: .*shorten its metadata/,
  )
  expect(new PinTextReader({ file: 'backup' }).read(line)).toHaveLength(1)
})

it('differences between large pins are yielded in small batches', async () => {
  const pins = CIDS.map((cid) => pinOf(cid, { metadata: { key: 'x'.repeat(2_000_000) } }))
  const batches = await Array.fromAsync(differencesOf(ReadableStream.from([]), ReadableStream.from([pins])))
  expect(batches.map(({ length }) => length)).toEqual([1, 1])
})
