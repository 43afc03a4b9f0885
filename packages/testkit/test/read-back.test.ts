import { expect, it } from 'vitest'
import { checkBytes, checkRecords } from '../src/read-back.ts'

const NAMES = ['a', undefined, 'c']
const check = (...read: string[]) =>
  checkRecords(
    'the store',
    { count: NAMES.length, at: (n) => NAMES[n] },
    read.map((text) => [Number(text[0]), text[1]] as const),
  )

it('accepts the written records in any order', () => check('2c', '0a'))

it.each([
  ['a missing record', ['0a'], "lacks 'c'"],
  ['an empty store', [], "lacks 'a'"],
  ['a changed record', ['0a', '2x'], "has 'x' instead of 'c'"],
  ['a repeated record', ['0a', '0a', '2c'], "has 'a' twice"],
  ['a removed record', ['0a', '1b', '2c'], "has 'b', which it should not have"],
  ['a record beyond the last', ['0a', '2c', '3d'], "has 'd', which it should not have"],
  ['a record without a number', ['0a', '2c', '?e'], "has 'e', which it should not have"],
])('rejects %s', (_, read, message) => expect(check(...read)).rejects.toThrow(`the store ${message}`))

const compare = (...read: string[]) =>
  checkBytes(
    'the copy',
    [Buffer.from('abcd')],
    read.map((text) => Buffer.from(text)),
  )

it('accepts the written bytes in other chunks', () => compare('a', 'bcd'))

it.each(['abce', 'abc', 'abcde', ''])('rejects the bytes "%s"', (text) =>
  expect(compare(text)).rejects.toThrow(`the copy has ${text.length} bytes`),
)
