import { yieldToEventLoop } from '@cluster/runtime'
// biome-ignore lint/correctness/noUndeclaredDependencies: the project that runs the suite supplies Vitest
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Entry, NodeId, Request } from '../core/types.ts'
import type { RaftTransport } from '../ports.ts'
import { command, configurationEntry, noop, plain, snapshotMeta } from './entries.ts'
import { answerTo, Recorder, sourceOf, until, withoutId } from './transport-recorder.ts'

export interface TransportUnderTest {
  readonly id: NodeId
  readonly transport: RaftTransport
}

export interface TransportSuite {
  readonly name: string
  /** Creates `count` transports that can reach each other once started. */
  create(count: number): Promise<readonly TransportUnderTest[]>
  /** Called after each test; the suite has stopped the transports. */
  destroy(): Promise<void>
}

/** Conformance tests for `RaftTransport` implementations. */
export function transportSuite(suite: TransportSuite): void {
  describe(`${suite.name} as RaftTransport`, () => {
    let nodes: readonly Recorder[] = []
    beforeEach(async () => {
      nodes = (await suite.create(3)).map((node) => new Recorder(node))
      for (const { transport } of nodes) await transport.start()
    })
    afterEach(async () => {
      for (const { transport } of nodes) await transport.stop()
      await suite.destroy()
    })
    const node = (i: number): Recorder => {
      const found = nodes[i]
      if (!found) throw new RangeError(`no node ${i}`)
      return found
    }

    messageTests(node)
    failureTests(node)
    streamTests(node)
  })
}

type Node = (i: number) => Recorder

function messageTests(node: Node): void {
  test('delivers an append with entries of every type, and its response', async () => {
    const entries: Entry[] = [
      command(5, 3, 'x'.repeat(100_000)),
      noop(6, 4),
      configurationEntry(7, 4, {
        servers: [
          { id: node(0).id, suffrage: 'voter' },
          { id: node(1).id, suffrage: 'non-voter' },
        ],
      }),
      { ...command(8, 2 ** 40, ''), data: Uint8Array.from({ length: 256 }, (_, i) => i) },
    ]
    node(0).append(node(1), 1, entries)
    await until(() => expect(node(0).responses).toHaveLength(1))
    const [request] = node(1).requests
    expect(request).toMatchObject({
      type: 'append',
      from: node(0).id,
      to: node(1).id,
      term: 7,
      prevIndex: 4,
      prevTerm: 3,
      commit: 2,
    })
    expect(plain(request?.type === 'append' ? request.entries : [])).toEqual(plain(entries))
    expect(node(0).responses).toEqual([
      {
        id: 1,
        type: 'append-response',
        from: node(1).id,
        to: node(0).id,
        term: 9,
        success: true,
        lastIndex: 12,
        noRetryBackoff: false,
      },
    ])
  })

  test('distinguishes an empty append from a heartbeat', async () => {
    node(0).append(node(1), 1)
    node(0).transport.send({ ...node(0).header(node(1), 2), type: 'heartbeat' })
    await until(() => expect(node(0).responses).toHaveLength(2))
    expect(
      node(1)
        .requests.map(({ type }) => type)
        .sort(),
    ).toEqual(['append', 'heartbeat'])
    expect(node(0).responses.find(({ id }) => id === 2)).toMatchObject({
      type: 'heartbeat-response',
      success: true,
      lastIndex: 12,
    })
  })

  test('delivers rejections', async () => {
    node(1).answer = async (request) => ({
      ...answerTo(request),
      type: 'append-response',
      success: false,
      lastIndex: 3,
      noRetryBackoff: true,
    })
    node(0).append(node(1), 1)
    await until(() => expect(node(0).responses).toHaveLength(1))
    expect(node(0).responses[0]).toMatchObject({ id: 1, success: false, lastIndex: 3, noRetryBackoff: true })
  })

  test('delivers votes, pre-votes and TimeoutNow', async () => {
    const [from, to] = [node(0), node(1)]
    const requests: Request[] = [
      { ...from.header(to, 1), type: 'vote', lastIndex: 4, lastTerm: 3, leadershipTransfer: true },
      { ...from.header(to, 2), type: 'pre-vote', lastIndex: 4, lastTerm: 3, leadershipTransfer: false },
    ]
    for (const request of requests) if (request.type !== 'snapshot') from.transport.send(request)
    from.transport.send({ ...from.header(to, 3), type: 'timeout-now' })
    await until(() => expect(from.responses).toHaveLength(3))
    const seen = new Map(to.requests.map((request) => [request.type, request]))
    for (const request of requests) {
      const found = seen.get(request.type)
      expect(found && withoutId(found)).toEqual(withoutId(request))
    }
    expect(seen.get('timeout-now')).toMatchObject({ from: from.id, to: to.id })
    const byId = new Map(from.responses.map((response) => [response.id, response]))
    expect(byId.get(1)).toMatchObject({ type: 'vote-response', granted: true, term: 9, from: to.id })
    expect(byId.get(2)).toMatchObject({ type: 'pre-vote-response', granted: true, term: 9 })
    expect(byId.get(3)).toMatchObject({ type: 'timeout-now-response' })
  })

  test('delivers append responses in request order, however long each takes', async () => {
    const waiting: (() => void)[] = []
    node(1).answer = async (request) => {
      await new Promise<void>((resolve) => waiting.push(resolve))
      return answerTo(request)
    }
    for (let id = 1; id <= 2; id++) node(0).append(node(1), id)
    await until(() => expect(waiting.length).toBeGreaterThan(0))
    while (node(0).responses.length < 2) {
      waiting.pop()?.()
      await yieldToEventLoop()
    }
    expect(node(0).responses.map(({ id }) => id)).toEqual([1, 2])
  })

  test('does not block a heartbeat behind a pending append', async () => {
    const gate = Promise.withResolvers<void>()
    node(1).answer = async (request) => {
      if (request.type === 'append') await gate.promise
      return answerTo(request)
    }
    node(0).append(node(1), 1)
    node(0).transport.send({ ...node(0).header(node(1), 2), type: 'heartbeat' })
    await until(() => expect(node(0).responses.map(({ id }) => id)).toEqual([2]))
    gate.resolve()
    await until(() => expect(node(0).responses.map(({ id }) => id)).toEqual([2, 1]))
  })

  test('delivers exactly one response each to hundreds of requests between all nodes', async () => {
    const pairs = [0, 1, 2].flatMap((a) => [0, 1, 2].filter((b) => b !== a).map((b) => [node(a), node(b)] as const))
    for (let round = 0; round < 50; round++) {
      for (const [from, to] of pairs) from.append(to, round * 10 + (to === node(0) ? 1 : to === node(1) ? 2 : 3))
      await until(() => {
        for (const i of [0, 1, 2]) expect(node(i).responses.length).toBe((round + 1) * 2)
      })
    }
    for (const i of [0, 1, 2]) {
      expect(new Set(node(i).responses.map(({ id }) => id)).size).toBe(100)
      expect(node(i).unreachable).toEqual([])
    }
  })
}

