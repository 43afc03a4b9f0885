/*
 * One node of a multi-process group, controlled over IPC by its parent (peer-process.ts).
 */
import { fastNoise, pacedYamux, privateNetwork } from '@cluster/host'
import { FileStorage, Libp2pTransport, RaftNode, silentLogger, systemClock, systemRandom } from '@cluster/raft'
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { Counter } from './counter.ts'
import { COMMAND, measureLoad } from './load.ts'
import type { Order, PeerSetup, Report } from './peer-process.ts'

const setup: PeerSetup = JSON.parse(process.argv[2] ?? '')
const say = (report: Report) => process.send?.(report)

const libp2p = await createLibp2p({
  privateKey: privateKeyFromProtobuf(Buffer.from(setup.key, 'hex')),
  addresses: { listen: [`/ip4/127.0.0.1/tcp/${setup.port}`] },
  transports: [tcp()],
  connectionProtector: privateNetwork(Buffer.alloc(32, 'ab', 'hex')),
  connectionEncrypters: [fastNoise()],
  streamMuxers: [pacedYamux()],
  connectionManager: { inboundConnectionThreshold: 1_000, reconnectRetries: 0 },
})
const id = libp2p.peerId.toString()
const addresses = new Map(
  setup.members.map(({ id: member, port }) => [member, `/ip4/127.0.0.1/tcp/${port}/p2p/${member}`]),
)
const transport = new Libp2pTransport({
  libp2p,
  openStream: (peer, protocol, options) => libp2p.dialProtocol(multiaddr(addresses.get(peer)), protocol, options),
  clock: systemClock,
  logger: silentLogger,
})
const storage = new FileStorage({ folder: setup.folder, nodeId: id, logger: silentLogger })
const runtime = { clock: systemClock, random: systemRandom, logger: silentLogger }
const node = new RaftNode({ storage, transport, stateMachine: new Counter(), ...runtime }, { id })
await node.bootstrap({ servers: setup.members.map((member) => ({ id: member.id, suffrage: 'voter' })) })
await node.start()

let isWriting = false
/** Writes sequentially while this node is the leader, and reports when each write is accepted. */
async function write(): Promise<void> {
  if (isWriting) return
  isWriting = true
  while (node.isLeader) {
    await node.propose(COMMAND).then(
      () => say({ type: 'accepted', at: performance.timeOrigin + performance.now() }),
      () => undefined,
    )
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
  isWriting = false
}

let writes = false
let reported = ''
node.onChange(({ role, leader }) => {
  // Report only role and leader changes, not every applied entry.
  const change = `${role} ${leader}`
  if (change !== reported) say({ type: 'leader', isLeader: role === 'leader', leader })
  reported = change
  if (writes && role === 'leader') void write()
})
say({ type: 'leader', isLeader: node.isLeader, leader: node.leader })

process.on('message', async (order: Order) => {
  switch (order.type) {
    case 'load':
      say({ type: 'load', load: await measureLoad(node, order.proposers, order.seconds) })
      break
    case 'write':
      writes = true
      if (node.isLeader) void write()
      break
    case 'stop':
      await node.stop()
      process.exit()
  }
})
