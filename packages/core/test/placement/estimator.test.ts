import { expect, it } from 'vitest'
import { Estimator } from '../../src/placement/moves/estimator.ts'

/** The estimate after these samples of the bytes left, each with its time in seconds. */
function after(samples: readonly (readonly [number, number])[], last: { isPaused?: boolean; limit?: number } = {}) {
  const estimator = new Estimator()
  const unset = { isPaused: false, limit: undefined }
  return samples
    .map(([seconds, bytes], i) =>
      estimator.of({ at: seconds * 1_000, bytes, ...unset, ...(i === samples.length - 1 && last) }),
    )
    .at(-1)
}
const steady = (bytesAt: (seconds: number) => number, until: number) =>
  Array.from({ length: until / 10 + 1 }, (_, i) => [10 * i, bytesAt(10 * i)] as const)

it('uses the limit until it has measured a rate', () => {
  expect(after([[0, 100]])).toEqual({ bytesLeft: 100, isPaused: false })
  expect(after([[0, 100]], { limit: 10 })).toEqual({ bytesLeft: 100, secondsLeft: 10, isPaused: false })
})

it('follows a change of the rate', () => {
  const samples = steady((s) => 200_000 - 100 * Math.min(s, 1_000) - 10 * Math.max(s - 1_000, 0), 2_000)
  expect(after(samples)).toMatchObject({ bytesPerSecond: 10, secondsLeft: 9_000 })
})

it('keeps a rate while a large pin takes longer than its window', () => {
  expect(after(steady((s) => (s < 1_000 ? 4_000 : 2_000), 2_000))).toMatchObject({ bytesPerSecond: 1 })
})

it('starts over when more work appears', () => {
  expect(after(steady((s) => (s < 20 ? 100 - s : 1_000 - 5 * s), 40))).toMatchObject({ bytesPerSecond: 5 })
})

it('predicts no time during a pause', () => {
  const samples = steady((s) => 100 - s, 20)
  expect(after(samples, { isPaused: true, limit: 10 })).toEqual({ bytesLeft: 80, isPaused: true })
})
