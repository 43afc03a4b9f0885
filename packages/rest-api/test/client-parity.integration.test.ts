import {
  type CidText,
  ClusterError,
  isClusterError,
  type OperationExplanation,
  type PeerExplanation,
  type Pin,
  type PinExplanation,
  type PinOptions,
  PinType,
  pinOf,
  type StateChange,
  type TrackerExplanation,
  TrackerStatus,
} from '@cluster/interface'
import { FAKE_PEER_ID, type FakeClusterApi, fakePeer } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { createClient, type RestClient, RestError } from '../src/client/index.ts'
import type { Iterated } from '../src/client/results.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const A: CidText = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B: CidText = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'

/** The client methods that can also be implemented directly on a ClusterApi. */
type Access = Pick<
  Iterated<RestClient>,
  | ('id' | 'version' | 'ready' | 'peers' | 'peerAdd' | 'peerRemove' | 'repoGc')
  | ('pin' | 'pinPath' | 'pinDryRun' | 'pinPathDryRun' | 'unpin' | 'unpinPath' | 'changes')
  | ('allocations' | 'allocation' | 'statusAll' | 'status' | 'recover' | 'recoverAll' | 'explain')
  | ('graph' | 'alerts' | 'bandwidth' | 'metrics' | 'metricNames')
>

async function* flat<T>(lists: AsyncIterable<readonly T[]>): AsyncIterable<T> {
  for await (const list of lists) yield* list
}

const direct = (api: FakeClusterApi): Access => ({
  id: () => api.id(),
  version: async () => api.version(),
  peers: () => api.peers(),
  peerAdd: (peer) => api.peerAdd(peer),
  peerRemove: (peer) => api.peerRemove(peer),
  allocations: (filter) => flat(api.pins(filter)),
  changes: ({ since = 0 } = {}) => flat(api.changes({ since })),
  allocation: (cid) => api.pinGet(cid),
  statusAll: (filter, { local = false } = {}) => flat(api.statusAll(filter, { local })),
  status: (cid, { local = false } = {}) => api.status(cid, { local }),
  recover: (cid, { local = false } = {}) => api.recover(cid, { local }),
  recoverAll: ({ local = false } = {}) => flat(api.recoverAll({ local })),
  pin: (cid, options) => api.pin(pinOf(cid, options)),
  pinPath: (path, options) => api.pinPath(path, { ...pinOf(A), ...options } as PinOptions),
  pinDryRun: (cid, options) => api.pinDryRun(pinOf(cid, options)),
  pinPathDryRun: (path, options) => api.pinPathDryRun(path, { ...pinOf(A), ...options } as PinOptions),
  explain: (cid) => api.explain(cid),
  unpin: (cid) => api.unpin(cid),
  unpinPath: (path) => api.unpinPath(path),
  repoGc: ({ local = false } = {}) => api.repoGc({ local }),
  graph: () => api.connectGraph(),
  alerts: async () => api.alerts(),
  bandwidth: async () => api.bandwidth(),
  metrics: async (name) => api.metrics(name),
  metricNames: async () => api.metricNames(),
  ready: async () => api.peerStatus(),
})

const overHttp = async (api: FakeClusterApi): Promise<Access> => createClient({ host: (await startServer(api)).url })

const codeOf = (err: unknown): string | undefined =>
  isClusterError(err) ? err.code : err instanceof RestError ? err.code : undefined

const failure = async (promise: Promise<unknown>): Promise<string | undefined> =>
  promise.then(
    () => 'no failure',
    (err) => codeOf(err),
  )

const OPTIONS: Partial<PinOptions> = {
  name: 'a "name" <&>',
  metadata: { b: '2', a: '1' },
  replicationFactorMin: 1,
  replicationFactorMax: 2,
  expireAt: 2_051_319_845_000_000_000n,
  origins: [`/ip4/10.10.0.9/tcp/4001/p2p/${OTHER}`],
  userAllocations: [OTHER],
}