function failureTests(node: Node): void {
  test('reports a request that the receiver drops', async () => {
    node(1).answer = async () => undefined
    node(0).append(node(1), 1)
    await until(() => expect(node(0).unreachable).toEqual([{ to: node(1).id, id: 1 }]))
    node(1).answer = async (request) => answerTo(request)
    node(0).append(node(1), 2)
    await until(() => expect(node(0).responses.map(({ id }) => id)).toEqual([2]))
  })

  test('reports a request whose handler throws', async () => {
    node(1).answer = async () => {
      throw new Error('broken')
    }
    node(0).append(node(1), 1)
    await until(() => expect(node(0).unreachable).toEqual([{ to: node(1).id, id: 1 }]))
  })

  test('reports requests to a stopped peer without throwing', async () => {
    await node(2).transport.stop()
    node(0).append(node(2), 1)
    node(0).transport.send({ ...node(0).header(node(2), 2), type: 'heartbeat' })
    const byId = () => [...node(0).unreachable].sort((a, b) => a.id - b.id)
    const expected = [
      { to: node(2).id, id: 1 },
      { to: node(2).id, id: 2 },
    ]
    await until(() => expect(byId()).toEqual(expected))
    expect(node(0).responses).toEqual([])
  })

  test('reports a disconnect and the requests that were pending', async () => {
    node(1).answer = () => new Promise(() => undefined)
    node(0).append(node(1), 1)
    await until(() => expect(node(1).requests).toHaveLength(1))
    await node(1).transport.stop()
    await until(() => expect(node(0).disconnected).toContain(node(1).id))
    await until(() => expect(node(0).unreachable).toEqual([{ to: node(1).id, id: 1 }]))
  })

  test('bounds the queue of an unresponsive peer, without blocking other peers', async () => {
    node(1).answer = () => new Promise(() => undefined)
    for (let id = 1; id <= 5_000; id++) node(0).append(node(1), id)
    node(0).append(node(2), 10_000)
    await until(() => expect(node(0).responses.map(({ id }) => id)).toEqual([10_000]))
    await until(() => expect(node(0).unreachable.length).toBeGreaterThan(0))
  })

  test('reports nothing after stop', async () => {
    const gate = Promise.withResolvers<void>()
    node(1).answer = async (request) => {
      await gate.promise
      return answerTo(request)
    }
    node(0).append(node(1), 1)
    await until(() => expect(node(1).requests).toHaveLength(1))
    await node(0).transport.stop()
    const { responses, unreachable } = node(0)
    const before = { responses: [...responses], unreachable: [...unreachable] }
    gate.resolve()
    await yieldToEventLoop()
    expect({ responses, unreachable }).toEqual(before)
  })
}

