import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { callAll, systemClock as clock, inRotation, nearestFirst, pause } from '../src/index.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const peers = Array.from({ length: 100 }, (_, i) => `peer ${String(i).padStart(2, '0')}`)

it('calls 32 peers at a time', async () => {
  const calls = { running: 0, most: 0 }
  const call = async () => {
    calls.most = Math.max(calls.most, ++calls.running)
    await pause(clock, 10)
    calls.running--
  }
  const replies = Array.fromAsync(callAll(peers, call, { clock }))
  await vi.advanceTimersByTimeAsync(50)
  expect((await replies).filter((reply) => 'value' in reply)).toHaveLength(100)
  expect(calls.most).toBe(32)
})

it('reaches a healthy peer behind any number of frozen ones, and keeps its deadline', async () => {
  const call = (peer: string) => (peer === 'peer 99' ? Promise.resolve('fine') : new Promise(() => {}))
  const replies = Array.fromAsync(callAll(peers, call, { clock, limitMs: 1_500 }))
  await vi.advanceTimersByTimeAsync(1_500)
  const [first, ...rest] = await replies
  expect(first).toEqual({ peer: 'peer 99', value: 'fine' })
  expect(rest).toEqual(peers.slice(0, 99).map((peer) => ({ peer, error: new Error('timed out after 1.5s') })))
})

it('calls no further peers once the consumer has left', async () => {
  let calls = 0
  for await (const _ of callAll(peers, async () => calls++ === 0 || pause(clock, 1_000), { clock })) break
  await vi.advanceTimersByTimeAsync(2_000)
  expect(calls).toBe(33)
})

it('picks neighbours that pick each other', () => {
  const neighbours = (self: string) => nearestFirst(peers, self).slice(0, 4)
  expect(neighbours('peer 00')).toEqual(['peer 01', 'peer 99', 'peer 02', 'peer 98'])
  for (const peer of peers) for (const other of neighbours(peer)) expect(neighbours(other)).toContain(peer)
  expect(nearestFirst(peers, 'peer 50').toSorted()).toEqual(peers.filter((peer) => peer !== 'peer 50'))
})

it('gives every peer a turn', () => {
  const rounds = Array.from({ length: 7 }, (_, round) => inRotation(peers, 16, round))
  expect(rounds.map(({ length }) => length)).toEqual(Array(7).fill(16))
  expect(new Set(rounds.flat()).size).toBe(100)
})
