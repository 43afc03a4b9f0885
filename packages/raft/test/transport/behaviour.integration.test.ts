import { Writer } from '@cluster/msgpack'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { Entry, Request, Response } from '../../src/core/types.ts'
import { EntryType } from '../../src/core/types.ts'
import { Lane, type LaneLimits } from '../../src/transport/lane.ts'
import { Libp2pTransport, RAFT_PROTOCOL } from '../../src/transport/libp2p.ts'
import { writeRequest } from '../../src/transport/messages.ts'
import { nodes, type TestNode } from './nodes.ts'

type Handler = (request: Request) => Promise<Response | undefined>

const accept: Handler = async (request) => {
  const common = { id: request.id, from: request.to, to: request.from, term: request.term, success: true, lastIndex: 5 }
  return request.type === 'heartbeat'
    ? { type: 'heartbeat-response', ...common }
    : { type: 'append-response', ...common, noRetryBackoff: false }
}

let hosts: TestNode[]
beforeAll(async () => {
  hosts = await nodes(3)
})
afterAll(async () => void (await Promise.all(hosts.map(({ libp2p }) => libp2p.stop()))))

const host = (i: number): TestNode => {
  const found = hosts[i]
  if (found === undefined) throw new Error(`no node ${i}`)
  return found
}

const transport = async (i: number, limits: Partial<LaneLimits> = {}, handler: Handler = accept) => {
  const logger = new MemoryLogger()
  const one = new Libp2pTransport({ ...host(i), clock: systemClock, logger }, limits)
  const responses: Response[] = []
  const unreachable: number[] = []
  const requests: Request[] = []
  one.onRequest((request) => {
    requests.push(request)
    return handler(request)
  })
  one.onResponse((response) => responses.push(response))
  one.onUnreachable((_, id) => unreachable.push(id))
  await one.start()
  onTestFinished(() => one.stop())
  return { transport: one, responses, unreachable, requests, logger }
}

const header = (from: number, to: number, id: number) => ({ id, from: host(from).id, to: host(to).id, term: 3 })
const append = (from: number, to: number, id: number, entries: Entry[] = []) => ({
  ...header(from, to, id),
  type: 'append' as const,
  prevIndex: 1,
  prevTerm: 1,
  commit: 1,
  entries,
})
const heartbeat = (from: number, to: number, id: number) => ({ ...header(from, to, id), type: 'heartbeat' as const })
const command = (index: number, bytes: number): Entry => ({
  index,
  term: 3,
  type: EntryType.command,
  data: new Uint8Array(bytes).fill(index),
})
const frameOf = (request: Request, size = 0): Uint8Array => {
  const writer = new Writer()
  writeRequest(writer, request, size)
  return writer.take()
}

const limits: LaneLimits = {
  requestsMax: 4,
  bytesMax: 1_000,
  timeoutMs: 1_000,
  backoffMs: [50, 400],
  idleMs: 1_000,
  maxMessageBytes: 1_000,
}

/** Opens a raw Raft stream from node 0 to node 1. */
const rawStream = (): Promise<Stream> =>
  host(0).openStream(host(1).id, RAFT_PROTOCOL, { signal: AbortSignal.timeout(20_000) })

describe('a transport registered before its node exists', () => {
  test('responds to early requests once it starts', async () => {
    const early = new Libp2pTransport({ ...host(1), clock: systemClock, logger: new MemoryLogger() })
    await early.offer()
    onTestFinished(() => early.stop())
    const sender = await transport(0)
    for (const id of [1, 2]) sender.transport.send(append(0, 1, id))
    // The request has arrived, but there is no handler yet.
    const stream = await rawStream()
    await stream.close()
    expect(sender.responses).toEqual([])
    early.onRequest(accept)
    await early.start()
    await eventually(() => expect(sender.responses.map(({ id }) => id)).toEqual([1, 2]))
    expect(sender.unreachable).toEqual([])
  })

  test('aborts early requests if it stops without a node', async () => {
    const early = new Libp2pTransport({ ...host(1), clock: systemClock, logger: new MemoryLogger() })
    await early.offer()
    const sender = await transport(0)
    sender.transport.send(append(0, 1, 1))
    const stream = await rawStream()
    await early.stop()
    await eventually(() => expect(sender.unreachable).toEqual([1]))
    await eventually(() => expect(stream.status).not.toBe('open'))
  })
})

