import { int } from '@cluster/msgpack'
import { eventually, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { bulkProtocol } from '../src/header.ts'
import { type Carrier, defineMethods, RpcClient, RpcServer, streaming, streamOpener, unary } from '../src/index.ts'
import { PROTOCOL } from './echo.ts'
import { nodes, streamsOf } from './nodes.ts'

const numbers = { arg: int(), reply: int(), access: 'trusted' } as const
const methods = defineMethods({
  'Test.Plain': unary(numbers),
  'Test.Bulk': unary({ ...numbers, isBulk: true, isBatched: true }),
  'Test.BulkStream': streaming({ ...numbers, isBulk: true }),
})

async function start({ hasCarrier = true } = {}) {
  const [near, far] = await nodes(2)
  if (near === undefined || far === undefined) throw new Error('two nodes are needed')
  const state = { isTrusted: true }
  /** Whether the server has allowed each stream that it has passed to its carrier. */
  const allowed: boolean[] = []
  const carrier: Carrier = {
    carry(stream, isAllowed) {
      if (stream.direction === 'inbound') allowed.push(isAllowed)
      return stream
    },
  }
  const clock = new VirtualClock()
  const common = { methods, protocol: PROTOCOL, clock }
  const server = new RpcServer({
    ...common,
    libp2p: far,
    carrier: hasCarrier ? carrier : undefined,
    isTrusted: () => state.isTrusted,
    handlers: { 'Test.Plain': async (n) => n, 'Test.Bulk': async (n) => n, 'Test.BulkStream': (args) => args },
  })
  await server.start()
  onTestFinished(async () => {
    await server.stop()
    await Promise.all([near.stop(), far.stop()])
  })
  const speaks = (_: string, protocol: string) => far.getProtocols().includes(protocol)
  const client = new RpcClient({ ...common, carrier, speaks, openStream: streamOpener({ libp2p: near }) })
  const carried = () => streamsOf(near, bulkProtocol(PROTOCOL))
  return { client, peer: far.peerId.toString(), state, allowed, clock, carried }
}

test.each([true, false])(
  'bulk calls of all kinds share a carried stream if the server has a carrier: %s',
  async (hasCarrier) => {
    const { client, peer, allowed, carried } = await start({ hasCarrier })
    expect(await client.call(peer, 'Test.Plain', 1)).toBe(1)
    expect(carried()).toBe(0)
    expect(await Promise.all([1, 2].map((n) => client.call(peer, 'Test.Bulk', n)))).toEqual([1, 2])
    expect(allowed).toEqual(hasCarrier ? [true] : [])
    expect(await Array.fromAsync(client.stream(peer, 'Test.BulkStream', [3, 4]))).toEqual([3, 4])
    expect(await client.call(peer, 'Test.Bulk', 5)).toBe(5)
    expect(allowed).toEqual(hasCarrier ? [true] : [])
  },
)

test('a peer that is no longer trusted loses its carried streams, and is refused as on any other', async () => {
  const { client, peer, state, allowed, clock, carried } = await start()
  await client.call(peer, 'Test.Bulk', 1)
  await clock.advance(5_000)
  expect(carried()).toBe(1)
  state.isTrusted = false
  await clock.advance(1_000)
  await eventually(() => carried() === 0)
  await expect(client.call(peer, 'Test.Bulk', 1)).rejects.toMatchObject({ code: 'RPC_NOT_AUTHORIZED' })
  expect(allowed).toEqual([true, false])
})
