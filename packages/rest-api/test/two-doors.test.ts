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
import { fakeApi, startServer } from './server-for-test.ts'

const A: CidText = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B: CidText = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'

/** The part of the client that can also be had from a ClusterApi directly. */
type Door = Omit<
  RestClient,
  | 'token'
  | 'login'
  | 'logout'
  | 'health'
  | 'openapi'
  | 'statusCids'
  | 'add'
  | 'addCar'
  | 'verify'
  | 'peerRemoval'
  | 'backup'
  | 'restore'
  | ('bulk' | 'history' | 'operations' | 'undo' | 'purge')
  | 'reloadConfig'
  | 'overview'
  | ('peerLog' | 'peerConfig')
  | 'folder'
  | 'metricHistory'
  | ('peerCheck' | 'replicaHealth')
  | ('logLevels' | 'setLogLevels')
  | (
      | 'peerDrain'
      | 'peerUndrain'
      | 'peerMaintenance'
      | 'endMaintenance'
      | 'adminStates'
      | 'upkeep'
      | 'rebalance'
      | 'rebalanceStop'
    )
>

async function* flat<T>(lists: AsyncIterable<readonly T[]>): AsyncIterable<T> {
  for await (const list of lists) yield* list
}

const direct = (api: FakeClusterApi): Door => ({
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

const overHttp = async (api: FakeClusterApi): Promise<Door> => createClient({ host: (await startServer(api)).url })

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
    const enter = async (): Promise<{ door: Door; api: FakeClusterApi }> => {
      const api = fakeApi({ others: [fakePeer(OTHER, 'two')] })
      return { door: await open(api), api }
    }

    test('says who it is', async () => {
      const { door, api } = await enter()
      expect(await door.id()).toEqual(api.self)
      expect(await door.version()).toBe('1.1.6')
      expect(await Array.fromAsync(door.peers())).toEqual(api.members)
      expect(await door.ready()).toEqual(api.standing)
    })

    test('changes its members', async () => {
      const { door, api } = await enter()
      expect((await door.peerAdd(OTHER)).id).toBe(OTHER)
      await door.peerRemove(OTHER)
      expect(api.members.map(({ id }) => id)).toEqual([FAKE_PEER_ID])
      expect(await failure(door.peerRemove(FAKE_PEER_ID))).toBe('LAST_PEER')
    })

    test('pins with every option', async () => {
      const { door, api } = await enter()
      const pin = await door.pin(A, OPTIONS)
      expect(pin).toEqual({ ...pinOf(A, OPTIONS), allocations: [FAKE_PEER_ID, OTHER], timestamp: pin.timestamp })
      expect(await door.allocation(A)).toEqual(api.pinset.get(A))
      expect((await door.pinPath(`/ipfs/${B}`, { mode: 'direct' })).maxDepth).toBe(0)
      expect((await Array.fromAsync(door.allocations(PinType.all))).map(({ cid }) => cid)).toEqual([A, B])
      expect(await Array.fromAsync(door.allocations(PinType.shard))).toEqual([])
    })

    test('tells what a pin would come to, and changes nothing', async () => {
      const { door, api } = await enter()
      const plan = await door.pinDryRun(A, OPTIONS)
      expect(plan).toEqual({ ...pinOf(A, OPTIONS), allocations: [FAKE_PEER_ID, OTHER], timestamp: plan.timestamp })
      expect((await door.pinPathDryRun(`/ipfs/${B}`, { name: 'b' })).name).toBe('b')
      api.failNext(
        'pinDryRun',
        new ClusterError('NOT_ENOUGH_PEERS', { needed: 1, wanted: 1, available: 0, refused: [] }),
      )
      expect(await failure(door.pinDryRun(A))).toBe('NOT_ENOUGH_PEERS')
      expect(api.pinset.size).toBe(0)
    })

    test('explains a pin, down to the last value', async () => {
      const { door, api } = await enter()
      expect(await door.explain(A)).toEqual(await api.explain(A))
      await door.pin(A, OPTIONS)
      const peer = { ...EXPLAINED_PEER, tracker: { ...TRACKER, operation: OPERATION } }
      const others = [
        { ...EXPLAINED_PEER, inPinset: undefined, ipfs: undefined, tracker: undefined },
        { ...EXPLAINED_PEER, tracker: { ...TRACKER, ledger: undefined, ipfsAway: undefined } },
        { ...EXPLAINED_PEER, tracker: { ...TRACKER, operation: IDLE_OPERATION } },
      ]
      const explanation: PinExplanation = { cid: A, pin: api.pinset.get(A), peers: [peer, ...others] }
      api.explanations.set(A, explanation)
      expect(await door.explain(A)).toEqual(explanation)
    })

    test('unpins what is pinned', async () => {
      const { door } = await enter()
      await door.pin(A)
      const unpinned: Pin = await door.unpinPath(`/ipfs/${A}`)
      expect(unpinned.cid).toBe(A)
      expect(await failure(door.unpin(A))).toBe('PIN_NOT_FOUND')
      expect(await failure(door.allocation(A))).toBe('PIN_NOT_FOUND')
    })

    test('tells what changes, from any index on', async () => {
      const { door, api } = await enter()
      const start = api.age.appliedIndex
      await door.pin(A, OPTIONS)
      await door.unpin(A)
      api.change({ type: 'replaced', index: start + 2 ** 40 })
      const seen: StateChange[] = []
      for await (const change of door.changes({ since: start })) {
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

    test('tells where a pin stands', async () => {
      const { door } = await enter()
      await door.pin(A, { replicationFactorMin: 1, replicationFactorMax: 1 })
      const { peerMap } = await door.status(A)
      expect([...peerMap].map(([peer, { status }]) => [peer, status])).toEqual([
        [FAKE_PEER_ID, 16],
        [OTHER, 256],
      ])
      expect((await door.status(A, { local: true })).peerMap.size).toBe(1)
      expect((await door.status(B)).peerMap.get(OTHER)?.status).toBe(128)
      expect((await Array.fromAsync(door.statusAll(256)))[0]?.peerMap.size).toBe(1)
      expect(await Array.fromAsync(door.statusAll(32))).toEqual([])
      expect(await failure(door.recover(B, { local: true }))).toBe('PIN_NOT_FOUND')
      expect(await Array.fromAsync(door.recoverAll())).toEqual([])
    })

    test('tells about its health', async () => {
      const { door, api } = await enter()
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
      expect(await door.metricNames()).toEqual(['ping'])
      expect(await door.metrics('ping')).toEqual([metric])
      expect(await door.metrics('other')).toEqual([])
      expect(await door.alerts()).toEqual(api.alertList)
      expect(await door.bandwidth()).toEqual(api.protocols)
      expect(await door.repoGc()).toEqual(api.garbage)
      expect(await door.graph()).toEqual(await api.connectGraph())
    })

    test('keeps the code of an error', async () => {
      const { door, api } = await enter()
      api.failNext('pin', new ClusterError('NOT_ENOUGH_PEERS', { needed: 1, wanted: 1, available: 0, refused: [] }))
      expect(await failure(door.pin(A))).toBe('NOT_ENOUGH_PEERS')
      api.failNext('pins', new ClusterError('CATCHING_UP', { applied: 1, target: 2 }))
      expect(await failure(Array.fromAsync(door.allocations(PinType.all)))).toBe('CATCHING_UP')
    })
  })
}
