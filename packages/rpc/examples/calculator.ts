import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import type { Clock, Logger } from '@cluster/interface'
import { array, int, text } from '@cluster/msgpack'
import { defineMethods, RpcClient, RpcServer, streaming, streamOpener, unary } from '@cluster/rpc'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'

const clock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  schedule(delayMs, run) {
    const timer = setTimeout(run, delayMs)
    timer.unref()
    return { cancel: () => clearTimeout(timer) }
  },
}
const quiet = (): void => {}
const logger: Logger = {
  debug: quiet,
  info: quiet,
  warn: quiet,
  error: quiet,
  debugEnabled: () => false,
  child: () => logger,
}

/**
 * This table defines each method's name, types and access level, for both the client and the server. Either of them can
 * be a Go peer that has the same methods.
 */
const methods = defineMethods({
  'Calculator.Sum': unary({ arg: array(int()), reply: int(), access: 'open' }),
  'Calculator.Squares': streaming({ arg: int(), reply: int(), access: 'open' }),
  'Calculator.Name': unary({ arg: text(), reply: text(), access: 'trusted' }),
})
const common = { methods, protocol: '/calculator/1.0.0', clock }

const node = () =>
  createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })

export const run = async (print: (line: string) => void): Promise<void> => {
  const [local, remote] = await Promise.all([node(), node()])
  const server = new RpcServer({
    ...common,
    libp2p: remote,
    logger,
    isTrusted: () => false,
    handlers: {
      'Calculator.Sum': async (numbers) => numbers.reduce((a, b) => a + b, 0),
      'Calculator.Squares': async function* (numbers) {
        for await (const n of numbers) yield n * n
      },
      'Calculator.Name': async (greeting, { from }) => `${greeting}, ${from}`,
    },
  })
  await server.start()

  const peer = remote.peerId.toString()
  const addresses = remote.getMultiaddrs().map((address) => address.toString())
  const client = new RpcClient({ ...common, openStream: streamOpener({ libp2p: local, addressesOf: () => addresses }) })

  print(`sum: ${await client.call(peer, 'Calculator.Sum', [1, 2, 3], { timeoutMs: 5_000 })}`)
  for await (const square of client.stream(peer, 'Calculator.Squares', [2, 3])) print(`square: ${square}`)
  await client.call(peer, 'Calculator.Name', 'hello').catch((err: Error) => print(err.message))

  await server.stop()
  await Promise.all([local.stop(), remote.stop()])
}