const OPERATION: OperationExplanation = {
  kind: 'pin',
  status: TrackerStatus.pinError,
  attempts: 3,
  since: 1_795_501_878_658,
  queue: 'priority',
  position: 7,
  startedAt: 1_795_501_878_000,
  blocks: 4,
  bytes: 2 ** 50,
  blockRate: 0.25,
  lastProgressAt: 0,
  stalled: true,
  lastError: 'a "quoted" <error>',
  lastErrorCode: 'IPFS_NO_PROGRESS',
  nextTryAt: 1_795_501_888_000,
}
const IDLE_OPERATION: OperationExplanation = {
  kind: 'remote',
  status: TrackerStatus.unpinning,
  attempts: 0,
  since: 1,
  queue: undefined,
  position: undefined,
  startedAt: undefined,
  blocks: undefined,
  bytes: undefined,
  blockRate: undefined,
  lastProgressAt: undefined,
  stalled: false,
  lastError: '',
  lastErrorCode: undefined,
  nextTryAt: undefined,
}
const TRACKER: TrackerExplanation = {
  cid: A,
  ledger: 'held',
  ipfsAway: { error: 'refused', sinceMs: 1_795_501_878_658 },
  paused: true,
  operation: undefined,
}
const EXPLAINED_PEER: PeerExplanation = {
  peer: OTHER,
  peername: 'two',
  allocated: true,
  allocation: 'it was chosen',
  status: TrackerStatus.pinError,
  error: 'e',
  inPinset: true,
  ipfs: 'direct',
  tracker: TRACKER,
  cause: 'c',
  fix: 'f',
}

