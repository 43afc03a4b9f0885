import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Factors, formatFactors, parseFactors } from '../src/factors.ts'

it.each<readonly [string, Factors | undefined]>([
  ['2', { min: 2, max: 2 }],
  ['2-3', { min: 2, max: 3 }],
  ['all', { min: -1, max: -1 }],
  ['-1', { min: -1, max: -1 }],
  ...['', '0', '3-2', '2-all', '-1-2', '2-', '1.5', '2\n'].map((text) => [text, undefined] as const),
])('reads the factors %j as %j', (text, factors) => expect(parseFactors(text)).toEqual(factors))

it('reads only valid factors, and reads back what it has formatted', () => {
  const factor = fc.integer({ min: -3, max: 20 })
  fc.assert(
    fc.property(factor, factor, (min, max) => {
      const isValid = (min === -1 && max === -1) || (min > 0 && min <= max)
      expect(parseFactors(formatFactors({ min, max }))).toEqual(isValid ? { min, max } : undefined)
    }),
  )
})
