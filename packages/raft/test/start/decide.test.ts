import { describe, expect, test } from 'vitest'
import type { NodeId } from '../../src/core/types.ts'
import { decideStart, type LogStatus, logAvailabilityOf, newerLogStatus, type StartInput } from '../../src/index.ts'
import { voters } from '../core/cluster.ts'

const word = (log: LogStatus['log'], members: string, more: Partial<LogStatus> = {}): LogStatus => ({
  ...{ log, group: undefined, members: voters(...members), isNew: false },
  ...more,
})

/** Of server a. Words are given as `b: none abc`. */
const decide = (list: string, words: Record<NodeId, LogStatus>, more: Partial<StartInput> = {}) =>
  decideStart({
    ...{ self: 'a', disk: 'none', list: [...list], known: [], isPatienceOver: false },
    ...{ heard: new Map(Object.entries(words)), ...more },
  })

const none = word('none', 'abc')

describe('a server with a log', () => {
  test('goes on with it, whatever others say', () => {
    for (const disk of ['founding', 'member'] as const)
      expect(decide('abc', { b: word('member', 'bc') }, { disk })).toEqual({ type: 'go-on' })
  })
})

describe('a server without a log', () => {
  test('founds alone when it knows nobody', () => {
    expect(decide('a', {})).toEqual({ type: 'found', list: ['a'] })
  })

  test('founds with its list when all of that have said that they have no log', () => {
    expect(decide('abc', { b: none })).toEqual({ type: 'ask', whom: ['c'] })
    expect(decide('abc', { b: none, c: none })).toEqual({ type: 'found', list: ['a', 'b', 'c'] })
  })

  test('founds with a majority when its patience is over', () => {
    const isPatienceOver = true
    expect(decide('abc', {}, { isPatienceOver })).toEqual({ type: 'ask', whom: ['b', 'c'] })
    expect(decide('abc', { b: none }, { isPatienceOver })).toEqual({ type: 'found', list: ['a', 'b', 'c'] })
    expect(decide('abcd', { b: word('none', 'abcd') }, { isPatienceOver })).toMatchObject({ type: 'ask' })
  })

  test('founds only with all of its list when it had a log once', () => {
    const facts = { hadLog: true, isPatienceOver: true }
    expect(decide('abc', { b: none }, facts)).toEqual({ type: 'ask', whom: ['c'] })
    expect(decide('abc', { b: none, c: none }, facts)).toMatchObject({ type: 'found' })
  })

  test('founds nothing while one whom only the past tells of is silent, however long that lasts', () => {
    const facts = { known: ['d'], isPatienceOver: true }
    expect(decide('a', {}, facts)).toEqual({ type: 'ask', whom: ['d'] })
    expect(decide('abc', { b: none, c: none }, facts)).toEqual({ type: 'ask', whom: ['d'] })
    expect(decide('a', { d: word('none', 'd') }, facts)).toEqual({ type: 'found', list: ['a'] })
  })

  test('returns to a group that lists it, through those first who have the log', () => {
    const heard = { b: word('lost', 'abc'), c: word('member', 'abc') }
    expect(decide('abc', heard)).toEqual({ type: 'return', through: ['c', 'b'] })
    expect(decide('a', heard, { known: ['b', 'c'] })).toEqual({ type: 'return', through: ['c', 'b'] })
    // One says so, whatever others say that may be behind.
    expect(decide('abc', { b: word('member', 'bc'), c: word('member', 'abc') })).toMatchObject({ type: 'return' })
  })

  test('founds nothing beside a group that does not list it, once nobody else can say otherwise', () => {
    const heard = { b: word('member', 'bc') }
    expect(decide('abc', heard)).toEqual({ type: 'ask', whom: ['c'] })
    expect(decide('abc', heard, { isPatienceOver: true })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('abc', { ...heard, c: none })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('a', heard, { known: ['b'] })).toEqual({ type: 'refuse', by: 'b' })
  })

  test('refuses who would found with another list, but not who founds something of its own', () => {
    expect(decide('abc', { b: word('none', 'ab') })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('a', { b: word('founding', 'ab') }, { known: ['b'] })).toEqual({ type: 'refuse', by: 'b' })
    expect(decide('a', { b: word('none', 'b') }, { known: ['b'] })).toMatchObject({ type: 'found' })
    expect(decide('ab', { b: word('none', '') })).toMatchObject({ type: 'found' })
  })

  test('founds with a minority that has founded already, and leaves it to a majority to let it in', () => {
    const founding = word('founding', 'abc')
    expect(decide('abc', { b: founding, c: none })).toMatchObject({ type: 'found' })
    expect(decide('abc', { b: founding, c: founding })).toEqual({ type: 'return', through: ['b', 'c'] })
  })

  test('waits for who is silent when one has founded without it: with that one it may have led, and forgotten it', () => {
    const facts = { isPatienceOver: true }
    expect(decide('abc', { b: word('founding', 'abc') }, facts)).toEqual({ type: 'ask', whom: ['c'] })
    // What it has heard in this life it cannot have forgotten.
    const heard = newerLogStatus(none, word('founding', 'abc', { isNew: true }))
    expect(decide('abc', { b: heard }, facts)).toMatchObject({ type: 'found' })
  })

  test('never founds once it knows that its log is lost', () => {
    const facts = { disk: 'lost', isPatienceOver: true } as const
    expect(decide('abc', { b: none, c: none }, facts)).toEqual({ type: 'ask', whom: ['b', 'c'] })
    expect(decide('abc', { b: word('founding', 'abc') }, facts)).toEqual({ type: 'return', through: ['b'] })
    expect(decide('abc', { b: word('member', 'abc') }, facts)).toEqual({ type: 'return', through: ['b'] })
    expect(decide('abc', { b: word('member', 'bc'), c: none }, facts)).toEqual({ type: 'refuse', by: 'b' })
  })
})

test('that somebody had no log stays true of one that founded since, not of one that got an older log', () => {
  const founded = word('member', 'abc', { isNew: true })
  expect(newerLogStatus(none, founded)).toBe(none)
  expect(newerLogStatus(undefined, founded)).toBe(founded)
  const older = word('member', 'abc')
  expect(newerLogStatus(none, older)).toBe(older)
  expect(newerLogStatus(none, word('lost', 'abc'))).toMatchObject({ log: 'lost' })
})

describe('a group without a leader', () => {
  const outlook = (words: Record<NodeId, boolean>) => logAvailabilityOf(voters(...'abc'), (id) => words[id])

  test('needs a decision when those that are left with a log are no majority', () => {
    expect(outlook({ a: true, b: false })).toMatchObject({ needsDecision: false })
    expect(outlook({ a: true, b: false, c: false })).toEqual({
      withLog: ['a'],
      silent: [],
      lost: ['b', 'c'],
      needsDecision: true,
    })
    expect(outlook({ b: false, c: false })).toMatchObject({ needsDecision: true, withLog: [] })
  })

  test('does not miss those who have no vote', () => {
    const members = [...voters('a'), { id: 'b', suffrage: 'non-voter' } as const]
    expect(logAvailabilityOf(members, (id) => id === 'a')).toEqual({
      withLog: ['a'],
      silent: [],
      lost: ['b'],
      needsDecision: false,
    })
  })
})
