import { type Clock, ClusterError } from '@cluster/interface'
import { bytes, empty, int, text } from '@cluster/msgpack'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger } from '@cluster/testkit'
import type { Libp2p } from '@libp2p/interface'
import { expect } from 'vitest'
import {
  closed,
  defineMethods,
  type Handlers,
  RpcClient,
  RpcServer,
  type StreamTimeouts,
  streaming,
  streamOpener,
  unary,
} from '../src/index.ts'
import { nodes, streamsOf } from './nodes.ts'

export const PROTOCOL = '/test/rpc'

export const methods = defineMethods({
  'Echo.Unserved': unary({ arg: text(), reply: text(), access: 'open' }),
  'Echo.Upper': unary({ arg: text(), reply: text(), access: 'open' }),
  'Echo.Secret': unary({ arg: text(), reply: text(), access: 'trusted' }),
  'Echo.Slow': unary({ arg: empty(), reply: empty(), access: 'open' }),
  'Echo.Fail': unary({ arg: text(), reply: text(), access: 'open' }),
  'Echo.Double': streaming({ arg: int(), reply: int(), access: 'open' }),
  'Echo.Count': streaming({ arg: int(), reply: int(), access: 'trusted' }),
  'Echo.Blocks': streaming({ arg: bytes(), reply: bytes(), access: 'open' }),
  'Echo.Flood': streaming({ arg: int(), reply: bytes(), access: 'open' }),
  'Echo.First': streaming({ arg: int(), reply: int(), access: 'open' }),
  'Echo.Local': closed(),
})

/** The methods whose calls were cancelled. */
export const cancelled: string[] = []
/** The slow methods that have started. */
export const started: string[] = []
const handlers: Handlers<typeof methods> = {
  'Echo.Upper': async (arg) => arg.toUpperCase(),
  'Echo.Secret': async (_, { from }) => from,
  'Echo.Slow': (_, { signal }) =>
    new Promise((_, reject) => {
      started.push('Slow')
      signal.addEventListener('abort', () => {
        cancelled.push('Slow')
        reject(signal.reason)
      })
    }),
  'Echo.Fail': async (arg) => {
    if (arg === 'cluster') throw new ClusterError('BUSY', { queue: 'pin', limit: 7 })
    throw new Error(arg)
  },
  'Echo.Double': async function* (args) {
    for await (const arg of args) yield arg * 2
  },
  'Echo.Count': async function* (args, { signal }) {
    signal.addEventListener('abort', () => cancelled.push('Count'))
    for await (const to of args) {
      for (let i = 0; i < to; i++) yield i
      if (to < 0) throw new Error('counts up only')
    }
  },
  'Echo.Flood': async function* (args, { signal }) {
    signal.addEventListener('abort', () => cancelled.push('Flood'))
    for await (const size of args) for (;;) yield new Uint8Array(size)
  },
  // Returns while it is still reading the second argument.
  'Echo.First': async function* (args) {
    const iterator = args[Symbol.asyncIterator]()
    const { value } = await iterator.next()
    iterator.next().catch(() => {})
    yield Number(value)
  },
  'Echo.Blocks': async function* (args) {
    let size = 0
    for await (const arg of args) size += arg.length
    yield new Uint8Array(size % 251)
  },
}

export interface Echo {
  readonly hosts: readonly Libp2p[]
  readonly peers: readonly string[]
  readonly servers: readonly RpcServer<typeof methods>[]
  /** The client on the first node. */
  readonly client: RpcClient<typeof methods>
  /** The server on the second node. */
  readonly server: RpcServer<typeof methods>
  readonly peer: string
  /** Resolves once no node has an open stream of the protocol. */
  noStreams(): Promise<unknown>
  noCalls(): Promise<unknown>
  stop(): Promise<void>
}

export interface EchoOptions {
  timeouts?: Partial<StreamTimeouts>
  isTrusted?: boolean
  /** Whether calls reuse streams. */
  isKept?: boolean
  clock?: Clock
}

/** Starts libp2p nodes that serve the `Echo` test methods, and creates a client on the first node. */
export const echoes = async (
  count: number,
  { timeouts = {}, isTrusted = true, isKept = false, clock = systemClock }: EchoOptions = {},
): Promise<Echo> => {
  const hosts = await nodes(count)
  const peers = hosts.map((libp2p) => libp2p.peerId.toString())
  const common = { methods, protocol: PROTOCOL, clock }
  const servers = hosts.map(
    (libp2p) =>
      new RpcServer({ ...common, libp2p, handlers, logger: new MemoryLogger(), isTrusted: () => isTrusted }, timeouts),
  )
  for (const server of servers) await server.start()
  const [host] = hosts
  const [, server] = servers
  const [, peer] = peers
  if (host === undefined || server === undefined || peer === undefined) throw new Error('two nodes are needed')
  return {
    hosts,
    peers,
    servers,
    server,
    peer,
    client: new RpcClient({ ...common, openStream: streamOpener({ libp2p: host }), speaks: () => isKept }, timeouts),
    noStreams: () => eventually(() => expect(hosts.map((one) => streamsOf(one, PROTOCOL))).toEqual(hosts.map(() => 0))),
    noCalls: () => eventually(() => expect(servers.map(({ openCalls }) => openCalls)).toEqual(servers.map(() => 0))),
    stop: async () => {
      await Promise.all(servers.map((one) => one.stop()))
      await Promise.all(hosts.map((one) => one.stop()))
    },
  }
}

export const collect = async <T>(items: AsyncIterable<T>): Promise<T[]> => {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}
