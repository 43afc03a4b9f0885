import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { OVERDUE_MS, Poller, stalest } from '../src/page/poller.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms)

/** Polls a peer whose responses count up. */
async function start(everyMs: number, takesMs = 0) {
  const peer = { requests: 0, takesMs, error: undefined as Error | undefined, isPaused: false }
  const request = async () => {
    const value = ++peer.requests
    if (peer.takesMs > 0) await new Promise((resolve) => setTimeout(resolve, peer.takesMs))
    if (peer.error !== undefined) throw peer.error
    return value
  }
  const poller = new Poller(request, everyMs, () => peer.isPaused)
  poller.start()
  onTestFinished(() => poller.stop())
  await advance(takesMs)
  return { peer, poller }
}

test('a value is stale while its renewal hangs, and until the view is left', async () => {
  const { peer, poller } = await start(1_000)
  const receivedAt = Date.now()
  peer.takesMs = 60_000
  await advance(1_000 + OVERDUE_MS - 1)
  expect(stalest.value).toBeUndefined()
  await advance(1)
  expect(stalest.value).toMatchObject({ value: 1, receivedAt })
  expect(peer.requests).toBe(2)
  poller.stop()
  expect(stalest.value).toBeUndefined()
})

test('lasting failures make a value stale, but a single one does not', async () => {
  const { peer } = await start(1_000)
  const error = new Error('refused')
  peer.error = error
  await advance(1_000)
  peer.error = undefined
  await advance(2 * OVERDUE_MS)
  expect(stalest.value).toBeUndefined()
  peer.error = error
  await advance(1_000 + OVERDUE_MS)
  expect(stalest.value).toMatchObject({ error })
  peer.error = undefined
  await advance(1_000)
  expect(stalest.value).toBeUndefined()
})

test('a paused poll makes no request, and raises no warning', async () => {
  const { peer, poller } = await start(1_000)
  peer.error = new Error('unauthorized')
  await advance(1_000)
  Object.assign(peer, { isPaused: true, error: undefined })
  await advance(60_000)
  expect([peer.requests, stalest.value]).toEqual([2, undefined])
  peer.isPaused = false
  poller.resume()
  await advance(0)
  expect(poller.state.value.value).toBe(3)
})

test('a change during a request outdates its response, and repeats it once', async () => {
  const { peer, poller } = await start(Number.POSITIVE_INFINITY, 1_000)
  poller.refresh()
  poller.renew()
  await advance(1_000)
  expect(poller.state.value).toMatchObject({ value: 2, isOutdated: true })
  await advance(600_000)
  expect(poller.state.value).toMatchObject({ value: 3, isOutdated: false })
  expect(peer.requests).toBe(3)
})

test('constant changes keep the peer busy for a fifth of the time, and starve no response', async () => {
  const { poller } = await start(Number.POSITIVE_INFINITY, 1_000)
  for (let ms = 0; ms < 50_000; ms += 100) {
    poller.renew()
    await advance(100)
  }
  expect(poller.state.value.value).toBe(11)
})

test('a value can be outdated without a request', async () => {
  const { peer, poller } = await start(Number.POSITIVE_INFINITY)
  poller.outdate()
  await advance(600_000)
  expect([peer.requests, poller.state.value.isOutdated]).toEqual([1, true])
})