describe('a misbehaving sender', () => {
  test('has its stream closed without a response when it impersonates another peer', async () => {
    const { requests } = await transport(1)
    const stream = await rawStream()
    stream.send(frameOf({ ...heartbeat(2, 1, 1) }))
    await eventually(() => stream.status === 'reset')
    expect(requests).toEqual([])
  })

  test.each<[string, Uint8Array]>([
    ['an unknown type', new Uint8Array([9, 0x80])],
    ['nonsense', new Uint8Array([0, 0xc1])],
    ['a header announcing 2 GB', new Uint8Array([0, 0xdd, 0x7f, 0xff, 0xff, 0xff])],
  ])('has its stream closed without a response when it sends %s', async (_, bytes) => {
    const { requests } = await transport(1)
    const stream = await rawStream()
    stream.send(bytes)
    await eventually(() => stream.status === 'reset')
    expect(requests).toEqual([])
  })

  test('has its stream closed when it stalls mid-message or stays idle', async () => {
    await transport(1, { timeoutMs: 100, idleMs: 200 })
    const [halfway, silent] = [await rawStream(), await rawStream()]
    halfway.send(frameOf(append(0, 1, 1, [command(2, 100)])).subarray(0, 50))
    silent.addEventListener('message', () => {})
    silent.send(frameOf(heartbeat(0, 1, 1)))
    await eventually(() => expect([halfway.status, silent.status]).toEqual(['reset', 'reset']))
  })

  test('has its stream closed when its snapshot data does not arrive', async () => {
    await transport(1, { timeoutMs: 100 })
    const stream = await rawStream()
    const meta = { index: 5, term: 1, configuration: { servers: [] }, configurationIndex: 1 }
    stream.send(frameOf({ ...header(0, 1, 1), type: 'snapshot', meta }, 1_000))
    await eventually(() => stream.status === 'reset')
  })

  test('cannot affect other peers with corrupt messages', async () => {
    await transport(1)
    const near = await transport(2)
    const frames = [
      frameOf(heartbeat(0, 1, 1)),
      frameOf(append(0, 1, 2, [command(2, 100), command(3, 50)])),
      frameOf({ ...header(0, 1, 3), type: 'vote', lastIndex: 4, lastTerm: 2, leadershipTransfer: false }),
    ]
    for (let seed = 1; seed <= 60; seed++) {
      const random = new SeededRandom(seed)
      const bytes = Buffer.from(frames[seed % frames.length] ?? [])
      for (let n = 1 + Math.floor(random.next() * 3); n > 0; n--) {
        bytes[Math.floor(random.next() * bytes.length)] = Math.floor(random.next() * 256)
      }
      const stream = await rawStream()
      stream.addEventListener('message', () => {})
      stream.send(bytes.subarray(0, 1 + Math.floor(random.next() * bytes.length)))
      void stream.close().catch(() => {})
      near.transport.send(heartbeat(2, 1, seed))
      await eventually(() => expect(near.responses.at(-1), `seed ${seed}`).toMatchObject({ id: seed }))
    }
    expect(near.unreachable).toEqual([])
  })
})

describe('memory for inbound requests', () => {
  const MESSAGE_BYTES = 512 * 1024
  const limits = { maxMessageBytes: MESSAGE_BYTES, timeoutMs: 60_000 }

  test('is limited per peer across streams, without blocking its heartbeats or other peers', async () => {
    await transport(1, limits)
    const near = await transport(2)
    // A valid request without its last byte.
    const part = frameOf(append(0, 1, 1, [command(2, MESSAGE_BYTES - 1_000)])).subarray(0, -1)
    const streams: Stream[] = []
    for (let n = 1; n <= 12; n++) {
      const stream = await rawStream()
      streams.push(stream)
      stream.send(part)
      near.transport.send(heartbeat(2, 1, n))
      await eventually(() => expect(near.responses.at(-1)).toMatchObject({ id: n }))
    }
    // The per-peer memory limit holds four maximum-size messages, so only four of the streams stay open.
    const open = () => streams.filter(({ status }) => status === 'open').length
    await eventually(() => expect(open()).toBe(4))
    expect(near.unreachable).toEqual([])
  })

  test('stops growing while the node is slow to respond', async () => {
    const gate = Promise.withResolvers<void>()
    const far = await transport(1, limits, async (request) => {
      if (request.type === 'append') await gate.promise
      return accept(request)
    })
    const near = await transport(0)
    const appends = () => far.requests.filter(({ type }) => type === 'append').length
    for (let id = 1; id <= 8; id++) near.transport.send(append(0, 1, id, [command(id, 200_000)]))
    await eventually(() => appends() === 3)
    near.transport.send(heartbeat(0, 1, 100))
    await eventually(() => expect(near.responses.map(({ id }) => id)).toEqual([100]))
    expect(appends()).toBe(3)
    gate.resolve()
    await eventually(() => expect(near.responses.length).toBe(9))
    expect(near.unreachable).toEqual([])
  })
})

