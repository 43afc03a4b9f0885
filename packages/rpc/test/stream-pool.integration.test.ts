import { text } from '@cluster/msgpack'
import { systemClock } from '@cluster/runtime'
import { eventually, VirtualClock } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { keptProtocol, keptStreamingProtocol, responseCodec } from '../src/header.ts'
import { RpcClient, streamOpener } from '../src/index.ts'
import { cancelled, collect, type Echo, echoes, methods, PROTOCOL } from './echo.ts'
import { streamsOf } from './nodes.ts'

describe('pooled streams', () => {
  let echo: Echo
  const kept = (): number => streamsOf(hostOf(echo), keptProtocol(PROTOCOL))
  beforeAll(async () => {
    echo = await echoes(2, { isKept: true })
  })
  afterAll(() => echo.stop())

  test('are reused, with one stream per concurrent call', async () => {
    const { client, peer } = echo
    for (let i = 0; i < 20; i++) expect(await client.call(peer, 'Echo.Upper', `a${i}`)).toBe(`A${i}`)
    expect(kept()).toBe(1)
    const calls = Array.from({ length: 10 }, (_, i) => client.call(peer, 'Echo.Upper', `b${i}`))
    expect(await Promise.all(calls)).toEqual(calls.map((_, i) => `B${i}`))
    expect(kept()).toBe(10)
  })

  test('are closed after a call that fails, is cancelled or times out', async () => {
    const { client, peer } = echo
    const before = kept()
    await client.call(peer, 'Echo.Fail', 'no').catch(() => {})
    await eventually(() => expect(kept()).toBe(before - 1))
    await client.call(peer, 'Echo.Slow', undefined, { timeoutMs: 5 }).catch(() => {})
    await eventually(() => expect(kept()).toBe(before - 2))
    expect(await client.call(peer, 'Echo.Upper', 'still')).toBe('STILL')
  })

  test('are replaced if the remote has closed them', async () => {
    const other = await echoes(2, { isKept: true })
    onTestFinished(other.stop)
    const { client, peer, server } = other
    await client.call(peer, 'Echo.Upper', 'x')
    await server.stop()
    await server.start()
    await eventually(() => expect(streamsOf(hostOf(other), keptProtocol(PROTOCOL))).toBe(0))
    expect(await client.call(peer, 'Echo.Upper', 'again')).toBe('AGAIN')
  })

  test('never deliver extra bytes as the next reply', async () => {
    const other = await echoes(2, { isKept: true })
    onTestFinished(other.stop)
    const { client, peer, hosts } = other
    const success = responseCodec.encode({
      service: { service: 'Echo', method: 'Upper' },
      error: '',
      errorType: 0,
      code: '',
      data: '',
    })
    const reply = (response: string) => Buffer.concat([success, text().encode(response)])
    let served = 0
    const respond = (stream: Stream) => {
      const n = ++served
      stream.addEventListener('message', () => stream.send(Buffer.concat([reply(`${n}`), reply('surplus')])))
    }
    await hosts[1]?.handle(keptProtocol(PROTOCOL), respond, { force: true })
    for (const n of ['1', '2', '3']) expect(await client.call(peer, 'Echo.Upper', 'x')).toBe(n)
  })

  test('are closed when idle', async () => {
    const clock = new VirtualClock()
    const openStream = streamOpener({ libp2p: hostOf(echo) })
    const client = new RpcClient({ methods, protocol: PROTOCOL, clock, openStream, speaks: () => true })
    const before = kept()
    await Promise.all(['a', 'b', 'c'].map((arg) => client.call(echo.peer, 'Echo.Upper', arg)))
    expect(kept()).toBe(before + 3)
    await clock.advance(20_000)
    await client.call(echo.peer, 'Echo.Upper', 'd')
    await clock.advance(20_000)
    await eventually(() => expect(kept()).toBe(before + 1))
    await clock.advance(60_000)
    await eventually(() => expect(kept()).toBe(before))
  })

  test('are only used with peers known to support them', async () => {
    const openStream = streamOpener({ libp2p: hostOf(echo) })
    const client = new RpcClient({ methods, protocol: PROTOCOL, clock: systemClock, openStream })
    const before = kept()
    expect(await client.call(echo.peer, 'Echo.Upper', 'go')).toBe('GO')
    expect(kept()).toBe(before)
  })
})

