import type { PinRequest } from '@cluster/interface'
import { expect, it } from 'vitest'
import { choiceOf, choicesOf, removalsOf, selectionOf } from '../src/page/selection.ts'

const cid = 'bafkqaaa'
/** A plain pin named "copy", whose CID is also a version of two names. */
const ROW = { cid, name: 'copy', names: ['copy', 'Work', 'Work-archive'] }
const VERSIONS = ['Work', 'Work-archive'].map((name) => ({ id: name, cid, name, keep: 7 }) as PinRequest)

it.each(['Work', 'Work-archive'])('unpinning %s leaves the other names of its CID alone', (name) => {
  expect(removalsOf([choiceOf(ROW, name)], VERSIONS)).toEqual([{ type: 'unpin', cid, request: name }])
})

it('an edit selects a CID that has several names only under the chosen one', () => {
  const only = { cid: 'other', name: 'notes', names: ['notes'] }
  expect(selectionOf([choiceOf(ROW, 'Work'), choiceOf(only, 'notes')])).toEqual({
    cids: ['other'],
    pins: [{ cid, name: 'Work' }],
  })
})

it('unpinning a plain pin leaves the versions with its CID alone', () => {
  expect(removalsOf([choiceOf(ROW, 'copy')], VERSIONS)).toEqual([{ type: 'unpin', cid }])
})

it('a version whose pin has not been loaded does not stand for that pin', () => {
  const row = { cid, name: 'Work', names: ['Work'], isOnlyVersion: true }
  expect(removalsOf([choiceOf(row, 'Work')], VERSIONS)).toEqual([{ type: 'unpin', cid, request: 'Work' }])
})

it.each([
  ['ARCHIVE', ['Work-archive']],
  ['', ROW.names],
  [cid, ROW.names],
])('selecting all that match %j takes the names %j', (search, names) => {
  expect(choicesOf(ROW, search).map(({ name }) => name)).toEqual(names)
})

it('selecting all takes a pin without a name', () => {
  expect(removalsOf(choicesOf({ cid, name: '', names: [] }, ''), [])).toEqual([{ type: 'unpin', cid }])
})
