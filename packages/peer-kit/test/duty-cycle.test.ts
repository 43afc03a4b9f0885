import { expect, it } from 'vitest'
import { DutyCycle } from '../src/duty-cycle.ts'

const restsAfter = (...seconds: number[]): number[] => {
  const cycle = new DutyCycle()
  return seconds.map((took) => cycle.restAfter(took * 1_000) / 1_000)
}

it('a scan rests twenty times as long as it took', () => expect(restsAfter(1, 2, 0)).toEqual([20, 40, 0]))

it('a single slow scan rests for a minute', () => expect(restsAfter(1, 3_600, 1)).toEqual([20, 60, 20]))

it('scans that stay slow get their full rest', () => expect(restsAfter(10, 10, 10)).toEqual([60, 200, 200]))
