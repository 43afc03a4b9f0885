import { expect, test } from 'vitest'
import { type Points, perMinute, ticksUpTo, totalOf } from '../src/page/charts/series.ts'

const MINUTE = 60_000
const from = (start: number, ...values: number[]): Points => values.map((value, i) => [(start + i) * MINUTE, value])

test('the rate of a counter stays positive across a restart', () => {
  expect(perMinute(from(0, 0, 30, 30, 5))).toEqual(from(0, 30, 30, 0, 5))
})

test('a total leaves out a peer that has stopped reporting, and continues after the longest series', () => {
  expect(totalOf([from(0, 1, 1, 1, 1, 1), from(4, 10, 20, 30, 40)])).toEqual(from(0, 1, 1, 1, 11, 11, 21, 30, 40))
})

test.each([
  [0, [0, 1]],
  [7, [0, 2, 4, 6, 8]],
  [1.3e12, [0, 5e11, 1e12, 1.5e12]],
])('the axis up to %d has round ticks', (max, ticks) => expect(ticksUpTo(max)).toEqual(ticks))
