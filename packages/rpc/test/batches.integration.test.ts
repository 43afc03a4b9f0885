import { ClusterError } from '@cluster/interface'
import { text } from '@cluster/msgpack'
import { eventually, VirtualClock } from '@cluster/testkit'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { outcomesOf } from '../src/batch.ts'
import { type CallOptions, RpcClient, RpcServer, streamOpener, unary } from '../src/index.ts'
import { collect, PROTOCOL } from './echo.ts'
import { nodes } from './nodes.ts'

const upper = (sizes = {}) =>
  unary({ arg: text(), reply: text(), access: 'trusted', isBatched: true, argBytesMax: 20_000, ...sizes })

async function pair({ isOurs = true, isTrusted = true, sizes = {} } = {}) {
  const [local, remote] = await nodes(2)
  if (local === undefined || remote === undefined) throw new Error('two nodes are needed')
  const seen = { messages: 0, args: [] as string[], hanging: [] as AbortSignal[] }
  const methods = { 'Echo.Upper': upper(sizes) }
  const server = new RpcServer({
    libp2p: remote,
    protocol: PROTOCOL,
    methods,
    // The server checks access once per message, so this callback counts the messages.
    isTrusted: () => ++seen.messages > 0 && isTrusted,
    handlers: {
      'Echo.Upper': async (arg, { signal }) => {
        seen.args.push(arg)
        if (arg === 'busy') throw new ClusterError('BUSY', { queue: 'pin', limit: 7 })
        if (arg === 'hang') await new Promise(() => seen.hanging.push(signal))
        return arg.toUpperCase()
      },
    },
  })
  await server.start()
  onTestFinished(async () => {
    await server.stop()
    await Promise.all([local.stop(), remote.stop()])
  })
  const clock = new VirtualClock()
  const client = new RpcClient({
    methods: { 'Echo.Upper': upper(sizes) },
    protocol: PROTOCOL,
    openStream: streamOpener({ libp2p: local }),
    speaks: () => isOurs,
    clock,
  })
  const call = (arg: string, options?: CallOptions) => client.call(remote.peerId.toString(), 'Echo.Upper', arg, options)
  const all = (...args: string[]) => Promise.all(args.map((arg) => call(arg).catch((err: ClusterError) => err.code)))
  return { call, all, seen, server, clock }
}

test('a hundred calls in one event-loop iteration need two messages, and each gets its own reply', async () => {
  const { all, seen } = await pair()
  const args = Array.from({ length: 100 }, (_, n) => `a${n}`)
  expect(await all(...args)).toEqual(args.map((arg) => arg.toUpperCase()))
  expect(seen.messages).toBe(2)
})

test('a reply is released after it has been encoded, alone or in a batch', async () => {
  const released: string[] = []
  const { all } = await pair({ sizes: { release: (reply: string) => released.push(reply) } })
  expect([await all('a'), await all('b', 'busy', 'c')]).toEqual([['A'], ['B', 'BUSY', 'C']])
  expect(released).toEqual(['A', 'B', 'C'])
})

test('an error, or an argument that is too large, fails only its own call', async () => {
  const { all } = await pair()
  const outcomes = await all('a', 'busy', 'x'.repeat(10_000), 'x'.repeat(30_000), 'b')
  expect(outcomes).toEqual(['A', 'BUSY', 'X'.repeat(10_000), 'RPC_FAILED', 'B'])
})

test('arguments up to the limit of their method fill as few messages as they can', async () => {
  const { all, seen } = await pair({ sizes: { argBytesMax: 400_000, batchedBytesMax: 400_000 } })
  const args = [...'abcde'].map((letter) => letter.repeat(300_000))
  expect((await all(...args)).map((reply) => reply.slice(-2))).toEqual(['AA', 'BB', 'CC', 'DD', 'EE'])
  expect(seen.messages).toBe(2)
})

test('a hanging call does not block the others, and is cancelled when its caller aborts', async () => {
  const { call, seen, server } = await pair()
  const control = new AbortController()
  const hanging = call('hang', control)
  expect(await call('a')).toBe('A')
  control.abort(new Error('gone'))
  await expect(hanging).rejects.toThrow('gone')
  await eventually(() => expect([seen.hanging[0]?.aborted, server.openCalls]).toEqual([true, 0]))
})

test('when the stream breaks, calls without a reply fail as lost and are not resent', async () => {
  const { all, call, seen, server } = await pair()
  const hanging = all('hang', 'hang')
  await call('a')
  await server.stop()
  expect(await hanging).toEqual(['RPC_LOST', 'RPC_LOST'])
  expect(seen.args).toHaveLength(3)
})

test('a batch requires access to its method', async () => {
  const { all, seen } = await pair({ isTrusted: false })
  expect(await all('a', 'b')).toEqual(['RPC_NOT_AUTHORIZED', 'RPC_NOT_AUTHORIZED'])
  expect(seen.args).toEqual([])
})

test('a Go peer gets single calls', async () => {
  const { all, seen } = await pair({ isOurs: false })
  expect(await all('a', 'b')).toEqual(['A', 'B'])
  expect(seen.messages).toBe(2)
})

test('a large reply ends its message, so that it need not wait for the next one', async () => {
  const args = ['1', '70000', '70000', '1', '1'].map((size) => text().encode(size))
  const messages = await collect(outcomesOf(upper(), args, async (size) => 'x'.repeat(Number(size))))
  expect(messages.map(({ length }) => length)).toEqual([2, 1, 2])
})

test('each call has exactly one outcome, for any argument bytes', async () => {
  const arg = fc.oneof(
    fc.uint8Array(),
    fc.string().map((value) => text().encode(value)),
  )
  await fc.assert(
    fc.property(fc.array(arg), async (args) => {
      const outcomes = (await collect(outcomesOf(upper(), args, async (value) => value))).flat()
      expect(outcomes.map(({ index }) => index).sort((a, b) => a - b)).toEqual([...args.keys()])
    }),
  )
})
