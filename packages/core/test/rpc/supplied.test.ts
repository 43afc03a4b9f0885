import { CLUSTER_RPC_PROTOCOL, lacksMethod, RpcClient } from '@cluster/rpc'
import { VirtualClock } from '@cluster/testkit'
import { expect, expectTypeOf, it } from 'vitest'
import { completeRemotePeers } from '../../src/common/rpc/supplied.ts'
import {
  createRemotePeers,
  type LocalPeer,
  type PeerEdges,
  peerMethods,
  type RemotePeers,
  rpcHandlers,
} from '../../src/index.ts'

const RELEASED = [
  'id',
  'version',
  'peers',
  'peerAdd',
  'peerRemove',
  'overview',
  'peerLog',
  'peerConfig',
  'status',
  'statusAll',
  'recover',
  'recoverAllLocal',
  'explain',
  'verify',
  'repoGcLocal',
  'repoStat',
  'swarmPeers',
  'blockGet',
  'blockStream',
  'logPin',
  'logUnpin',
  'addPeer',
  'rmPeer',
  'readIndex',
  'clusterId',
  'comparePinset',
] as const
type Released<T extends LocalPeer | RemotePeers> = Pick<T, (typeof RELEASED)[number]>

/** Has the methods of the first release. Each resolves to its name. */
const released = <T>() => Object.fromEntries(RELEASED.map((name) => [name, async () => name])) as T
const outcomeOf = (call: unknown) =>
  (call instanceof Promise ? call : Array.fromAsync(call as AsyncIterable<unknown>)).catch((err: unknown) =>
    lacksMethod(err) ? 'lacking' : err,
  )

it('an implementation of the released interfaces still compiles', () => {
  expectTypeOf<Released<LocalPeer>>().toExtend<LocalPeer>()
  expectTypeOf<Released<RemotePeers>>().toExtend<PeerEdges['remote']>()
  type Ledger = PeerEdges['ledger']
  expectTypeOf<Pick<Ledger, 'start' | 'stop' | 'get' | 'set' | 'delete' | 'list'>>().toExtend<Ledger>()
})

it('a released RemotePeers gets a fallback for every later method', async () => {
  const openStream = () => Promise.reject(new Error('there is no other peer'))
  const deps = { methods: peerMethods, protocol: CLUSTER_RPC_PROTOCOL, openStream, clock: new VirtualClock() }
  const remote = completeRemotePeers(released<RemotePeers>())
  const expected = new Map<string, unknown>([...RELEASED.map((name) => [name, name] as const)])
  expected.set('info', 'id').set('logEntries', undefined).set('accountsVersion', 0)
  expected.set('releaseOf', '1.3.0')
  expect(remote.isGo('peer')).toBe(false)
  for (const name of Object.keys(createRemotePeers(new RpcClient(deps))).filter((each) => each !== 'isGo'))
    expect(await outcomeOf(Reflect.get(remote, name)()), name).toBe(expected.has(name) ? expected.get(name) : 'lacking')
})

it('a released LocalPeer answers later methods as an earlier release does', async () => {
  const handlers = rpcHandlers(released<LocalPeer>)
  const call = (name: keyof typeof handlers) => outcomeOf(Reflect.apply(handlers[name], handlers, [[], {}]))
  expect(await call('Cluster.Version')).toBe('version')
  expect(await call('Cluster.IDStream')).toEqual(['id'])
  for (const name of ['Cluster.Links', 'PinTracker.ReplicaReport', 'Consensus.LogEntries'] as const)
    expect(await call(name), name).toBe('lacking')
})
