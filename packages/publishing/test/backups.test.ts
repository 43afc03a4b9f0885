import { pinOf, storedPinJson } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isBackupChunk } from '../src/check/backups.ts'

const PINS = `${storedPinJson(pinOf('cid'))}\n`.repeat(3)

it('recognizes a full chunk of pins at any offset', () => {
  const text = Buffer.from(PINS.repeat(200))
  for (let offset = 0; offset <= PINS.length / 3; offset++)
    expect(isBackupChunk(text.subarray(offset, offset + 65_536)), `${offset}`).toBe(true)
})

it.each([
  PINS,
  `${PINS}These are pins.\n`,
  `\n${PINS}</pre>`,
  `{"msg":"listing"}\n${PINS}`,
  '{"request":{"method":"GET"}}\n{"account":{"name":"alice"}}\n',
  '{"backup":{"format":1,"files":3}}\n',
  `A pin looks like this:\n${storedPinJson(pinOf('cid'))}\n`,
])('does not take similar text for a backup: %j', (text) => {
  expect(isBackupChunk(Buffer.from(text))).toBe(false)
})

it('does not take arbitrary bytes for a backup', async () => {
  const start = fc.constantFrom('', '\n', '}\n', '}\n{"token":{')
  await fc.assert(
    fc.property(start, fc.uint8Array(), (text, rest) => !isBackupChunk(Buffer.concat([Buffer.from(text), rest]))),
  )
})
