import { text } from '@cluster/msgpack'
import { expect, onTestFinished, test } from 'vitest'
import { keptProtocol, keptStreamingProtocol, serviceIdCodec } from '../src/header.ts'
import { collect, type Echo, echoes, PROTOCOL } from './echo.ts'
import { streamsOf } from './nodes.ts'

let echo: Echo

/** Every way for a call to end. */
const ways: Record<string, () => Promise<unknown>> = {
  'a reply': () => echo.client.call(echo.peer, 'Echo.Upper', 'x'),
  'an error': () => echo.client.call(echo.peer, 'Echo.Fail', 'no'),
  'a deadline': () => echo.client.call(echo.peer, 'Echo.Slow', undefined, { timeoutMs: 5 }),
  'a signal': () => echo.client.call(echo.peer, 'Echo.Slow', undefined, { signal: AbortSignal.timeout(5) }),
  'all replies': () => collect(echo.client.stream(echo.peer, 'Echo.Count', [5])),
  'an error after replies': () => collect(echo.client.stream(echo.peer, 'Echo.Count', [2, -1])),
  'an iteration left early': async () => {
    for await (const _ of echo.client.stream(echo.peer, 'Echo.Flood', [100])) break
  },
  'arguments that fail': () =>
    collect(
      echo.client.stream(
        echo.peer,
        'Echo.Double',
        (async function* () {
          yield 1
          throw new Error('broken')
        })(),
      ),
    ),
  'an unknown method': () => raw(serviceIdCodec.encode({ service: 'Echo', method: 'Nope' })),
  'a bad argument': () =>
    raw(Buffer.concat([serviceIdCodec.encode({ service: 'Echo', method: 'Upper' }), Buffer.of(1)])),
  'half a call': () => raw(serviceIdCodec.encode({ service: 'Echo', method: 'Upper' }).subarray(0, 9)),
  'a reset': async () => {
    const [host, far] = echo.hosts
    const stream = await host?.dialProtocol(far?.peerId ?? [], PROTOCOL)
    stream?.send(Buffer.concat([serviceIdCodec.encode({ service: 'Echo', method: 'Upper' }), text().encode('x')]))
    stream?.abort(new Error('reset'))
  },
}

const raw = async (bytes: Uint8Array): Promise<void> => {
  const [host, far] = echo.hosts
  const stream = await host?.dialProtocol(far?.peerId ?? [], PROTOCOL)
  stream?.addEventListener('message', () => {})
  stream?.send(bytes)
  await stream?.close()
}

test.each([
  ['with one stream each', false],
  ['over pooled streams', true],
])('hundreds of calls %s leak nothing, however they end', async (_, isKept) => {
  echo = await echoes(2, { isKept, timeouts: { argMs: 500, stallMs: 500, pauseMs: 500, lingerMs: 500 } })
  onTestFinished(() => echo.stop())
  for (let round = 0; round < 50; round++) {
    await Promise.all(Object.values(ways).map((way) => way().catch(() => {})))
  }
  await echo.noStreams()
  await echo.noCalls()
  for (const protocol of [keptProtocol(PROTOCOL), keptStreamingProtocol(PROTOCOL)])
    expect(echo.hosts.map((host) => streamsOf(host, protocol) <= 256)).toEqual([true, true])
})
