import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parsePartName, partNameOf } from '../src/contract/part-name.ts'

const BOTH = { preserveMode: true, preserveMtime: true }

test('the name of a part carries any mode and time', async () => {
  const mtime = fc.record({ secs: fc.integer({ min: -1e14, max: 1e14 }), nsecs: fc.nat(999_999_999) })
  const metadata = fc.record({ mode: fc.nat(0o7777), mtime }, { requiredKeys: [] })
  await fc.assert(fc.property(metadata, (given) => void expect(parsePartName(partNameOf(given), BOTH)).toEqual(given)))
})

test.each([
  ['040000755', 0o4755],
  ['020020000750', 0o2750],
  ['020004000777', 0o1777],
])("Go's file mode %s is converted", (text, mode) => {
  expect(parsePartName(`file?mode=${text}`, BOTH)).toEqual({ mode })
})

test.each(['mode=9', 'mode=', 'mtime=1.5', 'mtime=1&mtime-nsecs=1000000000'])(
  '%s is refused only if it would be stored',
  (fields) => {
    expect(() => parsePartName(`file?${fields}`, BOTH)).toThrow('of a part is')
    expect(parsePartName(`file?${fields}`, {})).toEqual({})
  },
)
