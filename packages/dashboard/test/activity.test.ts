import { pinOf, type StateChange } from '@cluster/interface'
import { expect, test } from 'vitest'
import { type SeenChange, withChange } from '../src/page/activity.ts'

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
