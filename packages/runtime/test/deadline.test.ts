import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { systemClock as clock } from '../src/clock.ts'
import { Deadline, within, withinOrAbort } from '../src/deadline.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const never = new Promise<never>(() => {})

describe('a deadline', () => {
  it('fires after its timeout with the given reason', async () => {
    const reason = new Error('expired')
    using deadline = new Deadline(clock, 100, { expired: () => reason })
    await vi.advanceTimersByTimeAsync(99)
    expect(deadline).toMatchObject({ hasPassed: false, elapsedMs: 99, signal: { aborted: false } })
    await vi.advanceTimersByTimeAsync(1)
    expect(deadline).toMatchObject({ hasPassed: true, signal: { aborted: true, reason } })
  })

  it('resets the timeout on every restart', async () => {
    using deadline = new Deadline(clock, 100)
    await vi.advanceTimersByTimeAsync(80)
    deadline.restart()
    await vi.advanceTimersByTimeAsync(99)
    expect(deadline.signal.aborted).toBe(false)
    await vi.advanceTimersByTimeAsync(1)
    expect(deadline.signal.aborted).toBe(true)
  })

  it('fires with the outer signal, even if that has already fired', () => {
    const outer = new AbortController()
    using deadline = new Deadline(clock, 100, outer)
    outer.abort('left')
    using late = new Deadline(clock, 100, outer)
    for (const { hasPassed, signal } of [deadline, late]) {
      expect({ hasPassed, reason: signal.reason }).toEqual({ hasPassed: false, reason: 'left' })
    }
  })

  it('never fires once it has ended, or without a limit', async () => {
    const outer = new AbortController()
    const ended = new Deadline(clock, 100, outer)
    ended.end()
    using unlimited = new Deadline(clock, 0)
    await vi.advanceTimersByTimeAsync(1_000_000)
    outer.abort()
    expect([ended.signal.aborted, unlimited.signal.aborted]).toEqual([false, false])
  })
})

describe('a call with a timeout', () => {
  it('returns its result', async () => {
    expect(await within(clock, 1_000, {}, async () => 'answer')).toBe('answer')
  })

  it('rejects on timeout, even if it ignores its signal', async () => {
    const call = expect(within(clock, 2_500, {}, () => never)).rejects.toThrow('timed out after 2.5s')
    await vi.advanceTimersByTimeAsync(2_500)
    await call
  })

  it('rejects with the abort reason, and does not start if already aborted', async () => {
    const outer = new AbortController()
    const call = within(clock, 1_000, outer, () => never)
    outer.abort('left')
    await expect(call).rejects.toBe('left')
    let isBegun = false
    const begin = async () => {
      isBegun = true
    }
    await expect(within(clock, 1_000, outer, begin)).rejects.toBe('left')
    expect(isBegun).toBe(false)
  })
})

it('aborts the stream when work on it times out', async () => {
  const stream = new AbortController()
  const work = () =>
    new Promise((_, reject) => stream.signal.addEventListener('abort', () => reject(stream.signal.reason)))
  const late = expect(withinOrAbort(clock, 30, stream, 'no reply', work)).rejects.toThrow('no reply within 30 ms')
  await vi.advanceTimersByTimeAsync(30)
  await late
  const other = new AbortController()
  expect(await withinOrAbort(clock, 30, other, 'no reply', async () => 1)).toBe(1)
  await vi.advanceTimersByTimeAsync(30)
  expect(other.signal.aborted).toBe(false)
})
