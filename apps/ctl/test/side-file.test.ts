import { decodeFileName } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { formatSideFile, parseSideFile } from '../src/side-file.ts'

const name = fc.uint8Array({ minLength: 1 }).map(decodeFileName)
const id = fc.record({ id: fc.nat(2 ** 32 - 2), name: fc.constantFrom(undefined, 'www-data', 'a.b$') })
const mapOf = <T>(value: fc.Arbitrary<T>) => fc.array(fc.tuple(name, value)).map((entries) => new Map(entries))
const sideFile = fc.record({ owners: mapOf(fc.record({ user: id, group: id })), links: mapOf(name) })

it('a side file reads back from its bytes, whatever the names', async () => {
  await fc.assert(
    fc.property(sideFile, (file) => {
      expect(parseSideFile(Buffer.from(formatSideFile(file)).toString())).toEqual(file)
    }),
  )
})

it('no damage to a side file makes its parser throw', async () => {
  await fc.assert(
    fc.property(sideFile, fc.nat(), fc.constantFrom('', '"', '\\', '\\u', '\n', '\0', ' '), (file, index, insert) => {
      const text = formatSideFile(file)
      const at = index % text.length
      expect(() => parseSideFile(text.slice(0, at) + insert + text.slice(at + 1))).not.toThrow()
    }),
  )
})

it.each(['"a" owner 4294967295 0\n', '"a" owner -1 0\n', '"a" owner 1 1', '"a" acl x\n'])(
  'a file with the line %j is an ordinary file',
  (line) => {
    expect(parseSideFile(formatSideFile({ owners: new Map(), links: new Map() }) + line)).toBeUndefined()
  },
)
