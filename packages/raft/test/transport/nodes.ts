import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import type { OpenStream } from '@cluster/msgpack/stream'
import type { Libp2p } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'

export interface TestNode {
  readonly id: string
  readonly libp2p: Libp2p
  readonly openStream: OpenStream
}

/** libp2p nodes on the loopback interface that know each other's addresses and stop with the test. */
export const nodes = async (count: number): Promise<TestNode[]> => {
  const started = await Promise.all(Array.from({ length: count }, start))
  const byId = new Map(started.map((libp2p) => [libp2p.peerId.toString(), libp2p]))
  return started.map((libp2p) => ({
    id: libp2p.peerId.toString(),
    libp2p,
    openStream: (peer, protocol, options) => {
      const target = byId.get(peer)
      if (target === undefined || target.status !== 'started')
        return Promise.reject(new Error(`${peer} is not running`))
      return libp2p.dialProtocol(target.getMultiaddrs(), protocol, options)
    },
  }))
}

const start = async (): Promise<Libp2p> => {
  const libp2p = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { inboundConnectionThreshold: 1_000, reconnectRetries: 0 },
  })
  return libp2p
}
