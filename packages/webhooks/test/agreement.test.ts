import { account } from '@cluster/account-service/harness'
import { createPeer, createRemotePeers, defaultSettings, type Peer, peerHandlers } from '@cluster/core'
import { jsonMetrics, PEERS } from '@cluster/core/harness'
import { ClusterError, type PeerId, PinType, pinOf } from '@cluster/interface'
import type { PeerClient } from '@cluster/peer-kit/rpc'
import { MemoryNetwork } from '@cluster/raft'
import { cidOf, each, FakeIpfs, flat, MemoryLogger, SeededRandom } from '@cluster/testkit'
import { clockOffBy, pass, run } from '@cluster/testkit/harness'
import { expect, onTestFinished, test } from 'vitest'
import { depsOf } from '../src/deps.ts'
import { watchIdOf } from '../src/pins.ts'

const IDS = PEERS.slice(0, 3)
const TEXT = 'content'
const cid = cidOf(TEXT)

/** Three peers with real raft, in memory and in virtual time. The tests use the first, and break the last. */
async function threePeers(nodes: readonly FakeIpfs[]) {
  const [network, running] = [new MemoryNetwork(), new Map<PeerId, Peer>()]
  const subscribers = new Map<PeerId, (data: Uint8Array, from: PeerId) => void>()
  const clientOf = (from: PeerId): PeerClient => {
    const handlerOf = (peer: PeerId, name: string) => {
      const local = running.get(peer)?.local
      if (local === undefined) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
      return Reflect.get(
        peerHandlers(() => local),
        name,
      )
    }
    const signal = new AbortController().signal
    return {
      call: async (peer, name, arg, to) => handlerOf(peer, name)(arg, { from, signal: to?.signal ?? signal }),
      async *stream(peer, name, args, to) {
        yield* handlerOf(peer, name)(each(args), { from, signal: to?.signal ?? signal })
      },
      isOurs: () => true,
    }
  }
  const start = async (self: PeerId, i: number) => {
    const peer = await createPeer({
      self,
      ipfs: nodes[i] ?? new FakeIpfs(self),
      clock: clockOffBy({ ms: 0 }),
      random: new SeededRandom(i + 1),
      logger: new MemoryLogger(),
      initPeerset: IDS,
      raftTransport: network.transport(self),
      remote: createRemotePeers(clientOf(self)),
      isConnected: (other) => running.has(other),
      metricCodec: jsonMetrics,
      pubsub: {
        async publish(_, data) {
          for (const [other, receive] of subscribers) if (other !== self) receive(data, self)
        },
        subscribe: (_, receive) => void subscribers.set(self, receive),
      },
      settings: { cluster: { ...defaultSettings.cluster, disableRepinning: true } },
      waitUntilReady: false,
      keepAlive: false,
    })
    running.set(self, peer)
    return peer
  }
  const peers = await run(Promise.all(IDS.map(start)))
  onTestFinished(() => run(Promise.all(peers.map((peer) => peer.stop()))).then())
  await run(Promise.all(peers.map(({ ready }) => ready)))
  const [first, , last] = peers
  if (first === undefined || last === undefined) throw new Error('expected three peers')
  const stopLast = () => run(last.stop().then(() => running.delete(PEERS[2])))
  return { first, stopLast }
}

type Situation =
  | 'all up'
  | 'one peer off'
  | 'IPFS down on one'
  | 'shared IPFS'
  | 'corrupt replica'
  | 'shared IPFS, one peer off'
  | 'a single IPFS node'
  | 'a single IPFS node, one peer off'