describe('sending', () => {
  test('heartbeats are not blocked by entries that the follower is slow to accept', async () => {
    const gate = Promise.withResolvers<void>()
    await transport(1, {}, async (request) => {
      if (request.type === 'append') await gate.promise
      return accept(request)
    })
    const near = await transport(0)
    for (let id = 1; id <= 20; id++) near.transport.send(append(0, 1, id, [command(id, 200_000)]))
    near.transport.send(heartbeat(0, 1, 100))
    await eventually(() => expect(near.responses.map(({ id }) => id)).toEqual([100]))
    gate.resolve()
    await eventually(() => expect(near.responses.length).toBe(21))
    expect(near.responses.slice(1).map(({ id }) => id)).toEqual(Array.from({ length: 20 }, (_, i) => i + 1))
  })

  test('a thousand heartbeats and appends leave two streams open, and none when both have stopped', async () => {
    const far = await transport(1)
    const near = await transport(0)
    for (let id = 1; id <= 1_000; id++) {
      near.transport.send(id % 2 === 0 ? heartbeat(0, 1, id) : append(0, 1, id, [command(id, 300)]))
      if (id % 100 === 0) await eventually(() => near.responses.length === id)
    }
    const streams = (): Stream[] =>
      host(0)
        .libp2p.getConnections()
        .flatMap((connection) => connection.streams.filter(({ protocol }) => protocol === RAFT_PROTOCOL))
    expect(streams().length).toBe(2)
    await near.transport.stop()
    await far.transport.stop()
    await eventually(() => expect(streams()).toEqual([]))
  })

  test('an idle stream is closed, and reopened on demand', async () => {
    await transport(1)
    const near = await transport(0, { idleMs: 300, timeoutMs: 300 })
    near.transport.send(heartbeat(0, 1, 1))
    await eventually(() => near.responses.length === 1)
    await eventually(() =>
      host(0)
        .libp2p.getConnections()
        .every((connection) => connection.streams.every(({ protocol }) => protocol !== RAFT_PROTOCOL)),
    )
    near.transport.send(heartbeat(0, 1, 2))
    await eventually(() => expect(near.responses.map(({ id }) => id)).toEqual([1, 2]))
    expect(near.unreachable).toEqual([])
  })

  test('reports a request that times out as unreachable', async () => {
    await transport(1, {}, () => new Promise(() => {}))
    const near = await transport(0, { timeoutMs: 50 })
    near.transport.send(heartbeat(0, 1, 1))
    near.transport.send(heartbeat(0, 1, 2))
    await eventually(() => expect(near.unreachable).toEqual([1, 2]))
  })

  test('reports a timeout on a previously idle stream', async () => {
    await transport(1, {}, (request) => (request.term === 3 ? accept(request) : new Promise(() => {})))
    const clock = new VirtualClock()
    const responses: Response[] = []
    const unreachable: number[] = []
    const lane = new Lane({
      clock,
      limits: { ...limits, idleMs: 30_000 },
      open: (signal) => host(0).openStream(host(1).id, RAFT_PROTOCOL, { signal }),
      onResponse: (response) => responses.push(response),
      onUnreachable: ({ id }) => unreachable.push(id),
    })
    onTestFinished(() => lane.close())
    lane.send(heartbeat(0, 1, 1))
    await eventually(() => expect(responses.length).toBe(1))
    await clock.advance(1_000)
    lane.send({ ...heartbeat(0, 1, 2), term: 4 })
    await clock.advance(999)
    expect(unreachable).toEqual([])
    await clock.advance(1)
    expect(unreachable).toEqual([2])
  })

  test('reports a request that times out while queued behind a full stream', async () => {
    await transport(1)
    const clock = new VirtualClock()
    const opened = Promise.withResolvers<void>()
    const unreachable: number[] = []
    const lane = new Lane({
      clock,
      limits: { ...limits, idleMs: 30_000 },
      open: async (signal) => {
        const stream = await host(0).openStream(host(1).id, RAFT_PROTOCOL, { signal })
        Object.defineProperty(stream, 'writableNeedsDrain', { value: true })
        setImmediate(opened.resolve)
        return stream
      },
      onResponse: () => {},
      onUnreachable: ({ id }) => unreachable.push(id),
    })
    onTestFinished(() => lane.close())
    lane.send(heartbeat(0, 1, 1))
    await opened.promise
    await clock.advance(999)
    expect(unreachable).toEqual([])
    await clock.advance(1)
    expect(unreachable).toEqual([1])
  })
})

describe('an unreachable peer', () => {
  const failing = () => {
    const clock = new VirtualClock()
    const dials: number[] = []
    const unreachable: number[] = []
    const lane = new Lane({
      clock,
      limits,
      open: () => {
        dials.push(clock.monotonic())
        return Promise.reject(new Error('nobody there'))
      },
      onResponse: () => {},
      onUnreachable: ({ id }) => unreachable.push(id),
    })
    const request = (id: number): Request => ({ id, from: 'a', to: 'b', term: 1, type: 'heartbeat' })
    return { clock, dials, unreachable, lane, request }
  }

  test('is redialed with exponential backoff, and immediately once it connects', async () => {
    const { clock, dials, lane, request } = failing()
    const start = clock.monotonic()
    for (let at = 0; at < 2_000; at += 10) {
      lane.send(request(at))
      await clock.advance(0)
      await clock.advance(10)
    }
    const pauses = dials.slice(1).map((at, i) => at - (dials[i] ?? 0))
    expect(pauses).toEqual([50, 100, 200, 400, 400, 400, 400])
    expect(dials[0]).toBe(start)
    lane.retryNow()
    lane.send(request(9_999))
    expect(dials.at(-1)).toBe(clock.monotonic())
  })

  test('has a bounded queue, and every request is reported once', async () => {
    const { clock, lane, unreachable, request } = failing()
    for (let id = 1; id <= 10; id++) lane.send(request(id))
    await clock.advance(0)
    expect(unreachable.sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
  })
})
