import * as fc from 'fast-check'
import { expect, inject, it } from 'vitest'
import { seedOf } from './seed.ts'

it('the seed is fixed unless TEST_SEED sets it', () => {
  expect([{}, { TEST_SEED: '' }, { TEST_SEED: '0' }, { TEST_SEED: '77' }].map(seedOf)).toEqual([1, 1, 0, 77])
})

it('TEST_SEED=random draws a new seed each time', () => {
  expect(new Set(Array.from({ length: 5 }, () => seedOf({ TEST_SEED: 'random' }))).size).toBeGreaterThan(1)
})

it.each(['x', '-1', '1.5', '2147483648'])('TEST_SEED=%s is rejected', (setting) => {
  expect(() => seedOf({ TEST_SEED: setting })).toThrow(`TEST_SEED is "${setting}": use an integer`)
})

it('properties are checked with the printed seed', async () => {
  await expect(fc.assert(fc.property(fc.nat(), () => false))).rejects.toThrow(`seed: ${inject('seed')},`)
})