describe('pooled streams of streaming calls', () => {
  const start = async (clock = new VirtualClock()) => {
    const echo = await echoes(2, { isKept: true, clock })
    onTestFinished(echo.stop)
    const streams = () =>
      hostOf(echo)
        .getConnections()
        .flatMap((connection) => connection.streams)
    const ids = () => streams().flatMap(({ id, protocol }) => (protocol === keptStreamingProtocol(PROTOCOL) ? id : []))
    return { ...echo, ids }
  }

  test('carry one call after another, whatever arguments the handlers leave unread', async () => {
    const { client, peer, ids } = await start()
    await collect(client.stream(peer, 'Echo.Double', []))
    const first = ids()
    expect(first).toHaveLength(1)
    const calls = fc.tuple(
      fc.constantFrom('Echo.Double', 'Echo.First'),
      fc.array(fc.nat(), { minLength: 1, size: 'medium' }),
    )
    await fc.assert(
      fc.property(calls, async ([name, args]) => {
        const expected = name === 'Echo.First' ? args.slice(0, 1) : args.map((arg) => 2 * arg)
        expect(await collect(client.stream(peer, name, args))).toEqual(expected)
      }),
    )
    expect(ids()).toEqual(first)
  })

  test("abort the handler's signal when its call ends", async () => {
    const { client, peer } = await start()
    cancelled.length = 0
    await collect(client.stream(peer, 'Echo.Count', [1]))
    expect(cancelled).toEqual(['Count'])
  })

  test('are closed after a call that fails', async () => {
    const { client, peer, ids } = await start()
    await expect(collect(client.stream(peer, 'Echo.Count', [-1, 5]))).rejects.toThrow('counts up only')
    await eventually(() => expect(ids()).toEqual([]))
    expect(await collect(client.stream(peer, 'Echo.Count', [2]))).toEqual([0, 1])
  })

  test('are reset if the arguments do not end after the handler has returned', async () => {
    const clock = new VirtualClock()
    const { client, peer, noCalls } = await start(clock)
    const endless = async function* () {
      yield 1
      await new Promise(() => {})
    }
    const replies = client.stream(peer, 'Echo.First', endless())
    expect((await replies.next()).value).toBe(1)
    await clock.advance(5_000)
    await expect(replies.next()).rejects.toMatchObject({ code: 'RPC_LOST' })
    await noCalls()
  })

  test('do not take a closed stream for the end of the replies', async () => {
    const { client, peer, hosts } = await start()
    await hosts[1]?.handle(keptStreamingProtocol(PROTOCOL), (stream) => stream.close(), { force: true })
    await expect(collect(client.stream(peer, 'Echo.Double', [1]))).rejects.toMatchObject({ code: 'RPC_LOST' })
  })

  test('are not used with a peer that is only known to reuse the streams of unary calls', async () => {
    const echo = await start()
    await echo.hosts[1]?.unhandle(keptStreamingProtocol(PROTOCOL))
    const speaks = (_: string, protocol: string) => protocol === keptProtocol(PROTOCOL)
    const client = new RpcClient({
      methods,
      protocol: PROTOCOL,
      openStream: streamOpener({ libp2p: hostOf(echo) }),
      speaks,
    })
    expect(await collect(client.stream(echo.peer, 'Echo.Double', [1]))).toEqual([2])
  })
})

const hostOf = ({ hosts }: Echo) => {
  const [host] = hosts
  if (host === undefined) throw new Error('a node is needed')
  return host
}
