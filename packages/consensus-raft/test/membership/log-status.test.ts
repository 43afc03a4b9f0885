import { describe, expect, test } from 'vitest'
import { decodeLogStatus } from '../../src/membership/log-status.ts'

const text = (more: object) => JSON.stringify({ log: 'none', group: null, members: [], isNew: false, ...more })

describe('a log status', () => {
  test('may have keys that this release does not know', () => {
    const encoded = text({ members: [{ id: 'a', suffrage: 'voter', since: 3 }], later: { of: 1 } })
    expect(decodeLogStatus(encoded)).toEqual({
      log: 'none',
      group: undefined,
      isNew: false,
      members: [{ id: 'a', suffrage: 'voter' }],
    })
  })

  test.each([
    ['no JSON', '{'],
    ['no object', '1'],
    ['an unknown log', text({ log: 'some' })],
    ['malformed members', text({ members: ['a'] })],
    ['an overlong peer ID', text({ members: [{ id: 'a'.repeat(129), suffrage: 'voter' }] })],
  ])('is rejected with %s', (_, encoded) => {
    expect(() => decodeLogStatus(encoded)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST' }))
  })
})