function streamTests(node: Node): void {
  const snapshotRequest = (from: Recorder, to: Recorder, id: number) => ({
    ...from.header(to, id),
    type: 'snapshot' as const,
    meta: snapshotMeta(40, 6),
  })

  test('streams a snapshot, byte for byte', async () => {
    const chunks = Array.from({ length: 50 }, (_, i) => Buffer.alloc(20_000 + i, i))
    const { source, state } = sourceOf(chunks)
    const received: Uint8Array[] = []
    node(1).answer = async (request, payload) => {
      expect(payload?.size).toBe(source.size)
      for await (const chunk of payload?.read() ?? []) received.push(Uint8Array.from(chunk))
      return answerTo(request)
    }
    node(0).transport.sendSnapshot(snapshotRequest(node(0), node(1), 1), source)
    await until(() => expect(node(0).responses).toHaveLength(1))
    expect(Buffer.concat(received).equals(Buffer.concat(chunks))).toBe(true)
    expect(node(1).requests[0]).toMatchObject({
      type: 'snapshot',
      from: node(0).id,
      term: 7,
      meta: snapshotMeta(40, 6),
    })
    expect(node(0).responses[0]).toMatchObject({ id: 1, type: 'snapshot-response', success: true, index: 40, term: 9 })
    await until(() => expect(state.closed).toBe(1))
  })

  test('applies backpressure to a snapshot without blocking other messages', async () => {
    // The snapshot is more than twice the maximum yamux window of 16 MiB, so it cannot be buffered in full.
    const chunks = Array.from({ length: 700 }, () => Buffer.alloc(64 << 10))
    const { source, state } = sourceOf(chunks)
    const gate = Promise.withResolvers<void>()
    node(1).answer = async (request, payload) => {
      if (!payload) return answerTo(request)
      const reader = payload.read()[Symbol.asyncIterator]()
      await reader.next()
      await gate.promise
      while (!(await reader.next()).done);
      return answerTo(request)
    }
    node(0).transport.sendSnapshot(snapshotRequest(node(0), node(1), 1), source)
    await until(() => expect(node(1).requests).toHaveLength(1))
    node(0).append(node(1), 2)
    await until(() => expect(node(0).responses.map(({ id }) => id)).toEqual([2]))
    expect(state.read).toBeLessThan(source.size / 2)
    gate.resolve()
    await until(() => expect(node(0).responses.map(({ id }) => id)).toEqual([2, 1]))
  })

  test('lets the receiver reject a snapshot without reading it', async () => {
    const { source, state } = sourceOf([Buffer.alloc(300_000), Buffer.alloc(300_000)])
    node(1).answer = async (request) => ({ ...answerTo(request), type: 'snapshot-response', success: false, index: 40 })
    node(0).transport.sendSnapshot(snapshotRequest(node(0), node(1), 1), source)
    await until(() => expect(node(0).responses.length + node(0).unreachable.length).toBe(1))
    for (const response of node(0).responses) expect(response).toMatchObject({ id: 1, success: false })
    await until(() => expect(state.closed).toBe(1))
  })

  test('fails a snapshot on both ends when its source fails', async () => {
    let reads = 0
    const { source, state } = sourceOf([Buffer.alloc(100_000), Buffer.alloc(100_000)], async () => {
      if (++reads === 2) throw new Error('read failed')
    })
    let failure: unknown
    node(1).answer = async (_request, payload) => {
      try {
        for await (const _ of payload?.read() ?? []);
      } catch (err) {
        failure = err
      }
      return undefined
    }
    node(0).transport.sendSnapshot(snapshotRequest(node(0), node(1), 1), source)
    await until(() => expect(node(0).unreachable).toEqual([{ to: node(1).id, id: 1 }]))
    await until(() => expect(failure).toBeInstanceOf(Error))
    expect(state.closed).toBe(1)
  })

  test('closes the snapshot source when the peer is unreachable', async () => {
    await node(2).transport.stop()
    const { source, state } = sourceOf([Buffer.alloc(10)])
    node(0).transport.sendSnapshot(snapshotRequest(node(0), node(2), 1), source)
    await until(() => expect(node(0).unreachable).toEqual([{ to: node(2).id, id: 1 }]))
    await until(() => expect(state.closed).toBe(1))
  })
}
