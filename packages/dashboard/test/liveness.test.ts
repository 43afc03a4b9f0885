import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Liveness, PROBE_TIMEOUT_MS, SILENCE_MS } from '../src/page/liveness.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms)

function watch() {
  const peer = { isFrozen: false, isHidden: false, probes: 0 }
  const probe = (signal: AbortSignal) =>
    new Promise<boolean>((resolve, reject) => {
      peer.probes++
      if (!peer.isFrozen) resolve(true)
      signal.addEventListener('abort', () => reject(signal.reason))
    })
  const liveness = new Liveness(probe, () => peer.isHidden)
  liveness.heard()
  return { peer, liveness }
}

test('a frozen peer is unreachable within five seconds, and until it responds again', async () => {
  const { peer, liveness } = watch()
  await advance(10 * SILENCE_MS)
  expect(liveness.isUnreachable.value).toBe(false)
  const frozenAt = Date.now()
  peer.isFrozen = true
  await advance(5_000)
  expect([liveness.isUnreachable.value, liveness.heardAt]).toEqual([true, frozenAt])
  peer.isFrozen = false
  await advance(SILENCE_MS)
  expect(liveness.isUnreachable.value).toBe(false)
})

test('a lost probe does not count if another request was answered meanwhile', async () => {
  const { peer, liveness } = watch()
  peer.isFrozen = true
  await advance(SILENCE_MS + 1)
  liveness.heard()
  await advance(PROBE_TIMEOUT_MS)
  expect(liveness.isUnreachable.value).toBe(false)
})

test('a hidden page sends no probe', async () => {
  const { peer } = watch()
  peer.isHidden = true
  await advance(60_000)
  expect(peer.probes).toBe(0)
  peer.isHidden = false
  await advance(SILENCE_MS)
  expect(peer.probes).toBe(1)
})
