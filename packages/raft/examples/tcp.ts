import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { FileStorage, Libp2pTransport, MemoryState, RaftNode, silentLogger, systemClock } from '@cluster/raft'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'

const startHost = () =>
  createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })

export const run = async (folder: string, print: (line: string) => void): Promise<void> => {
  const hosts = await Promise.all([startHost(), startHost(), startHost()])
  // A node's ID is its libp2p peer ID. Across machines, this address book would come from your configuration.
  const addresses = new Map(hosts.map((host) => [host.peerId.toString(), host.getMultiaddrs()]))

  const nodes = hosts.map((libp2p) => {
    const id = libp2p.peerId.toString()
    const sum = new MemoryState(0, (total, [number = 0]) => total + number)
    const storage = new FileStorage({ folder: join(folder, id), nodeId: id, logger: silentLogger })
    const transport = new Libp2pTransport({
      libp2p,
      openStream: (peer, protocol, options) => libp2p.dialProtocol(addresses.get(peer) ?? [], protocol, options),
      clock: systemClock,
      logger: silentLogger,
    })
    return { sum, raft: new RaftNode({ stateMachine: sum, storage, transport }, { id }) }
  })
  for (const { raft } of nodes) {
    await raft.bootstrap({ servers: [...addresses.keys()].map((id) => ({ id, suffrage: 'voter' })) })
    await raft.start()
  }

  const leader = await Promise.any(nodes.map(({ raft }) => raft.whenLeading().then(() => raft)))
  await leader.propose([Uint8Array.of(2), Uint8Array.of(3)])
  for (const { raft } of nodes) await raft.waitApplied(leader.appliedIndex)
  print(`sums: ${nodes.map(({ sum }) => sum.value).join(', ')}`)

  for (const { raft } of nodes) await raft.stop()
  for (const host of hosts) await host.stop()
}
