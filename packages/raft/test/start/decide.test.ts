import { describe, expect, test } from 'vitest'
import type { NodeId } from '../../src/core/types.ts'
import { decideStart, type LogStatus, logAvailabilityOf, newerLogStatus } from '../../src/index.ts'
import type { StartInput } from '../../src/start/decide.ts'
import { voters } from '../core/cluster.ts'

const reply = (log: LogStatus['log'], members: string, more: Partial<LogStatus> = {}): LogStatus => ({
  log,
  group: undefined,
  members: voters(...members),
  isNew: false,
  ...more,
})

/** Returns the startup decision of server `a`, given the other servers' replies. */
const decide = (list: string, replies: Record<NodeId, LogStatus>, more: Partial<StartInput> = {}) =>
  decideStart({
    self: 'a',
    disk: 'none',
    list: [...list],
    known: [],
    isPatienceOver: false,
    heard: new Map(Object.entries(replies)),
    ...more,
  })

const none = reply('none', 'abc')

describe('a server with a log', () => {
  test('starts with it, regardless of the replies', () => {
    for (const disk of ['founding', 'member'] as const)
      expect(decide('abc', { b: reply('member', 'bc') }, { disk })).toEqual({ type: 'go-on' })
  })
})

describe('a server without a log', () => {
  test('bootstraps alone when it knows no other server', () => {
    expect(decide('a', {})).toEqual({ type: 'found', list: ['a'] })
  })

  test('bootstraps when all initial peers report having no log', () => {
    expect(decide('abc', { b: none })).toEqual({ type: 'ask', whom: ['c'] })
    expect(decide('abc', { b: none, c: none })).toEqual({ type: 'found', list: ['a', 'b', 'c'] })
  })

  test('bootstraps with a quorum after the grace period', () => {
    const isPatienceOver = true
    expect(decide('abc', {}, { isPatienceOver })).toEqual({ type: 'ask', whom: ['b', 'c'] })
    expect(decide('abc', { b: none }, { isPatienceOver })).toEqual({ type: 'found', list: ['a', 'b', 'c'] })
    expect(decide('abcd', { b: reply('none', 'abcd') }, { isPatienceOver })).toMatchObject({ type: 'ask' })
  })

  test('requires all initial peers to reply if it once had a log', () => {
    const input = { hadLog: true, isPatienceOver: true }
    expect(decide('abc', { b: none }, input)).toEqual({ type: 'ask', whom: ['c'] })
    expect(decide('abc', { b: none, c: none }, input)).toMatchObject({ type: 'found' })
  })

  test('never bootstraps while a known server outside the list is unreachable', () => {
    const input = { known: ['d'], isPatienceOver: true }
    expect(decide('a', {}, input)).toEqual({ type: 'ask', whom: ['d'] })
    expect(decide('abc', { b: none, c: none }, input)).toEqual({ type: 'ask', whom: ['d'] })
    expect(decide('a', { d: reply('none', 'd') }, input)).toEqual({ type: 'found', list: ['a'] })
  })

  test('returns to a group that lists it, preferring servers that have the log', () => {
    const heard = { b: reply('lost', 'abc'), c: reply('member', 'abc') }
    expect(decide('abc', heard)).toEqual({ type: 'return', through: ['c', 'b'] })
    expect(decide('a', heard, { known: ['b', 'c'] })).toEqual({ type: 'return', through: ['c', 'b'] })
    // It is enough that one member (c) lists server a, since the configurations of the other members may be stale.
    expect(decide('abc', { b: reply('member', 'bc'), c: reply('member', 'abc') })).toMatchObject({ type: 'return' })
  })

  test('refuses to start beside a group that does not list it, once no other reply could change that', () => {
    const heard = { b: reply('member', 'bc') }
    expect(decide('abc', heard)).toEqual({ type: 'ask', whom: ['c'] })
    expect(decide('abc', heard, { isPatienceOver: true })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('abc', { ...heard, c: none })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('a', heard, { known: ['b'] })).toEqual({ type: 'refuse', by: 'b' })
  })

  test('refuses to start if an initial peer has a different list, but ignores unrelated groups', () => {
    expect(decide('abc', { b: reply('none', 'ab') })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('a', { b: reply('founding', 'ab') }, { known: ['b'] })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('a', { b: reply('none', 'b') }, { known: ['b'] })).toMatchObject({ type: 'found' })
    expect(decide('ab', { b: reply('none', '') })).toMatchObject({ type: 'found' })
  })

  test('bootstraps if a minority already has, but awaits admission if a quorum has', () => {
    const founding = reply('founding', 'abc')
    expect(decide('abc', { b: founding, c: none })).toMatchObject({ type: 'found' })
    expect(decide('abc', { b: founding, c: founding })).toEqual({ type: 'return', through: ['b', 'c'] })
  })

  test('waits for unreachable servers once one has bootstrapped, as it may have committed with them before a disk loss', () => {
    const input = { isPatienceOver: true }
    expect(decide('abc', { b: reply('founding', 'abc') }, input)).toEqual({ type: 'ask', whom: ['c'] })
    // Here `a` first sees `b` without a log, and later sees that `b` has bootstrapped. That log was therefore created
    // while `a` was running, so `a` cannot have lost any of its entries in an earlier crash.
    const heard = newerLogStatus('a', none, reply('founding', 'abc', { isNew: true }))
    expect(decide('abc', { b: heard }, input)).toMatchObject({ type: 'found' })
  })

  test('never bootstraps once it knows that its log is lost', () => {
    const input = { disk: 'lost', isPatienceOver: true } as const
    expect(decide('abc', { b: none, c: none }, input)).toEqual({ type: 'ask', whom: ['b', 'c'] })
    expect(decide('abc', { b: reply('founding', 'abc') }, input)).toEqual({ type: 'return', through: ['b'] })
    expect(decide('abc', { b: reply('member', 'abc') }, input)).toEqual({ type: 'return', through: ['b'] })
    expect(decide('abc', { b: reply('member', 'bc'), c: none }, input)).toEqual({ type: 'refuse', by: 'b' })
  })
})

