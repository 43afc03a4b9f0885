import { yamux } from '@chainsafe/libp2p-yamux'
import { silentLogger } from '@cluster/runtime'
import type { StreamMuxerFactory } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { libp2pLogger } from '../src/libp2p-logger.ts'
import type { Bytes } from '../src/yamux/frames.ts'
import { pacedYamux } from '../src/yamux/index.ts'
import { drained } from './counted-stream.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
const virtualNow = (): number => Number(vi.getMockedSystemTime())
afterEach(() => void vi.useRealTimers())

const MIB = 2 ** 20
/** Rates in bytes per millisecond. */
const FAST = 10_000
const ONE_MBIT = 125
const CHUNK = new Uint8Array(65_536)

/** One direction of a link: an unbounded queue in front of a wire. Several connections can share it. */
function wire(route: Route): (bytes: number, arrive: () => void) => void {
  let [freeAt, arrivesAt] = [0, 0]
  return (bytes, arrive) => {
    freeAt = Math.max(freeAt, virtualNow()) + bytes / route.rate
    arrivesAt = Math.max(arrivesAt, Math.ceil(freeAt + route.roundTrip / 2))
    setTimeout(arrive, arrivesAt - virtualNow())
  }
}

class Route {
  readonly out = wire(this)
  readonly back = wire(this)
  /** All connections over a route start at one host. */
  host: StreamMuxerFactory = pacedYamux()()
  rate: number
  roundTrip: number

  constructor(rate: number, roundTrip: number) {
    this.rate = rate
    this.roundTrip = roundTrip
  }

  /** Runs for `ms`, and returns the longest time that a heartbeat and its response took. */
  async slowestHeartbeat(ms: number): Promise<number> {
    let slowest = 0
    const timer = setInterval(() => {
      const at = virtualNow()
      this.out(100, () => this.back(100, () => (slowest = Math.max(slowest, virtualNow() - at))))
    }, 100)
    await vi.advanceTimersByTimeAsync(ms)
    clearInterval(timer)
    return slowest
  }
}

class End extends AbstractMessageStream {
  forward: (data: Bytes) => void = () => undefined
  override sendData(data: Bytes) {
    this.forward(data)
    return { sentBytes: data.byteLength, canSendMore: true }
  }
  override async close() {}
  override sendReset() {}
  override sendPause() {}
  override sendResume() {}
}

/** Opens a connection with one stream, and leaves it idle for a while. */
async function connect(route: Route, [out, back] = [route.out, route.back]) {
  const log = libp2pLogger(silentLogger).forComponent('test')
  const [near, far] = [new End({ log, direction: 'outbound' }), new End({ log, direction: 'inbound' })]
  near.forward = (data) => out(data.byteLength, () => far.onData(data))
  far.forward = (data) => back(data.byteLength, () => near.onData(data))
  let received = 0
  pacedYamux()()
    .createStreamMuxer(far)
    .addEventListener('stream', ({ detail }) =>
      detail.addEventListener('message', ({ data }) => (received += data.byteLength)),
    )
  const stream = await route.host.createStreamMuxer(near).createStream()
  await vi.advanceTimersByTimeAsync(2_000)
  const write = async (size: number) => {
    for (let left = size; left > 0; left -= CHUNK.length)
      if (!stream.send(CHUNK.subarray(0, left))) await drained(stream)
  }
  return {
    flood: () => void write(Number.POSITIVE_INFINITY),
    async bytesIn(ms: number) {
      const before = received
      await vi.advanceTimersByTimeAsync(ms)
      return received - before
    },
    /** Returns the milliseconds until `size` bytes have arrived. */
    async transfer(size: number) {
      const [start, end] = [virtualNow(), received + size]
      void write(size)
      while (received < end) await vi.advanceTimersByTimeAsync(10)
      return virtualNow() - start
    },
  }
}

it('10 kB cross an idle connection without waiting for a response, every time', async () => {
  const connection = await connect(new Route(FAST, 80))
  for (const pause of [300, 300, 5_000, 60_000, 0]) {
    expect(await connection.transfer(10_240)).toBeLessThan(80)
    await vi.advanceTimersByTimeAsync(pause)
  }
})

it('a transfer on an idle connection opens up like slow start', async () => {
  const connection = await connect(new Route(FAST, 80))
  // TCP needs seven round trips for this. The ping that precedes the transfer adds one.
  expect(await connection.transfer(MIB)).toBeLessThan(9 * 80)
})

it('a route that grew longer while the connection was idle is as fast as on a new connection', async () => {
  const fresh = await (await connect(new Route(FAST, 80))).transfer(16 * MIB)
  const route = new Route(FAST, 0)
  const connection = await connect(route)
  await connection.transfer(MIB)
  await connection.bytesIn(20_000)
  route.roundTrip = 80
  expect(await connection.transfer(16 * MIB)).toBeLessThan(1.1 * fresh)
})

it.each([80, 240])('a transfer fills the link again after its round trip has grown to %i ms', async (roundTrip) => {
  const route = new Route(FAST / 2, 0)
  const connection = await connect(route)
  connection.flood()
  await connection.bytesIn(500)
  route.roundTrip = roundTrip
  await connection.bytesIn(9_000)
  expect(await connection.bytesIn(4_000)).toBeGreaterThan(0.75 * 4_000 * route.rate)
})

it('a transfer shortens its queue after the route has become shorter', async () => {
  const route = new Route(ONE_MBIT, 240)
  const connection = await connect(route)
  connection.flood()
  await connection.bytesIn(10_000)
  route.roundTrip = 0
  await connection.bytesIn(8_000)
  expect(await route.slowestHeartbeat(10_000)).toBeLessThan(250)
})

it.each([
  ['one transfer', 1, 0, 0],
  ['six transfers that start together', 6, 0, 0],
  ['four transfers that start in turn', 4, 0, 3_300],
  ['transfers in both directions', 2, 2, 700],
])('heartbeats survive %s on a slow link, whose queue does not creep up', async (_, outward, inward, gap) => {
  const route = new Route(ONE_MBIT, 20)
  const connections = []
  for (let n = 0; n < outward + inward; n++)
    connections.push(await connect(route, n < outward ? [route.out, route.back] : [route.back, route.out]))
  let early = 0
  for (const connection of connections) {
    connection.flood()
    early = Math.max(early, await route.slowestHeartbeat(gap))
  }
  early = Math.max(early, await route.slowestHeartbeat(20_000))
  expect(early).toBeLessThan(700)
  expect(await route.slowestHeartbeat(60_000)).toBeLessThan(350)
})

it('the queue of a sender that does not pace itself does not widen its window', async () => {
  const route = new Route(8 * ONE_MBIT, 20)
  route.host = yamux()()
  const connection = await connect(route)
  connection.flood()
  // The initial window alone fills this link for 262 ms.
  expect(await route.slowestHeartbeat(30_000)).toBeLessThan(350)
})
