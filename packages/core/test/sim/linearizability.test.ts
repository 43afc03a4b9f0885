import { expect, it } from 'vitest'
import { type Call, isLinearizable, type Value } from './linearizability.ts'

const write = (value: Value, startedAt: number, endedAt: number): Call => ({
  label: 'write',
  startedAt,
  endedAt,
  admits: () => true,
  writes: { value },
})
const read = (value: Value, startedAt: number, endedAt = startedAt): Call => ({
  label: 'read',
  startedAt,
  endedAt,
  admits: (actual) => actual === value,
})
const unknown = Infinity

it.for([
  ['overlapping writes in either order', true, [write('a', 0, 3), write('b', 1, 2), read('a', 4)]],
  ['a stale read', false, [write('a', 0, 1), write('b', 2, 3), read('a', 4)]],
  ['a read of a later write', false, [read('a', 0), write('a', 1, 2)]],
  ['an unknown write that never happens', true, [write('a', 0, unknown), read(undefined, 1)]],
  ['an unknown write that happens late', true, [write('a', 0, unknown), write('b', 1, 2), read('a', 3)]],
  [
    'an unknown write that happens twice',
    false,
    [write('a', 0, unknown), read('a', 1), write('b', 2, 3), read('a', 4)],
  ],
  [
    'a delete that happens twice',
    false,
    [write('a', 0, 1), write(undefined, 2, 7), read(undefined, 3), write('b', 4, 5), read(undefined, 8)],
  ],
] as const)('a history with %s is linearizable: %s', ([, expected, calls]) => {
  expect(isLinearizable(calls)).toBe(expected)
})
