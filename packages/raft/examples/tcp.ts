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
    const highest = new MemoryState(0, (before, [number = 0]) => Math.max(before, number))
    const storage = new FileStorage({ folder: join(folder, id), nodeId: id, logger: silentLogger })
    const transport = new Libp2pTransport({
      libp2p,
      openStream: (peer, protocol, options) => libp2p.dialProtocol(addresses.get(peer) ?? [], protocol, options),
      clock: systemClock,
      logger: silentLogger,
    })
    return { highest, raft: new RaftNode({ stateMachine: highest, storage, transport }, { id }) }
  })
  for (const { raft } of nodes) {
    await raft.bootstrap({ servers: [...addresses.keys()].map((id) => ({ id, suffrage: 'voter' })) })
    await raft.start()
  }

  // A write fails if the leader changes meanwhile, and may still have been committed. This one is safe to repeat.
  const write = async (retries: number): Promise<number> => {
    const leader = await Promise.any(nodes.map(({ raft }) => raft.whenLeading().then(() => raft)))
    return leader.propose([Uint8Array.of(5), Uint8Array.of(3)]).then(
      () => leader.appliedIndex,
      (err: unknown) => (retries > 0 ? write(retries - 1) : Promise.reject(err)),
    )
  }
  const index = await write(10)
  for (const { raft } of nodes) await raft.waitApplied(index)
  print(`highest: ${nodes.map(({ highest }) => highest.value).join(', ')}`)

  for (const { raft } of nodes) await raft.stop()
  for (const host of hosts) await host.stop()
}
