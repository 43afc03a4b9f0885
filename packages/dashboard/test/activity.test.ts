import { nanosOf, pinOf, type StateChange } from '@cluster/interface'
import { expect, test } from 'vitest'
import { cidOf, type SeenChange, withChange, withEarlierChange } from '../src/page/activity.ts'

const activityOf = (...changes: readonly StateChange[]) =>
  changes
    .reduce<readonly SeenChange[]>((activity, change) => withChange(activity, { change, seenAt: 1 }), [])
    .map(({ change }) => change.index)

test('an upload that writes its pin twice is one line', () => {
  expect(
    activityOf({ type: 'pin', index: 1, pin: pinOf('new') }, { type: 'pin', index: 2, pin: pinOf('new') }),
  ).toEqual([2])
})

test('an unpin has a line of its own', () => {
  expect(activityOf({ type: 'pin', index: 1, pin: pinOf('a') }, { type: 'unpin', index: 2, cid: 'a' })).toEqual([2, 1])
})

const HOUR_MS = 3_600_000
const written = (cid: string, madeAt: number, seenAt: number | undefined, isUpdate?: true): SeenChange => ({
  change: { type: 'pin', index: seenAt ?? 0, pin: { ...pinOf(cid), timestamp: nanosOf(madeAt) }, isUpdate },
  seenAt,
})
const textsOf = (activity: readonly SeenChange[]) =>
  activity.map(({ change, isUpdate }) => `${isUpdate ? 'update' : change.type} ${cidOf(change)}`)
const linesOf = (...changes: readonly SeenChange[]) => textsOf(changes.reduce(withChange, []))
const [a, b] = [written('a', 1, 1), written('b', 2, 2)]
/** A repair renews the timestamp. */
const repair = written('a', HOUR_MS, HOUR_MS, true)

test('a moved replica is not a new pin', () => {
  expect(linesOf(a, b, written('a', 1, HOUR_MS, true))).toEqual(['pin b', 'pin a'])
  expect(linesOf(b, written('a', 1, HOUR_MS, true))).toEqual(['update a', 'pin b'])
})

test('a repaired pin is not a new pin, whether or not it is listed', () => {
  expect(linesOf(a, b, repair)).toEqual(['update a', 'pin b'])
  expect(linesOf(b, repair)).toEqual(['update a', 'pin b'])
  expect(linesOf(a, written('a', 2_000, 2_000, true))).toEqual(['pin a'])
})

test('a repair from before the page was opened is not a new pin', () => {
  const listed = [written('a', HOUR_MS, undefined), written('b', 2_000, undefined)]
  const earlier = [a, b, written('b', 2_000, 2_000, true), repair].map(({ change }) => change)
  expect(textsOf(earlier.reduce(withEarlierChange, listed))).toEqual(['update a', 'pin b'])
})

test('an undone unpin is a pin, although its timestamp is old', () => {
  const unpin: SeenChange = { change: { type: 'unpin', index: 2, cid: 'a' }, seenAt: 2 }
  expect(linesOf(a, unpin, written('a', 1, HOUR_MS))).toEqual(['pin a', 'unpin a'])
})
