import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { contactTarget, expectMembership } from '@cluster/consensus-raft/harness'
import { createRemotePeers, peerHandlers } from '@cluster/core'
import { defaultPubSubConfig } from '@cluster/host'
import { ClusterError, type PeerId, type PeerInfo } from '@cluster/interface'
import { RAFT_PROTOCOL } from '@cluster/raft'
import { CLUSTER_RPC_PROTOCOL, clusterMethods, RpcServer } from '@cluster/rpc'
import { systemClock as clock } from '@cluster/runtime'
import { eventually, fakePeer, MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { generateIdentity } from '../src/identity.ts'
import { createNetwork, type Network } from '../src/peer/network.ts'
import { temporaryFolder } from './folder.ts'

const logger = new MemoryLogger()
const signal = new AbortController().signal

async function startNetwork(folder = temporaryFolder()): Promise<{ network: Network; id: PeerId }> {
  const identity = await generateIdentity()
  const network = await createNetwork({
    identity,
    config: {
      listen: ['/ip4/127.0.0.1/tcp/0'],
      announce: [],
      noAnnounce: [],
      secret: undefined,
      mdns: false,
      dialTimeoutMs: 10_000,
      connectionsMax: 100,
      pubsub: defaultPubSubConfig,
    },
    peerstore: join(folder, 'peerstore'),
    permanent: [],
    agentVersion: 'ipfs-cluster-typescript/1.2.3',
    clock,
    random: new SeededRandom(1),
    logger,
  })
  await network.start()
  onTestFinished(() => network.stop())
  return { network, id: identity.id }
}

/** Serves the `ID` RPC, which every cluster peer serves, whichever consensus component it uses. */
async function serveId({ network, id }: { network: Network; id: PeerId }): Promise<void> {
  const server = new RpcServer({
    libp2p: network.host,
    protocol: CLUSTER_RPC_PROTOCOL,
    methods: { 'Cluster.ID': clusterMethods['Cluster.ID'] },
    handlers: { 'Cluster.ID': async () => fakePeer(id, '') },
    isTrusted: () => true,
    clock,
    logger,
  })
  await server.start()
  onTestFinished(() => server.stop())
}

async function contact(target: { network: Network; id: PeerId }, timeoutMs = 1, folder = temporaryFolder()) {
  const { network, id } = await startNetwork(folder)
  const remote = createRemotePeers(network.client)
  const addresses = target.network.addresses()
  await network.book.setMembers([target.id])
  return contactTarget({ self: id, network, remote, clock, logger }, addresses, { timeoutMs, signal })
}

it('a crdt peer is rejected as a target, with the protocol it lacks and the one it runs', async () => {
  const target = await startNetwork()
  await serveId(target)
  const failure = await contact(target).catch((err: unknown) => err)
  expect(failure).toBeInstanceOf(ClusterError)
  expect(failure).toMatchObject({ code: 'PEER_UNREACHABLE', fix: expect.stringContaining('same consensus mode') })
  expect(String(failure)).toContain(`the peer does not support ${RAFT_PROTOCOL}`)
  expect(String(failure)).toContain('crdt')
})

it('a peer without any cluster protocol is distinguished from an unreachable one', async () => {
  const failure = await contact(await startNetwork()).catch((err: unknown) => err)
  expect(String(failure)).toContain(`the peer does not support ${CLUSTER_RPC_PROTOCOL}`)
})

it('a peer that is still starting reports that for every call', async () => {
  const target = await startNetwork()
  const starting = () => {
    throw new ClusterError('STARTING', {})
  }
  const rpc = target.network.serve({ handlers: peerHandlers(starting), isTrusted: starting })
  await rpc.start()
  onTestFinished(() => rpc.stop())
  expect(String(await contact(target).catch((err: unknown) => err))).toContain(
    'the peer is still starting, or is itself waiting to join',
  )
  const { network } = await startNetwork()
  await network.book.learn(target.network.addresses())
  const remote = createRemotePeers(network.client)
  await expect(remote.rmPeer(target.id, target.id)).rejects.toMatchObject({ code: 'STARTING' })
})

it('a raft peer is a valid target, even if it cannot report a cluster id', async () => {
  const target = await startNetwork()
  await target.network.host.handle(RAFT_PROTOCOL, (stream) => void stream.close())
  await serveId(target)
  expect(await contact(target, 5_000)).toMatchObject({ peer: target.id, info: { clusterPeers: [target.id] } })
})

it('a starting Go peer gets no log entries until it serves RPC, since it would panic', async () => {
  const target = await startNetwork()
  const { network, id } = await startNetwork()
  await network.book.learn(target.network.addresses())
  let outcome = Promise.withResolvers<string>()
  await target.network.host.handle(RAFT_PROTOCOL, () => outcome.resolve('sent'))
  const transport = network.raftTransport
  onTestFinished(() => transport.stop())
  transport.onUnreachable(() => outcome.resolve('withheld'))
  const send = () => {
    outcome = Promise.withResolvers()
    transport.send({
      type: 'append',
      id: 1,
      from: id,
      to: target.id,
      term: 1,
      prevIndex: 0,
      prevTerm: 0,
      entries: [],
      commit: 1,
    })
    return outcome.promise
  }
  expect(await send()).toBe('withheld')
  await target.network.host.handle(CLUSTER_RPC_PROTOCOL, (stream) => void stream.close())
  await eventually(async () => (await send()) === 'sent')
})

it('an unwritable peerstore file does not prevent a join', async () => {
  const target = await startNetwork()
  await target.network.host.handle(RAFT_PROTOCOL, (stream) => void stream.close())
  await serveId(target)
  const folder = temporaryFolder()
  // A directory at this path makes the write fail.
  mkdirSync(join(folder, 'peerstore.tmp'))
  expect(await contact(target, 5_000, folder)).toMatchObject({ peer: target.id })
  expect(logger.lines.some(({ level, text }) => level === 'error' && text.includes('peerstore'))).toBe(true)
})

it('an admitted peer can be stopped while it checks whether it is still listed', async () => {
  const { network, id } = await startNetwork()
  const virtual = new VirtualClock()
  const remote = createRemotePeers(network.client)
  const stopping = new AbortController()
  const asked = Promise.withResolvers<void>()
  const silent = {
    ...remote,
    id: (_: PeerId, options?: { signal?: AbortSignal }) => {
      asked.resolve()
      return new Promise<PeerInfo>((_, reject) => {
        options?.signal?.addEventListener('abort', () => reject(options.signal?.reason))
      })
    },
  }
  const target = {
    peer: id,
    address: `/ip4/127.0.0.1/tcp/1/p2p/${id}`,
    info: fakePeer(id, ''),
    clusterId: undefined,
    cluster: new Set([id]),
  }
  const waiting = expectMembership({ self: id, network, remote: silent, clock: virtual, logger }, target, {
    isMember: () => false,
    signal: stopping.signal,
  })
  const end = expect(waiting).rejects.toThrow('stopped')
  await virtual.advance(2_000)
  await asked.promise
  stopping.abort(new Error('stopped'))
  await end
})
