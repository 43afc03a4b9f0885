import { posix, win32 } from 'node:path'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { topEntryOf } from '../src/rest/top-entry.ts'

it.each([
  ['Holiday photos.tar', 'Holiday photos'],
  ['Fotos ü.TAR', 'Fotos ü'],
  ['notes', 'notes'],
  ['Taxes 2026/27.tar', 'Taxes 2026_27'],
  [`${'ü'.repeat(200)}.tar`, 'ü'.repeat(127)],
  ['...tar', undefined],
  ['.tar', undefined],
  [undefined, undefined],
])('the archive %j unpacks under %j', (filename, top) => expect(topEntryOf(filename)).toBe(top))

it('every archive unpacks into one entry of the current directory', () => {
  const parts = fc.oneof(fc.constantFrom('..', '.', '/', '\\', 'C:', '\0', '.tar'), fc.string({ unit: 'binary' }))
  fc.assert(
    fc.property(fc.array(parts), (all) => {
      const top = topEntryOf(all.join('')) ?? 'CID'
      expect([posix.dirname(posix.resolve('/here', top)), win32.dirname(win32.resolve('D:\\here', top))]).toEqual([
        '/here',
        'D:\\here',
      ])
      expect(top).not.toContain('\0')
      expect(Buffer.byteLength(top)).toBeLessThanOrEqual(255)
    }),
  )
})