test('a server still counts as having no log after it bootstraps, but not after it receives an older log', () => {
  const founded = reply('founding', 'abc', { isNew: true })
  expect(newerLogStatus('a', none, founded)).toBe(none)
  expect(newerLogStatus('a', undefined, founded)).toBe(founded)
  const older = reply('member', 'abc')
  expect(newerLogStatus('a', none, older)).toBe(older)
  expect(newerLogStatus('a', none, reply('lost', 'abc'))).toMatchObject({ log: 'lost' })
})

test('a server that has bootstrapped counts as having a log once it has had a leader, if its group lists this server', () => {
  const input = { known: ['d'] }
  const heard = (members: string) => newerLogStatus('a', none, reply('member', members, { isNew: true }))
  expect(decide('abc', { b: heard('abc'), c: none }, input)).toEqual({ type: 'return', through: ['b'] })
  expect(heard('b')).toBe(none)
})

describe('a group without a leader', () => {
  const availability = (replies: Record<NodeId, boolean>) => logAvailabilityOf(voters(...'abc'), (id) => replies[id])

  test('needs an operator when the voters with a log cannot form a quorum', () => {
    expect(availability({ a: true, b: false })).toMatchObject({ needsDecision: false })
    expect(availability({ a: true, b: false, c: false })).toEqual({
      withLog: ['a'],
      silent: [],
      lost: ['b', 'c'],
      needsDecision: true,
    })
    expect(availability({ b: false, c: false })).toMatchObject({ needsDecision: true, withLog: [] })
  })

  test('does not depend on non-voters', () => {
    const members = [...voters('a'), { id: 'b', suffrage: 'non-voter' } as const]
    expect(logAvailabilityOf(members, (id) => id === 'a')).toEqual({
      withLog: ['a'],
      silent: [],
      lost: ['b'],
      needsDecision: false,
    })
  })
})
