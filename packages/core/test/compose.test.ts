import { isClusterError } from '@cluster/interface'
import { MemoryDisk, MemoryNetwork, MemoryStorage } from '@cluster/raft'
import { CLUSTER_RPC_PROTOCOL, RpcClient } from '@cluster/rpc'
import { MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { peerMethods } from '../../peer-kit/src/rpc/methods.ts'
import { createRemotePeers } from '../../peer-kit/src/rpc/rpc-remote-peers.ts'
import { MemoryLedger } from '../../replica/src/tracker/memory-ledger.ts'
import { cidOf } from '../../replica/test/support/cids.ts'
import { FakeIpfs } from '../../replica/test/support/fake-ipfs.ts'
import { defaultSettings } from '../src/node/default-settings.ts'
import { memoryStores } from '../src/testing/index.ts'
import { type ComposedPeer, composePeer } from './support/compose.ts'
import { jsonMetrics, PEERS } from './support/world.ts'

const [self, other] = PEERS
const clock = new VirtualClock()
const network = new MemoryNetwork()
const openStream = () => Promise.reject(new Error('there is no other peer'))
const client = new RpcClient({ methods: peerMethods, protocol: CLUSTER_RPC_PROTOCOL, openStream, clock })

async function compose(voters: readonly string[]): Promise<ComposedPeer> {
  const adapters = {
    self,
    version: '1.1.6',
    clock,
    random: new SeededRandom(1),
    logger: new MemoryLogger(),
    raftStorage: new MemoryStorage(new MemoryDisk()),
    raftTransport: network.transport(self),
    stateStores: memoryStores(),
    ledger: new MemoryLedger(),
    ipfs: new FakeIpfs(),
    pubsub: { publish: async () => {}, subscribe: () => {} },
    metricCodec: jsonMetrics,
    remote: createRemotePeers(client),
    addresses: { addressesOf: () => [], learn: async () => {}, forget: async () => {} },
    host: { addresses: () => [], bandwidth: () => new Map() },
    isConnected: () => false,
    clusterId: () => undefined,
  }
  const peer = await composePeer(adapters, defaultSettings, {
    servers: voters.map((id) => ({ id, suffrage: 'voter' })),
  })
  onTestFinished(async () => {
    const stopped = peer.stop()
    for (let i = 0; i < 10; i++) await clock.advance(1_000)
    await stopped
  })
  return peer
}

const codeOf = (answer: Promise<unknown>): Promise<unknown> =>
  answer.then(
    () => 'answered',
    (err: unknown) => (isClusterError(err) ? err.code : err),
  )

it('a peer that has not caught up reports no pin as unpinned, to users or to other peers', async () => {
  const { cluster, local } = await compose([self, other])
  const cid = cidOf('a')
  const answers = [
    cluster.status(cid, { local: true }),
    Array.fromAsync(cluster.statusAll(0, { local: true })),
    Array.fromAsync(cluster.statusAll(0)),
    local.status(cid, { from: other }),
    Array.fromAsync(local.statusAll(0, { from: other })),
    local.recover(cid, { from: other }),
    Array.fromAsync(local.recoverAllLocal({ from: other })),
    local.explain(cid, { from: other }),
  ].map(codeOf)
  await settle()
  await clock.advance(5_000)
  expect(await Promise.all(answers)).toEqual(answers.map(() => 'CATCHING_UP'))
})

it('a stopped peer starts no tasks, since its storage is closed', async () => {
  const peer = await compose([self])
  await peer.start()
  const stopped = peer.stop()
  expect(await codeOf(peer.startTasks())).toBe('STOPPED')
  for (let i = 0; i < 10; i++) await clock.advance(1_000)
  await stopped
})
