/**
 * Many DHT servers in one process, to run on a host of the lab. They store nothing, and name 20 other servers for each
 * key. The process first sends the address of one, and then how many have been dialed so far. It ends with its host.
 */

import { hash } from 'node:crypto'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { lpStream } from '@libp2p/utils'
import { createLibp2p } from 'libp2p'

export interface DhtServersSetup {
  readonly ip: string
  readonly count: number
}

const CLOSER_PEERS = 8
const BUCKET_SIZE = 20

/** A protobuf field of less than 128 bytes. */
const field = (number: number, bytes: Uint8Array) => Buffer.concat([Buffer.of((number << 3) | 2, bytes.length), bytes])

process.once('message', async ({ ip, count }: DhtServersSetup) => {
  const start = (address: string) =>
    createLibp2p({
      addresses: { listen: [address], announce: [address] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      connectionMonitor: { enabled: false },
      services: { identify: identify({ runOnConnectionOpen: false }) },
    })
  const servers = await Promise.all(Array.from({ length: count }, (_, i) => start(`/ip4/${ip}/tcp/${4001 + i}`)))
  const records = servers.map((server) => {
    const addresses = server
      .getMultiaddrs()
      .map((address) => field(2, address.decapsulate(`/p2p/${server.peerId}`).bytes))
    return field(CLOSER_PEERS, Buffer.concat([field(1, server.peerId.toMultihash().bytes), ...addresses]))
  })
  let dialed = 0
  for (const server of servers) {
    server.addEventListener('connection:open', () => process.send?.(++dialed), { once: true })
    await server.handle('/ipfs/kad/1.0.0', async (stream) => {
      const messages = lpStream(stream)
      const request = (await messages.read()).subarray()
      const first = hash('sha256', request, 'buffer').readUInt32BE() % count
      await messages.write(Buffer.concat([request, ...[...records, ...records].slice(first, first + BUCKET_SIZE)]))
      await stream.close()
    })
  }
  process.send?.(`${servers[0]?.getMultiaddrs()[0]}`)
})
