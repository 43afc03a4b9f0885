import { eventually } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { cancelled, type Echo, echoes, started } from './echo.ts'

describe.each([
  ['with one stream each', false],
  ['over pooled streams', true],
])('unary calls %s', (_, isKept) => {
  let echo: Echo
  beforeAll(async () => {
    echo = await echoes(2, { isKept })
  })
  afterAll(() => echo.stop())
  beforeEach(() => {
    cancelled.length = 0
    started.length = 0
  })
  afterEach(async () => {
    await echo.noStreams()
    await echo.noCalls()
  })

  test('carry an argument and a reply', async () => {
    const { client, peer } = echo
    expect(await client.call(peer, 'Echo.Upper', 'abc')).toBe('ABC')
  })

  test('pass the authenticated caller to the handler', async () => {
    const { client, peer, peers } = echo
    expect(await client.call(peer, 'Echo.Secret', '')).toBe(peers[0])
  })

  test('a handler error is thrown with its message', async () => {
    const { client, peer } = echo
    await expect(client.call(peer, 'Echo.Fail', 'no such thing')).rejects.toMatchObject({
      code: 'RPC_FAILED',
      message: 'no such thing',
    })
  })

  test('a ClusterError arrives intact', async () => {
    const { client, peer } = echo
    const failure = client.call(peer, 'Echo.Fail', 'cluster')
    await expect(failure).rejects.toMatchObject({ code: 'BUSY', data: { queue: 'pin', limit: 7 } })
  })

  test('known Go messages become the matching errors', async () => {
    const { client, peer } = echo
    await expect(client.call(peer, 'Echo.Fail', 'not found')).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  })

  test('are rejected for untrusted peers', async () => {
    const distrustful = await echoes(2, { isKept, isTrusted: false })
    onTestFinished(distrustful.stop)
    const { client, peer } = distrustful
    expect(await client.call(peer, 'Echo.Upper', 'open')).toBe('OPEN')
    const failure = client.call(peer, 'Echo.Secret', 'x')
    await expect(failure).rejects.toMatchObject({ code: 'RPC_NOT_AUTHORIZED', data: { method: 'Echo.Secret' } })
  })

  test('a signal cancels the call on both sides', async () => {
    const { client, peer } = echo
    const abort = new AbortController()
    const call = client.call(peer, 'Echo.Slow', undefined, { signal: abort.signal })
    await eventually(() => expect(started).toEqual(['Slow']))
    abort.abort(new Error('changed my mind'))
    await expect(call).rejects.toThrow('changed my mind')
    await eventually(() => expect(cancelled).toEqual(['Slow']))
  })

  test('a call that times out is lost', async () => {
    const { client, peer } = echo
    const call = client.call(peer, 'Echo.Slow', undefined, { timeoutMs: 400 })
    await expect(call).rejects.toMatchObject({ code: 'RPC_LOST', data: { method: 'Echo.Slow' } })
  })

  test('a call is lost if the peer stops while serving it', async () => {
    const other = await echoes(3, { isKept })
    onTestFinished(other.stop)
    const { client, peer, server } = other
    const call = client.call(peer, 'Echo.Slow', undefined)
    const failure = expect(call).rejects.toMatchObject({ code: 'RPC_LOST' })
    await eventually(() => server.openCalls === 1)
    await server.stop()
    await failure
  })

  test('an offline peer is unreachable, with the error of each address', async () => {
    const other = await echoes(3, { isKept })
    onTestFinished(other.stop)
    const { client, peer, hosts } = other
    const address = hosts[1]?.getMultiaddrs()[0]?.toString()
    await hosts[1]?.stop()
    const failure = await client.call(peer, 'Echo.Upper', 'x').catch((err: unknown) => err)
    expect(failure).toMatchObject({ code: 'PEER_UNREACHABLE', data: { peer } })
    expect(failure).toMatchObject({ data: { attempts: [{ address, error: expect.stringContaining('ECONNREFUSED') }] } })
  })

  test('hundreds of concurrent calls succeed before a connection exists', async () => {
    const other = await echoes(2, { isKept })
    onTestFinished(other.stop)
    const { client, peer } = other
    const calls = Array.from({ length: 250 }, (_, i) => client.call(peer, 'Echo.Upper', `a${i}`))
    expect(await Promise.all(calls)).toEqual(calls.map((_, i) => `A${i}`))
  })
})
