import { expect, it } from 'vitest'
import { kindOf, pinOf, withRequesters } from '../src/index.ts'

it.each([
  ['site', 'site'],
  ['block', 'takedown'],
  ['list', 'denylist'],
])("a stored %s is a %s only as the administrator's pin of the marked CID", (stored, kind) => {
  const pin = pinOf('a', { metadata: { 'pin-record': 'a', 'pin-record-kind': stored } })
  expect([pin, withRequesters(pin, ['alice'], pin)].map(kindOf)).toEqual([kind, kind])
  expect([{ ...pin, cid: 'b' }, withRequesters(pin, ['alice'], undefined)].map(kindOf)).toEqual(['content', 'content'])
})

it('an upload that no longer expires is ordinary content', () => {
  const pin = pinOf('a', { metadata: { 'publish-upload': 'blog' } })
  expect([{ ...pin, expireAt: 10n ** 18n }, pin].map(kindOf)).toEqual(['upload', 'content'])
})