/** Stores content with a minimum factor, and returns whether each feature then takes it for replicated. */
async function verdictsIn(situation: Situation, min: number) {
  const sharing = situation.startsWith('a single') ? IDS : situation.startsWith('shared') ? IDS.slice(1) : []
  const nodes = IDS.map((id) => new FakeIpfs(sharing.includes(id) ? PEERS[1] : id))
  const isOneOff = situation.endsWith('one peer off')
  const { first, stopLast } = await threePeers(nodes)
  const { cluster } = first
  const bob = await run(account(cluster, 'bob'))
  await pass(2_000)
  const [, , broken = new FakeIpfs()] = nodes
  if (isOneOff) await stopLast()
  broken.away = situation === 'IPFS down on one'
  const factors = { replicationFactorMin: min, replicationFactorMax: min }
  for (const { blocks } of nodes) blocks.set(cid, Buffer.from(TEXT))
  // The metrics of a peer that has just failed are still valid, so it is allocated.
  const pin = await run(cluster.pin({ ...pinOf(cid), ...factors }))
  // With factor -1, the webhook waits for a peer until its ping has expired.
  await pass(isOneOff && min < 0 ? 35_000 : 5_000)
  if (situation === 'corrupt replica') {
    broken.corrupt.add(cid)
    broken.blockPut = () => Promise.reject(new ClusterError('IPFS_FAILED', { why: 'input/output error' }))
    await run(flat(cluster.verify({ cid })))
  }
  const [stored = pin] = await run(flat(cluster.pins(PinType.data)))
  const [event] = await run(depsOf(first, first.context).observe([{ id: watchIdOf(stored), cid }], {}))
  const wait = (await run(cluster.status(cid))).replication
  const health = await run(cluster.replicaHealth())
  const { id } = await run(bob.requests.create({ cid, ...factors }))
  await pass(5_000)
  const request = await run(bob.requests.get(id))
  const upload = Array.fromAsync(cluster.add({ path: 'a', content: TEXT }, { ...factors, cidVersion: 1 }))
  const isUploaded = upload.then(
    (outputs) => outputs.at(-1)?.cid === cid && outputs.at(-1)?.singleCopy === undefined,
    () => false,
  )
  await pass(30_000)
  return {
    wait: wait?.status === 'pinned',
    health: health.underReplicated === 0,
    webhook: typeof event === 'object' && event.type === 'pin.replicated',
    request: request.status === 'pinned',
    upload: await run(isUploaded),
  }
}

test.each<[Situation, number, boolean]>([
  ['all up', 3, true],
  ['all up', -1, true],
  ['one peer off', 3, false],
  ['one peer off', -1, true],
  ['IPFS down on one', 3, false],
  ['IPFS down on one', -1, true],
  ['shared IPFS', 3, false],
  ['shared IPFS', -1, true],
  ['shared IPFS, one peer off', -1, true],
  ['a single IPFS node', -1, true],
  ['a single IPFS node, one peer off', -1, true],
  ['corrupt replica', 3, false],
])('with %s, all features agree whether factor %i is met: %s', async (situation, min, is) => {
  expect(await verdictsIn(situation, min)).toEqual({ wait: is, health: is, webhook: is, request: is, upload: is })
})

test.each<[Situation, string | undefined]>([
  ['all up', undefined],
  ['one peer off', 'unknown'],
  ['IPFS down on one', undefined],
  ['corrupt replica', 'gone'],
])('with %s, undo and the status agree whether the only replica exists', async (situation, content) => {
  const nodes = IDS.map((id) => new FakeIpfs(id))
  const { first, stopLast } = await threePeers(nodes)
  const { cluster } = first
  const [, , holder = new FakeIpfs()] = nodes
  holder.blocks.set(cid, Buffer.from(TEXT))
  // A fake node would otherwise pin the content without any source.
  for (const node of nodes) if (node !== holder) node.stuck.add(cid)
  await pass(2_000)
  await run(cluster.pin(pinOf(cid, { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[2]] })))
  await pass(5_000)
  await run(cluster.replicaHealth())
  if (situation === 'one peer off') await stopLast()
  holder.away = situation === 'IPFS down on one'
  if (situation === 'corrupt replica') {
    holder.corrupt.add(cid)
    await run(flat(cluster.verify({ cid })))
  }
  const { replication } = await run(cluster.status(cid))
  const [removal] = await run(flat(cluster.bulk(each([{ type: 'unpin' as const, cid }]))))
  const [undone] = await run(flat(cluster.undo(removal?.operation ?? '', { checksContent: true })))
  expect([replication?.isStored, undone?.change, undone?.content]).toEqual([content !== 'gone', 'add', content])
})
