import { describe, expect, test } from 'vitest'
import { decodeStanding } from '../../src/rpc/log-status.ts'

const text = (more: object) => JSON.stringify({ log: 'none', group: null, members: [], isNew: false, ...more })

describe('what a peer says of its log', () => {
  test('may have more keys than this release knows', () => {
    const word = text({ members: [{ id: 'a', suffrage: 'voter', since: 3 }], later: { of: 1 } })
    expect(decodeStanding(word)).toEqual({
      ...{ log: 'none', group: undefined, isNew: false },
      members: [{ id: 'a', suffrage: 'voter' }],
    })
  })

  test.each([
    ['no JSON', '{'],
    ['no object', '1'],
    ['an unknown log', text({ log: 'some' })],
    ['members that are no servers', text({ members: ['a'] })],
    ['an id longer than any', text({ members: [{ id: 'a'.repeat(129), suffrage: 'voter' }] })],
  ])('is refused with %s', (_, word) => {
    expect(() => decodeStanding(word)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST' }))
  })
})
