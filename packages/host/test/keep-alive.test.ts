import { yamux } from '@chainsafe/libp2p-yamux'
import { systemClock } from '@cluster/runtime'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { pacedYamux } from '../src/yamux/index.ts'
import { KeepAlive } from '../src/yamux/keep-alive.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A connection to a plain yamux that sends no pings of its own. */
function connect() {
  const [ours, theirs] = multiaddrConnectionPair()
  pacedYamux({ enableKeepAlive: false }, new KeepAlive(systemClock))().createStreamMuxer(ours)
  yamux({ enableKeepAlive: false })().createStreamMuxer(theirs)
  return { ours, theirs, sent: vi.spyOn(ours, 'send') }
}

it('an idle connection stays open, for one ping every ten seconds', async () => {
  const { ours, sent } = connect()
  await vi.advanceTimersByTimeAsync(61_000)
  expect(ours.status).toBe('open')
  expect(sent).toHaveBeenCalledTimes(6)
})

it('a connection whose remote end has gone is closed within 15 seconds', async () => {
  const { ours, theirs } = connect()
  vi.spyOn(theirs, 'send').mockReturnValue(true)
  await vi.advanceTimersByTimeAsync(14_000)
  expect(ours.status).toBe('open')
  await vi.advanceTimersByTimeAsync(1_000)
  expect(ours.status).toBe('aborted')
})

it('with 99 connections, each is pinged within 30 seconds and closed within 45', async () => {
  const keepAlive = new KeepAlive(systemClock)
  const [ping, abort] = [vi.fn(), vi.fn()]
  for (let i = 0; i < 99; i++) keepAlive.add({ ping, abort })
  const countsAfter = async (ms: number) => {
    await vi.advanceTimersByTimeAsync(ms)
    return [ping.mock.calls.length, abort.mock.calls.length]
  }
  expect(await countsAfter(20_000)).toEqual([0, 0])
  expect(await countsAfter(10_000)).toEqual([99, 0])
  expect(await countsAfter(15_000)).toEqual([99, 99])
})
