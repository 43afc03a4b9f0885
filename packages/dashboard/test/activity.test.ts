import { nanosOf, pinOf, type StateChange } from '@cluster/interface'
import { expect, test } from 'vitest'
import { cidOf, type SeenChange, withChange } from '../src/page/activity.ts'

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
const written = (cid: string, madeAt: number, seenAt: number): SeenChange => ({
  change: { type: 'pin', index: seenAt, pin: { ...pinOf(cid), timestamp: nanosOf(madeAt) } },
  seenAt,
})
const linesOf = (...changes: readonly SeenChange[]) =>
  changes.reduce(withChange, []).map(({ change, isUpdate }) => `${isUpdate ? 'update' : change.type} ${cidOf(change)}`)

test('a moved replica is not a new pin', () => {
  const [a, b] = [written('a', 1, 1), written('b', 2, 2)]
  expect(linesOf(a, b, written('a', 1, HOUR_MS))).toEqual(['pin b', 'pin a'])
  expect(linesOf(b, written('a', 1, HOUR_MS))).toEqual(['update a', 'pin b'])
  // A repair renews the timestamp.
  expect(linesOf(a, b, written('a', HOUR_MS, HOUR_MS))).toEqual(['update a', 'pin b'])
})

test('an undone unpin is a pin, although its timestamp is old', () => {
  const unpin: SeenChange = { change: { type: 'unpin', index: 2, cid: 'a' }, seenAt: 2 }
  expect(linesOf(written('a', 1, 1), unpin, written('a', 1, HOUR_MS))).toEqual(['pin a', 'unpin a'])
})
