import { expect, test } from 'vitest'
import { fullIn } from '../src/page/forecast.ts'

const HOUR = 3_600_000
const line = (peer: string, free: (hour: number) => number, hours = 10) => ({
  peer,
  points: Array.from({ length: hours }, (_, hour) => [hour * HOUR, free(hour)] as const),
})

test('forecasts the peer that fills up first', () => {
  const histories = [line('a', (hour) => 1_000 - 10 * hour), line('b', (hour) => 500 - 10 * hour)]
  expect(fullIn(histories, 9 * HOUR)).toBeCloseTo(41 * HOUR, -3)
  expect(fullIn(histories, 10 * HOUR)).toBeCloseTo(40 * HOUR, -3)
})

test('peers whose free space is not shrinking never fill up', () => {
  expect(fullIn([line('a', () => 5), line('b', (hour) => hour)], 9 * HOUR)).toBe(Number.POSITIVE_INFINITY)
})

test('makes no forecast from too few points', () => {
  expect(fullIn([], 0)).toBeUndefined()
  expect(fullIn([line('a', (hour) => 9 - hour, 3)], 0)).toBeUndefined()
})
