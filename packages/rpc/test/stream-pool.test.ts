import { text } from '@cluster/msgpack'
import { eventually, systemClock, VirtualClock } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { keptProtocol, responseCodec } from '../src/header.ts'
import { RpcClient, streamOpener } from '../src/index.ts'
import { type Echo, echoes, methods, PROTOCOL } from './echo.ts'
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
      ...{ service: { service: 'Echo', method: 'Upper' }, error: '', errorType: 0, code: '', data: '' },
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

const hostOf = ({ hosts }: Echo) => {
  const [host] = hosts
  if (host === undefined) throw new Error('a node is needed')
  return host
}
