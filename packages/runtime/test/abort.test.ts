import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { asError, pause, unlessAborted, untilAborted } from '../src/abort.ts'
import { systemClock as clock } from '../src/clock.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const never = new Promise<never>(() => {})

it('stops waiting when the signal fires or has already fired', async () => {
  const control = new AbortController()
  const waiting = unlessAborted(never, control.signal)
  control.abort('left')
  await expect(waiting).rejects.toBe('left')
  await expect(unlessAborted(never, control.signal)).rejects.toBe('left')
  expect(await unlessAborted(Promise.resolve(1), undefined)).toBe(1)
})

it('abandons and closes a source that hangs', async () => {
  const control = new AbortController()
  let isEnded = false
  const hanging: AsyncIterable<number> = {
    [Symbol.asyncIterator]: () => {
      let count = 0
      return {
        next: () => (count++ === 0 ? Promise.resolve({ done: false, value: 1 }) : never),
        return: async () => {
          isEnded = true
          return { done: true, value: undefined }
        },
      }
    },
  }
  const seen: number[] = []
  const reading = (async () => {
    for await (const value of untilAborted(hanging, control.signal)) {
      seen.push(value)
      queueMicrotask(() => control.abort('left'))
    }
  })()
  await expect(reading).rejects.toBe('left')
  expect({ seen, isEnded }).toEqual({ seen: [1], isEnded: true })
})

it('a pause ends after its delay or on abort', async () => {
  const control = new AbortController()
  const whole = pause(clock, 100, control.signal)
  await vi.advanceTimersByTimeAsync(100)
  await whole
  const left = pause(clock, 100, control.signal)
  control.abort('left')
  await expect(left).rejects.toBe('left')
  await expect(pause(clock, 100, control.signal)).rejects.toBe('left')
})

it('wraps any thrown value in an Error', () => {
  const error = new TypeError('wrong')
  expect(asError(error)).toBe(error)
  expect(asError('text')).toEqual(new Error('text'))
})
