import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import type { Libp2p, Stream } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { onTestFinished } from 'vitest'

/** A libp2p node on the loopback interface that stops with the test. */
const node = async (): Promise<Libp2p> => {
  const libp2p = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })
  onTestFinished(() => libp2p.stop())
  return libp2p
}

/** The two ends of one stream between two nodes. */
export const streamPair = async (): Promise<{ near: Stream; far: Stream }> => {
  const [a, b] = await Promise.all([node(), node()])
  const far = Promise.withResolvers<Stream>()
  await b.handle('/test', (stream) => far.resolve(stream))
  const near = await a.dialProtocol(b.getMultiaddrs(), '/test')
  return { near, far: await far.promise }
}

/**
 * The two ends of a stream, and `die`, which drops the connection as if the process were killed: without a libp2p or
 * yamux close message.
 */
export const killableStream = async (): Promise<{ near: Stream; far: Stream; die: () => void }> => {
  const [a, b] = await Promise.all([node(), node()])
  const far = Promise.withResolvers<Stream>()
  await b.handle('/test', (stream) => far.resolve(stream))
  const [address] = b.getMultiaddrs()
  if (address === undefined) throw new Error('the node has no listen address')
  const sockets: Socket[] = []
  const relay = createServer((socket) => {
    const onward = connect(Number(address.toString().split('/')[4]), '127.0.0.1')
    for (const end of [socket, onward]) sockets.push(end.on('error', () => {}))
    socket.pipe(onward).pipe(socket)
  })
  relay.listen(0, '127.0.0.1')
  await once(relay, 'listening')
  onTestFinished(() => void relay.close())
  const { port } = relay.address() as AddressInfo
  const near = await a.dialProtocol(address.decapsulate('/tcp').encapsulate(`/tcp/${port}/p2p/${b.peerId}`), '/test')
  const die = () => {
    for (const socket of sockets) socket.end()
  }
  return { near, far: await far.promise, die }
}
