import type { Clock } from '@cluster/interface'
import { eventually, VirtualClock } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { GO_CONCURRENCY } from '../src/call-limiter.ts'
import { keptStreamingProtocol } from '../src/header.ts'
import { RpcClient, streamOpener } from '../src/index.ts'
import { cancelled, collect, type Echo, echoes, methods, PROTOCOL } from './echo.ts'

let echo: Echo
beforeEach(() => {
  cancelled.length = 0
})

/** Waits until the send buffers are non-empty and stable, and returns their sizes. */
const whenStill = async ({ hosts }: Echo): Promise<readonly number[]> => {
  const buffered = (): number[] =>
    hosts.flatMap((host) => host.getConnections().flatMap((c) => c.streams.map((s) => s.writeBufferLength)))
  let before: number[] = []
  await eventually(() => {
    const now = buffered()
    const isStill = now.some((n) => n > 0) && now.join() === before.join()
    before = now
    return isStill
  })
  return before
}

describe.each([
  { streams: 'a stream each', isKept: false },
  { streams: 'reused streams', isKept: true },
])('streaming calls on $streams', ({ isKept }) => {
  beforeAll(async () => {
    echo = await echoes(2, { isKept })
  })
  afterAll(() => echo.stop())
  afterEach(async () => void (await Promise.all([echo.noStreams(), echo.noCalls()])))

  const clientAt = (clock: Clock): RpcClient<typeof methods> => {
    const [libp2p] = echo.hosts
    if (libp2p === undefined) throw new Error('a node is needed')
    const speaks = (_: string, protocol: string) => isKept && protocol === keptStreamingProtocol(PROTOCOL)
    return new RpcClient({ methods, protocol: PROTOCOL, clock, openStream: streamOpener({ libp2p }), speaks })
  }

  test('arguments and replies flow concurrently', async () => {
    const { client, peer } = echo
    const next = [Promise.withResolvers<number>(), Promise.withResolvers<number>()]
    const args = async function* () {
      for (const { promise } of next) yield await promise
    }
    const replies = client.stream(peer, 'Echo.Double', args())
    next[0]?.resolve(1)
    expect((await replies.next()).value).toBe(2)
    next[1]?.resolve(5)
    expect((await replies.next()).value).toBe(10)
    expect((await replies.next()).done).toBe(true)
  })

  test('a call queued behind long ones does not report the peer as unreachable', async () => {
    const { peer } = echo
    const clock = new VirtualClock()
    const client = clientAt(clock)
    const end = Promise.withResolvers<number>()
    const args = async function* () {
      yield 1
      yield await end.promise
    }
    const three = async function* () {
      yield 3
    }
    const long = Array.from({ length: GO_CONCURRENCY.upload }, () => client.stream(peer, 'Echo.Double', args()))
    for (const replies of long) await replies.next()
    const waiting = collect(client.stream(peer, 'Echo.Double', three()))
    const inTime = collect(client.stream(peer, 'Echo.Double', three(), { timeoutMs: 60_000 }))
    inTime.catch(() => {})
    await clock.advance(60_000)
    await expect(inTime).rejects.toMatchObject({ code: 'PEER_UNREACHABLE' })
    end.resolve(2)
    for (const replies of long) expect(await collect(replies)).toEqual([4])
    expect(await waiting).toEqual([6])
  })

  test('slow uploads do not block lists', async () => {
    const { client, peer } = echo
    const end = Promise.withResolvers<number>()
    const slowly = async function* () {
      yield await end.promise
    }
    const uploads = Array.from({ length: 100 }, () => collect(client.stream(peer, 'Echo.Double', slowly())))
    expect(await collect(client.stream(peer, 'Echo.Double', [3]))).toEqual([6])
    end.resolve(2)
    for (const replies of uploads) expect(await replies).toEqual([4])
  })

  test('no arguments and no replies are fine', async () => {
    const { client, peer } = echo
    expect(await collect(client.stream(peer, 'Echo.Double', []))).toEqual([])
  })

  test('a mid-stream error is thrown after the preceding replies', async () => {
    const { client, peer } = echo
    const seen: number[] = []
    const reading = (async () => {
      for await (const reply of client.stream(peer, 'Echo.Count', [3, -1])) seen.push(reply)
    })()
    await expect(reading).rejects.toMatchObject({ code: 'RPC_FAILED', message: 'counts up only' })
    expect(seen).toEqual([0, 1, 2])
  })

  test.each([
    { end: 'its end', args: [3], outcome: [1, 2] },
    { end: 'an error', args: [3, -1], outcome: 'counts up only' },
  ])('a list with $end waits for a reader that pauses after the server has finished', async ({ args, outcome }) => {
    const clock = new VirtualClock()
    const slow = await echoes(2, { clock, isKept })
    onTestFinished(() => slow.stop())
    const replies = slow.client.stream(slow.peer, 'Echo.Count', args)
    await replies.next()
    await slow.noCalls()
    await clock.advance(30 * 60_000)
    expect(await collect(replies).catch((err: Error) => err.message)).toEqual(outcome)
  })

  test('ending the iteration cancels the call', async () => {
    const { client, peer } = echo
    for await (const _ of client.stream(peer, 'Echo.Flood', [1_000])) break
    await eventually(() => expect(cancelled).toEqual(['Flood']))
  })

  test('an error in the argument source ends the call', async () => {
    const { client, peer } = echo
    const args = async function* () {
      yield 1
      throw new Error('the source is broken')
    }
    const failure = collect(client.stream(peer, 'Echo.Double', args()))
    await expect(failure).rejects.toMatchObject({ name: 'Error', message: 'the source is broken' })
  })

  test('a slow reader applies backpressure to a fast server', async () => {
    const { client, peer } = echo
    const replies = client.stream(peer, 'Echo.Flood', [100_000])
    await replies.next()
    expect(Math.max(...(await whenStill(echo)))).toBeLessThan(1 << 20)
    await replies.return(undefined)
  })

  test('a reader may pause for many minutes, as when paging through a long list', async () => {
    const clock = new VirtualClock()
    const slow = await echoes(2, { clock, isKept })
    onTestFinished(() => slow.stop())
    const replies = slow.client.stream(slow.peer, 'Echo.Flood', [100_000])
    await replies.next()
    await whenStill(slow)
    await clock.advance(30 * 60_000)
    for (let i = 0; i < 100; i++) expect((await replies.next()).value?.length).toBe(100_000)
    await replies.return(undefined)
  })

  describe('a peer that does not read its arguments', () => {
    /** The server reads only the first argument, then floods us with replies. */
    const sizes = async function* () {
      for (let i = 0; i < 1_000_000; i++) yield 100_000
    }

    test('is waited for without a timeout', async () => {
      const clock = new VirtualClock()
      const replies = clientAt(clock).stream(echo.peer, 'Echo.Flood', sizes())
      await replies.next()
      await whenStill(echo)
      await clock.advance(30 * 60_000)
      for (let i = 0; i < 100; i++) expect((await replies.next()).value?.length).toBe(100_000)
      await replies.return(undefined)
    })

    test('fails the call as lost when the connection closes', async () => {
      const replies = echo.client.stream(echo.peer, 'Echo.Flood', sizes())
      await replies.next()
      await whenStill(echo)
      for (const connection of echo.hosts[0]?.getConnections() ?? []) connection.abort(new Error('no answer to a ping'))
      await expect(collect(replies)).rejects.toMatchObject({ code: 'RPC_LOST' })
    })
  })

  test('20 MB of arguments are accepted', async () => {
    const { client, peer } = echo
    const block = new Uint8Array(256 * 1024)
    const [reply] = await collect(
      client.stream(
        peer,
        'Echo.Blocks',
        Array.from({ length: 80 }, () => block),
      ),
    )
    expect(reply?.length).toBe((80 * block.length) % 251)
  })
})