for (const [name, open] of [
  ['directly', async (api: FakeClusterApi) => direct(api)],
  ['through server and client', overHttp],
] as const) {
  describe(`a cluster used ${name}`, () => {
    const setUp = async (): Promise<{ access: Access; api: FakeClusterApi }> => {
      const api = fakeApi({ others: [fakePeer(OTHER, 'two')] })
      return { access: await open(api), api }
    }

    test('reports its identity', async () => {
      const { access, api } = await setUp()
      expect(await access.id()).toEqual(api.self)
      expect(await access.version()).toBe('1.1.6')
      expect(await Array.fromAsync(access.peers())).toEqual(api.members)
      expect(await access.ready()).toEqual(api.readiness)
    })

    test('changes its members', async () => {
      const { access, api } = await setUp()
      expect((await access.peerAdd(OTHER)).id).toBe(OTHER)
      await access.peerRemove(OTHER)
      expect(api.members.map(({ id }) => id)).toEqual([FAKE_PEER_ID])
      expect(await failure(access.peerRemove(FAKE_PEER_ID))).toBe('LAST_PEER')
    })

    test('pins with every option', async () => {
      const { access, api } = await setUp()
      const pin = await access.pin(A, OPTIONS)
      expect(pin).toEqual({ ...pinOf(A, OPTIONS), allocations: [FAKE_PEER_ID, OTHER], timestamp: pin.timestamp })
      expect(await access.allocation(A)).toEqual(api.pinset.get(A))
      expect((await access.pinPath(`/ipfs/${B}`, { mode: 'direct' })).maxDepth).toBe(0)
      expect((await Array.fromAsync(access.allocations(PinType.all))).map(({ cid }) => cid)).toEqual([A, B])
      expect(await Array.fromAsync(access.allocations(PinType.shard))).toEqual([])
    })

    test('previews a pin without changing anything', async () => {
      const { access, api } = await setUp()
      const plan = await access.pinDryRun(A, OPTIONS)
      expect(plan).toEqual({ ...pinOf(A, OPTIONS), allocations: [FAKE_PEER_ID, OTHER], timestamp: plan.timestamp })
      expect((await access.pinPathDryRun(`/ipfs/${B}`, { name: 'b' })).name).toBe('b')
      api.failNext(
        'pinDryRun',
        new ClusterError('NOT_ENOUGH_PEERS', { needed: 1, wanted: 1, available: 0, refused: [] }),
      )
      expect(await failure(access.pinDryRun(A))).toBe('NOT_ENOUGH_PEERS')
      expect(api.pinset.size).toBe(0)
    })

    test('explains a pin, with all fields', async () => {
      const { access, api } = await setUp()
      expect(await access.explain(A)).toEqual(await api.explain(A))
      await access.pin(A, OPTIONS)
      const peer = { ...EXPLAINED_PEER, tracker: { ...TRACKER, operation: OPERATION } }
      const others = [
        { ...EXPLAINED_PEER, inPinset: undefined, ipfs: undefined, tracker: undefined },
        { ...EXPLAINED_PEER, tracker: { ...TRACKER, ledger: undefined, ipfsAway: undefined } },
        { ...EXPLAINED_PEER, tracker: { ...TRACKER, operation: IDLE_OPERATION } },
      ]
      const explanation: PinExplanation = { cid: A, pin: api.pinset.get(A), peers: [peer, ...others] }
      api.explanations.set(A, explanation)
      expect(await access.explain(A)).toEqual(explanation)
    })

    test('unpins a pin', async () => {
      const { access } = await setUp()
      await access.pin(A)
      const unpinned: Pin = await access.unpinPath(`/ipfs/${A}`)
      expect(unpinned.cid).toBe(A)
      expect(await failure(access.unpin(A))).toBe('PIN_NOT_FOUND')
      expect(await failure(access.allocation(A))).toBe('PIN_NOT_FOUND')
    })

    test('streams changes from any index', async () => {
      const { access, api } = await setUp()
      const start = api.age.appliedIndex
      await access.pin(A, OPTIONS)
      await access.unpin(A)
      api.change({ type: 'replaced', index: start + 2 ** 40 })
      const seen: StateChange[] = []
      for await (const change of access.changes({ since: start })) {
        seen.push(change)
        if (change.type === 'replaced') break
      }
      const [pinned, ...others] = seen
      expect(pinned).toMatchObject({ type: 'pin', index: start + 1, pin: { cid: A, metadata: OPTIONS.metadata } })
      expect(others).toEqual([
        { type: 'unpin', index: start + 2, cid: A },
        { type: 'replaced', index: start + 2 ** 40 },
      ])
    })

    test('reports the status of a pin', async () => {
      const { access } = await setUp()
      await access.pin(A, { replicationFactorMin: 1, replicationFactorMax: 1 })
      const { peerMap } = await access.status(A)
      expect([...peerMap].map(([peer, { status }]) => [peer, status])).toEqual([
        [FAKE_PEER_ID, 16],
        [OTHER, 256],
      ])
      expect((await access.status(A, { local: true })).peerMap.size).toBe(1)
      expect((await access.status(B)).peerMap.get(OTHER)?.status).toBe(128)
      expect((await Array.fromAsync(access.statusAll(256)))[0]?.peerMap.size).toBe(1)
      expect(await Array.fromAsync(access.statusAll(32))).toEqual([])
      expect(await failure(access.recover(B, { local: true }))).toBe('PIN_NOT_FOUND')
      expect(await Array.fromAsync(access.recoverAll())).toEqual([])
    })

    test('reports its health', async () => {
      const { access, api } = await setUp()
      const metric = {
        name: 'ping',
        peer: OTHER,
        value: '{"a":1}',
        expire: 1795501878658303719n,
        valid: true,
        weight: -1n,
        partitionable: false,
        receivedAt: 1n,
      }
      api.metricValues.set('ping', [metric])
      api.alertList = [{ ...metric, triggeredAt: 1_795_501_878_658_303_719n }]
      api.protocols.set('/x/1.0', { totalIn: 2n ** 60n, totalOut: 0n, rateIn: 1.5, rateOut: 0 })
      api.garbage = [
        {
          peer: OTHER,
          peername: 'two',
          keys: [
            { key: A, error: '' },
            { key: undefined, error: 'x' },
          ],
          more: 4,
          error: 'y',
        },
      ]
      expect(await access.metricNames()).toEqual(['ping'])
      expect(await access.metrics('ping')).toEqual([metric])
      expect(await access.metrics('other')).toEqual([])
      expect(await access.alerts()).toEqual(api.alertList)
      expect(await access.bandwidth()).toEqual(api.protocols)
      expect(await access.repoGc()).toEqual(api.garbage)
      expect(await access.graph()).toEqual(await api.connectGraph())
    })

    test('preserves error codes', async () => {
      const { access, api } = await setUp()
      api.failNext('pin', new ClusterError('NOT_ENOUGH_PEERS', { needed: 1, wanted: 1, available: 0, refused: [] }))
      expect(await failure(access.pin(A))).toBe('NOT_ENOUGH_PEERS')
      api.failNext('pins', new ClusterError('CATCHING_UP', { applied: 1, target: 2 }))
      expect(await failure(Array.fromAsync(access.allocations(PinType.all)))).toBe('CATCHING_UP')
    })
  })
}
