import { eventually } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { callAll, streamAll } from '../src/index.ts'
import { cancelled, collect, type Echo, echoes } from './echo.ts'

let echo: Echo
beforeAll(async () => {
  echo = await echoes(3)
})
afterAll(() => echo.stop())
beforeEach(() => {
  cancelled.length = 0
})
afterEach(async () => void (await echo.noStreams()))

describe('fan-out', () => {
  test('each peer has its own deadline and its own error', async () => {
    const other = await echoes(4)
    onTestFinished(other.stop)
    const { client, peers, hosts } = other
    await hosts[3]?.stop()
    const others = peers.slice(1)
    const answers = await callAll(client, others, 'Echo.Upper', 'x', { timeoutMs: 20_000 })
    expect(answers.map(({ peer }) => peer)).toEqual(others)
    expect(answers.map((response) => ('value' in response ? response.value : 'failed'))).toEqual(['X', 'X', 'failed'])
    const slow = await callAll(client, others.slice(0, 2), 'Echo.Slow', undefined, { timeoutMs: 400 })
    expect(slow.map(({ error }) => error)).toEqual([
      expect.objectContaining({ code: 'RPC_LOST' }),
      expect.objectContaining({ code: 'RPC_LOST' }),
    ])
  })

  test('streams of all peers are merged; one that fails does not end the others', async () => {
    const other = await echoes(3)
    onTestFinished(other.stop)
    const { client, peers, hosts } = other
    const answers = await collect(streamAll(client, peers.slice(1), 'Echo.Count', [100], { timeoutMs: 20_000 }))
    expect(answers.length).toBe(200)
    await hosts[2]?.stop()
    const others = await collect(streamAll(client, peers.slice(1), 'Echo.Count', [3], { timeoutMs: 20_000 }))
    expect(others.filter((response) => 'value' in response).length).toBe(3)
    expect(others.find(({ error }) => error !== undefined)).toMatchObject({
      peer: peers[2],
      error: { code: 'PEER_UNREACHABLE' },
    })
  })

  test('ending the iteration early cancels all calls', async () => {
    const { client, peers } = echo
    const seen = new Set<string>()
    for await (const { peer } of streamAll(client, peers.slice(1), 'Echo.Flood', [1_000], { timeoutMs: 20_000 })) {
      if (seen.add(peer).size === 2) break
    }
    await eventually(() => expect(cancelled).toEqual(['Flood', 'Flood']))
  })
})
