import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import {
  decodeLogStatus,
  encodeLogStatus,
  type LogStatusHandler,
  type RequestLogStatus,
} from '@cluster/consensus-raft/harness'
import type { LogOptions, PeerAnswers, PeerOverview } from '@cluster/interface'
import {
  type Block,
  type BlockRef,
  ClusterError,
  isClusterError,
  type PeerId,
  type PeerInfo,
  type PinInfo,
  type PinsetPoint,
  pinOf,
  TrackerStatus,
  type VerifyOptions,
} from '@cluster/interface'
import type { LocalExplanation } from '@cluster/interface/api'
import { cidOf, PEERS } from '@cluster/pinset/harness'
import type { LogStatus } from '@cluster/raft'
import { CLUSTER_RPC_PROTOCOL, RpcClient, RpcServer, streamOpener } from '@cluster/rpc'
import { systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'
import type { Libp2p } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import type { HistoryRequest } from '../../src/rpc/history.ts'
import { peerMethods } from '../../src/rpc/methods.ts'
import type { AgedMetric, MetricWatch } from '../../src/rpc/metric-table.ts'
import type { LocalPeer, RemotePeers } from '../../src/rpc/remote-peers.ts'
import type { ReportChunk, ReportRequest } from '../../src/rpc/replica-report.ts'
import { peerHandlers } from '../../src/rpc/rpc-handlers.ts'
import { createRemotePeers } from '../../src/rpc/rpc-remote-peers.ts'
import type { BatchMessage, BeginUpload, CompleteDags, SmallUpload, UploadRoots } from '../../src/rpc/uploads.ts'

const info = (id: PeerId): PeerInfo => ({
  id,
  addresses: [`/ip4/10.0.0.1/tcp/9096/p2p/${id}`],
  clusterPeers: [...PEERS],
  clusterPeersAddresses: [],
  version: '1.1.6',
  commit: '',
  rpcProtocolVersion: CLUSTER_RPC_PROTOCOL,
  error: '',
  ipfs: { id: PEERS[2], addresses: ['/ip4/10.0.0.1/tcp/4001'], error: '' },
  peername: 'one',
})

const status = (n: number): PinInfo => ({
  cid: cidOf(n),
  name: `pin ${n}`,
  peer: PEERS[0],
  allocations: [PEERS[0]],
  origins: [],
  created: 1_767_225_600_000_000_000n,
  metadata: { a: 'b' },
  peername: 'one',
  ipfsPeerId: PEERS[2],
  ipfsPeerAddresses: [],
  status: TrackerStatus.pinned,
  timestamp: 1_767_225_600_000_000_001n,
  error: '',
  attemptCount: 1,
  priorityPin: true,
})

const EXPLANATION: LocalExplanation = {
  inPinset: true,
  ipfs: 'direct',
  tracker: {
    cid: cidOf(1),
    ledger: undefined,
    ipfsAway: { error: 'refused', sinceMs: 1_767_225_600_000 },
    paused: true,
    operation: {
      kind: 'pin',
      status: TrackerStatus.pinError,
      attempts: 3,
      since: 1_767_225_600_000,
      queue: 'priority',
      position: 7,
      startedAt: undefined,
      blocks: 4,
      bytes: 2 ** 50,
      blockRate: 0.25,
      lastProgressAt: 0,
      stalled: true,
      lastError: 'e ☃',
      lastErrorCode: 'IPFS_NO_PROGRESS',
      nextTryAt: undefined,
    },
  },
  holds: [
    { reason: 'undo', until: 1_767_225_600_000, cause: 'c', fix: 'f' },
    { reason: 'of a later release', until: undefined, cause: 'c', fix: 'f' },
  ],
  cause: 'c',
  fix: 'f',
}

const REPLICATION = { factors: { min: 2, max: 3 }, configured: { min: -1, max: -1 }, isSet: true }

const OVERVIEW: PeerOverview = {
  peer: 'id',
  error: '',
  peername: 'one ☃',
  version: '1.1.6',
  ipfsError: 'refused',
  status: {
    ready: true,
    role: 'follower',
    leader: PEERS[1],
    appliedIndex: 5,
    commitIndex: 6,
    leaderContactMs: undefined,
    cluster: undefined,
    differsFrom: [{ peer: PEERS[2], index: 4 }],
  },
  work: { queued: 1, pinning: 2, failed: 3, unpinning: 4, oldest: undefined },
  usedBytes: 2n ** 63n,
  dashboards: ['http://127.0.0.1:9094/ui/'],
  freeBytes: undefined,
}

/** A fake peer that records the calls it receives. */
class RecordingPeer implements Omit<LocalPeer, keyof PeerAnswers> {
  readonly calls: unknown[][] = []
  failure: Error | undefined

  #take(...call: unknown[]): void {
    this.calls.push(call)
    if (this.failure !== undefined) throw this.failure
  }

  async id() {
    return info(PEERS[0])
  }
  async info() {
    return info(PEERS[1])
  }
  async links(silent: readonly PeerId[]) {
    return { peername: 'one', peers: silent }
  }
  async *peers() {
    this.#take('peers')
    yield info(PEERS[0])
    yield info(PEERS[1])
  }
  async peerAdd(added: PeerId, { from }: { from: PeerId }) {
    this.#take('peerAdd', from, added)
    return info(added)
  }
  async peerRemove(removed: PeerId) {
    this.#take('peerRemove', removed)
  }
  async version() {
    return { version: '1.1.6' }
  }
  knownCluster: string | undefined = 'c1'
  async clusterId() {
    return this.knownCluster
  }
  async status(cid: string) {
    this.#take('status', cid)
    return status(1)
  }
  async *statusAll(filter: number) {
    this.#take('statusAll', filter)
    yield []
    for (let n = 0; n < 300; n += 100) yield Array.from({ length: 100 }, (_, i) => status(n + i))
  }
  async *replicaReport(request: ReportRequest): AsyncIterable<ReportChunk> {
    this.#take('replicaReport', request)
    yield { type: 'head', role: 'all', notes: request.notes }
    yield { type: 'deviations', pins: [[cidOf(1), 'retained']] }
    yield { type: 'end', error: '', isBehind: false }
  }
  async recover(cid: string) {
    this.#take('recover', cid)
    return status(2)
  }
  async *recoverAllLocal() {
    this.#take('recoverAllLocal')
    yield [status(3)]
  }
  async overview() {
    this.#take('overview')
    return OVERVIEW
  }

  async replication() {
    return REPLICATION
  }

  async peerLog() {
    return ['a line ☃']
  }
  async invitations() {
    return [{ id: 'a1', peer: PEERS[0], state: 'used', expiresAt: 5, uses: 1, usedBy: [PEERS[1]] } as const]
  }
  async admissions() {
    return { [PEERS[1]]: 1 }
  }
  async recordedNode() {
    return 'private'
  }
  async recordedRelease() {
    return '1.1.0'
  }
  async prepareAccountsV3() {
    return undefined
  }
  async prepareAccountsUpgrade() {
    return undefined
  }
  async requireCredentials() {
    return undefined
  }
  async webhooks(question: string) {
    return `about ${question}`
  }
  async revokeInvitation(id: string) {
    return (await this.invitations()).find((each) => each.id === id)
  }
  async peerConfig() {
    return [{ key: 'cluster.peername', value: '"☃"', origin: 'default' }]
  }

  async explain(cid: string) {
    this.#take('explain', cid)
    return EXPLANATION
  }
  async pullBlocks({ cids }: { readonly cids: readonly string[] }) {
    this.#take('pullBlocks', cids)
    return [await this.blockGet(cids[0] ?? ''), undefined, new Uint8Array()]
  }
  async blockGet(cid: string) {
    this.#take('blockGet', cid)
    // Return a 7 MiB block. An add can store a block this large, because a CAR may contain blocks above the chunker's
    // limit.
    return new Uint8Array(7 << 20).fill(7)
  }
  async progress(questions: readonly unknown[]) {
    this.#take('progress', questions)
    return [{ status: 'pinned' as const, bytes: 2 ** 40, sizing: 'done' as const }]
  }
  async pinSizes(cids: readonly string[]) {
    this.#take('pinSizes', cids)
    return [{ depth: -1, bytes: 2 ** 40 }, null]
  }
  async hasContent({ maxDepth }: { maxDepth: number }) {
    return maxDepth === 1
  }

  async readReplica({ isWhole }: { isWhole: boolean }) {
    return isWhole ? ('reading' as const) : ('intact' as const)
  }
  repoGcForced = () => this.repoGcLocal()
  sealBatch = async () => 'heads'
  async blockOwners(cid: string) {
    return { owners: [{ pin: cid, codec: 0x0129, isRoot: true }], isIndexing: true, isRuledOut: true }
  }
  async storesWhole(cid: string) {
    return cid === cidOf(1)
  }
  async history({ through }: HistoryRequest) {
    return { entries: [{ index: through, value: 'AA==', heldMs: 5 }], hasMore: false, isComplete: true, truncated: [] }
  }
  async purge(operation: string | undefined) {
    return operation === undefined ? 7 : 1
  }
  async downloads() {
    return [cidOf(2)]
  }
  async orphans() {
    return [cidOf(1)]
  }
  async holdings(cids: readonly string[]) {
    return Uint8Array.from(cids, (cid) => (cid === cidOf(1) ? 2 : 0))
  }
  async verify(wanted: VerifyOptions) {
    this.#take('verify', wanted)
    const faults = [{ cid: cidOf(1), name: 'name ☃', why: 'why' }]
    return { peer: PEERS[0], peername: 'one', pins: 4, pending: 1, blocks: 2, bytes: 3e12, faults, more: 5, error: 'e' }
  }
  async repoGcLocal() {
    return { peer: PEERS[0], peername: 'one', keys: [{ key: cidOf(1), error: '' }], more: 7, error: '' }
  }
  async repoStat() {
    return { repoSize: 2n ** 60n + 1n, storageMax: 2n ** 62n }
  }
  async swarmPeers() {
    return [PEERS[1], PEERS[2]]
  }
  async blockStream(blocks: AsyncIterable<Block>) {
    for await (const { cid, data } of blocks) this.#take('block', cid, data.length)
  }
  async missingBlocks(blocks: readonly BlockRef[]) {
    return Uint8Array.from(blocks, ({ size }) => size % 2)
  }
  async beginUpload(request: BeginUpload) {
    this.#take('beginUpload', request)
    return 'push' as const
  }
  async storeBatch(messages: AsyncIterable<BatchMessage>) {
    for await (const { header, block } of messages) this.#take('storeBatch', header ?? [block?.cid, block?.data.length])
  }
  async completeDags(request: CompleteDags) {
    this.#take('completeDags', request)
    return true
  }
  async storeAll({ upload, blocks }: SmallUpload) {
    this.#take('storeAll', [upload, blocks[0]?.data.length])
  }
  async endUpload(request: UploadRoots) {
    this.#take('endUpload', request)
    return false
  }
  async logPin(pin: unknown, { decidedAt }: LogOptions = {}) {
    this.#take('logPin', pin, ...(decidedAt === undefined ? [] : [decidedAt]))
  }
  async logUnpin(pin: unknown, { decidedAt }: LogOptions = {}) {
    this.#take('logUnpin', pin, ...(decidedAt === undefined ? [] : [decidedAt]))
  }
  async addPeer(peer: PeerId) {
    this.#take('addPeer', peer)
  }
  async rmPeer(peer: PeerId) {
    this.#take('rmPeer', peer)
  }
  async comparePinset(theirs: PinsetPoint, { from }: { from: PeerId }) {
    this.#take('comparePinset', from, theirs)
    return { index: theirs.index - 1, digest: '0123456789abcdef' }
  }
  reported: readonly AgedMetric[] = []
  async reportMetrics(metrics: readonly AgedMetric[]) {
    this.reported = metrics
  }
  async watchMetrics({ after, waitMs }: MetricWatch) {
    return { position: after + waitMs, metrics: this.reported }
  }
  async readIndex() {
    this.#take('readIndex')
    return 2 ** 40
  }
}

describe('peer RPC', () => {
  let nodes: Libp2p[]
  let local: RecordingPeer
  let remote: RemotePeers
  /** A client that treats the remote peer as a Go peer. */
  let remoteOfGo: RemotePeers
  /** A client that identified the remote peer before that peer served RPC. */
  let remoteOfEarly: RemotePeers
  let ask: RequestLogStatus
  let tell: LogStatusHandler
  let server: RpcServer<typeof peerMethods>
  let to: PeerId
  let isTrusted: boolean

  beforeAll(async () => {
    // Each node needs its own options object, because libp2p writes the key into it.
    const options = () => ({
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    })
    const [caller, callee] = await Promise.all([createLibp2p(options()), createLibp2p(options())])
    await caller.peerStore.merge(callee.peerId, { multiaddrs: callee.getMultiaddrs() })
    nodes = [caller, callee]
    to = callee.peerId.toString()
    const protocol = CLUSTER_RPC_PROTOCOL
    const openStream = streamOpener({ libp2p: caller })
    const client = (speaks: (peer: PeerId, protocol: string) => boolean) =>
      new RpcClient({ methods: peerMethods, protocol, openStream, clock: systemClock, speaks })
    remote = createRemotePeers(client(() => true))
    const asking = client(() => true)
    ask = async (peer, own) => decodeLogStatus(await asking.call(peer, 'Consensus.Standing', encodeLogStatus(own)))
    remoteOfGo = createRemotePeers(client((_, each) => each === protocol))
    remoteOfEarly = createRemotePeers(client(() => false))
    // The server is shared by all tests, so it looks up `local` on each call: every test assigns its own
    // `RecordingPeer`.
    const handlers = peerHandlers(
      // It need not answer the calls of operations that no test makes.
      () => local as LocalPeer,
      { handshake: (from, theirs) => encodeLogStatus(tell(from, decodeLogStatus(theirs))) },
    )
    server = new RpcServer({
      libp2p: callee,
      protocol,
      methods: peerMethods,
      handlers,
      isTrusted: (peer) => isTrusted && peer === caller.peerId.toString(),
      clock: systemClock,
      logger: new MemoryLogger(),
    })
    await server.start()
  })
  afterAll(async () => {
    await server.stop()
    await Promise.all(nodes.map((node) => node.stop()))
  })
  beforeEach(() => {
    local = new RecordingPeer()
    isTrusted = true
  })

  test('relayed metrics arrive with every field and their age', async () => {
    const fields = { name: 'tag:☃', peer: PEERS[0], value: 'v', expire: 2n ** 62n, weight: -5n, receivedAt: 1n }
    const metrics = [{ metric: { ...fields, valid: true, partitionable: true }, ageMs: 70_000 }]
    await remote.reportMetrics(to, metrics)
    expect(await remote.watchMetrics(to, { after: 2 ** 40, waitMs: 5 })).toEqual({ position: 2 ** 40 + 5, metrics })
  })

  test('writes arrive with every field', async () => {
    const pin = {
      ...pinOf(cidOf(1), {
        name: 'full ☃',
        mode: 'direct',
        replicationFactorMin: 2,
        replicationFactorMax: 3,
        shardSize: 2n ** 40n,
        userAllocations: [PEERS[1]],
        expireAt: 1_767_225_600_123_456_789n,
        metadata: { owner: 'alice' },
        pinUpdate: cidOf(2),
        origins: [`/ip4/10.0.0.1/tcp/4001/p2p/${PEERS[2]}`],
      }),
      allocations: [PEERS[0], PEERS[1]],
      reference: cidOf(3),
      timestamp: 1_767_225_600_000_000_001n,
    }
    await remote.logPin(to, pin)
    await remote.logUnpin(to, pinOf(cidOf(5)))
    await remote.addPeer(to, PEERS[1])
    await remote.rmPeer(to, PEERS[2])
    expect(local.calls).toEqual([
      ['logPin', pin],
      ['logUnpin', pinOf(cidOf(5))],
      ['addPeer', PEERS[1]],
      ['rmPeer', PEERS[2]],
    ])
  })

  test('a conditional write carries its condition, except to a Go leader', async () => {
    const pin = pinOf(cidOf(1), { name: 'moved' })
    await remote.logPin(to, pin, { decidedAt: 2 ** 40 })
    await remote.logUnpin(to, pin, { decidedAt: 7 })
    await remoteOfGo.logPin(to, pin, { decidedAt: 8 })
    await remoteOfEarly.logPin(to, pin, { decidedAt: 9 })
    expect(local.calls).toEqual([
      ['logPin', pin, 2 ** 40],
      ['logUnpin', pin, 7],
      ['logPin', expect.objectContaining({ name: 'moved' })],
      ['logPin', pin, 9],
    ])
  })

  test('a Go leader gets the Unix epoch for no expiry, which it does not omit from its log', async () => {
    const [permanent, expiring] = [pinOf(cidOf(1)), pinOf(cidOf(2), { expireAt: 2n ** 61n })]
    for (const pin of [expiring, permanent]) await remoteOfGo.logPin(to, pin)
    expect(local.calls).toEqual([
      ['logPin', expiring],
      ['logPin', { ...permanent, expireAt: 0n }],
    ])
  })

  test('a conditional write that fails on the leader is not repeated without its condition', async () => {
    const pin = pinOf(cidOf(1))
    local.failure = new Error('unexpected')
    await expect(remote.logUnpin(to, pin, { decidedAt: 7 })).rejects.toMatchObject({ code: 'RPC_FAILED' })
    expect(local.calls).toEqual([['logUnpin', pin, 7]])
  })

  test('requests the information of a Go peer by the unary call, and of others by the stream', async () => {
    expect([(await remoteOfGo.info(to)).id, (await remote.info(to)).id]).toEqual([PEERS[0], PEERS[1]])
  })

  test('returns the links of a peer', async () => {
    expect(await remote.links(to, [PEERS[2]])).toEqual({ peername: 'one', peers: [PEERS[2]] })
  })

  test('returns the read index', async () => {
    expect(await remote.readIndex(to)).toBe(2 ** 40)
  })

  test('a non-member can get the cluster ID, if there is one', async () => {
    isTrusted = false
    expect(await remote.clusterId(to)).toBe('c1')
    local.knownCluster = undefined
    expect(await remote.clusterId(to)).toBeUndefined()
  })

  test('two peers exchange pinset digests, regardless of membership', async () => {
    isTrusted = false
    const ours = { index: 2 ** 40, digest: 'fedcba9876543210' }
    expect(await remote.comparePinset(to, ours)).toEqual({ index: 2 ** 40 - 1, digest: '0123456789abcdef' })
    expect(local.calls).toEqual([['comparePinset', nodes[0]?.peerId.toString(), ours]])
  })

  test('two peers exchange log statuses in one call, regardless of membership', async () => {
    isTrusted = false
    const members = [{ id: PEERS[0], suffrage: 'voter' } as const, { id: PEERS[1], suffrage: 'non-voter' } as const]
    const none: LogStatus = { log: 'none', group: undefined, members: [], isNew: false }
    const member: LogStatus = { log: 'member', group: '0123abcd', members, isNew: true }
    const told: unknown[] = []
    tell = (from, theirs) => {
      told.push(from, theirs)
      return member
    }
    expect(await ask(to, none)).toEqual(member)
    expect(told).toEqual([nodes[0]?.peerId.toString(), none])
    tell = () => {
      throw new ClusterError('STARTING', {})
    }
    await expect(ask(to, none)).rejects.toMatchObject({ code: 'STARTING' })
  })

  test('returns a pin explanation with every field', async () => {
    expect(await remote.explain(to, cidOf(1))).toEqual(EXPLANATION)
    expect(await remote.admissions(to, { [PEERS[0]]: 2 })).toEqual(await local.admissions())
    expect(await remote.peerLog(to)).toEqual(await local.peerLog())
    expect(await remote.peerConfig(to)).toEqual(await local.peerConfig())
    expect(await remote.invitations(to)).toEqual(await local.invitations())
    for (const id of ['a1', 'b2'])
      expect(await remote.revokeInvitation(to, id)).toEqual(await local.revokeInvitation(id))
    await expect(remote.requireCredentials(to)).resolves.toBeUndefined()
    await expect(remote.prepareAccountsUpgrade(to)).resolves.toBeUndefined()
    expect(await remote.accountsVersion(to)).toBe(3)
    expect([await remote.releaseOf(to), await remote.recordedRelease(to, to)]).toEqual(['2.0.0', '1.1.0'])
    expect(await remote.features(to)).toContain('accounts-v3')
    expect(await remote.webhooks(to, 'events')).toBe('about events')
    expect(await remote.overview(to)).toEqual(OVERVIEW)
    expect(await remote.replication(to)).toEqual(REPLICATION)
    expect(local.calls).toEqual([['explain', cidOf(1)], ['overview']])
  })

  test('returns the known pin sizes', async () => {
    const questions = [{ cid: cidOf(1), mode: 'recursive', size: 'measured' }] as const
    expect(await remote.progress(to, questions)).toEqual([{ status: 'pinned', bytes: 2 ** 40, sizing: 'done' }])
    expect(local.calls.at(-1)).toEqual(['progress', questions])
    expect(await remote.pinSizes(to, [cidOf(1), cidOf(2)])).toEqual([{ depth: -1, bytes: 2 ** 40 }, null])
    expect(local.calls.at(-1)).toEqual(['pinSizes', [cidOf(1), cidOf(2)]])
  })

  test('returns the holdings for a bounded list of CIDs', async () => {
    expect([...(await remote.holdings(to, [cidOf(2), cidOf(1)]))]).toEqual([0, 2])
    const owners = [{ pin: cidOf(1), codec: 0x0129, isRoot: true }]
    expect(await remote.blockOwners(to, cidOf(1))).toEqual({ owners, isIndexing: true, isRuledOut: true })
    expect([await remote.storesWhole(to, cidOf(1)), await remote.storesWhole(to, cidOf(2))]).toEqual([true, false])
    expect(await remote.hasContent(to, { cid: cidOf(1), maxDepth: 1 })).toBe(true)
    expect(await remote.readReplica(to, { cid: cidOf(1), maxDepth: -1, isWhole: true })).toBe('reading')
    expect(await remote.repoGcForced(to)).toEqual(await remote.repoGcLocal(to))
    expect(await remote.downloads(to)).toEqual([cidOf(2)])
    expect(await remote.orphans(to)).toEqual([cidOf(1)])
    await expect(remote.holdings(to, Array(33).fill(cidOf(1)))).rejects.toThrow()
  })

  test('returns history pages, and purges one or all operations', async () => {
    expect((await remote.history(to, { after: 1, through: 9 })).entries).toEqual([
      { index: 9, value: 'AA==', heldMs: 5 },
    ])
    expect([await remote.purge(to, 'a1'), await remote.purge(to, undefined)]).toEqual([1, 7])
  })

  test('returns a block, and the result of a verification', async () => {
    // `toEqual` is too slow for this many bytes.
    expect(Buffer.compare(await remote.blockGet(to, cidOf(1)), await local.blockGet(cidOf(1)))).toBe(0)
    const run = await remote.pullBlocks(to, { cids: [1, 2, 3].map(cidOf), bytesMax: 1 })
    expect(run.map((data) => data?.length)).toEqual([7 << 20, undefined, 0])
    expect(await remote.verify(to, { cid: undefined, isWhole: false })).toEqual(await local.verify({}))
    await remote.verify(to, { cid: cidOf(1), isWhole: true })
    expect(local.calls).toContainEqual(['verify', { isWhole: false }])
    expect(local.calls.at(-1)).toEqual(['verify', { cid: cidOf(1), isWhole: true }])
  })

  test('identities, statuses and statistics round-trip unchanged', async () => {
    expect(await remote.id(to)).toEqual(info(PEERS[0]))
    expect(await Array.fromAsync(remote.peers(to))).toEqual([info(PEERS[0]), info(PEERS[1])])
    expect(await remote.peerAdd(to, PEERS[1])).toEqual(info(PEERS[1]))
    expect(await remote.status(to, cidOf(1))).toEqual(status(1))
    expect(await remote.recover(to, cidOf(2))).toEqual(status(2))
    expect(await Array.fromAsync(remote.recoverAllLocal(to))).toEqual([[status(3)]])
    for (const way of [remote, remoteOfGo]) {
      const statuses = (await Array.fromAsync(way.statusAll(to, TrackerStatus.pinned))).flat()
      expect(statuses).toEqual(Array.from({ length: 300 }, (_, n) => status(n)))
    }
    const request = { index: 7, isVerified: true, notes: [{ what: 'drain' }] }
    expect(await Array.fromAsync(remote.replicaReport(to, request))).toEqual(
      await Array.fromAsync(local.replicaReport(request)),
    )
    expect(await remote.repoGcLocal(to)).toEqual(await local.repoGcLocal())
    expect(await remote.repoStat(to)).toEqual(await local.repoStat())
    expect(await remote.swarmPeers(to)).toEqual([PEERS[1], PEERS[2]])
    expect(local.calls).toContainEqual(['statusAll', TrackerStatus.pinned])
  })

  test('blocks arrive in order, and the call resolves when they are stored', async () => {
    async function* blocks(): AsyncGenerator<Block> {
      for (let n = 0; n < 20; n++) yield { cid: cidOf(n), data: new Uint8Array(100_000).fill(n) }
    }
    await remote.blockStream(to, blocks())
    expect(local.calls).toEqual(Array.from({ length: 20 }, (_, n) => ['block', cidOf(n), 100_000]))
  })

  test('the blocks of an upload are freed once the peer has taken them', async () => {
    const blocks = [1, 2].map((n) => ({ cid: cidOf(n), data: new Uint8Array(600_000).fill(n) }))
    const taken: Uint8Array[] = []
    const take = (block: Block | undefined) => {
      expect(block?.data.at(-1)).toBe(1 + (taken.length % 2))
      taken.push(block?.data ?? Uint8Array.of(0))
    }
    using _stream = vi.spyOn(local, 'blockStream').mockImplementation(async (all) => {
      for await (const block of all) take(block)
    })
    using _batch = vi.spyOn(local, 'storeBatch').mockImplementation(async (all) => {
      for await (const { block } of all) take(block)
    })
    using _all = vi.spyOn(local, 'storeAll').mockImplementation(async (all) => all.blocks.forEach(take))
    await remote.blockStream(to, ReadableStream.from(blocks))
    await remote.storeBatch(to, ReadableStream.from(blocks.map((block) => ({ header: undefined, block }))))
    await remote.storeAll(to, { upload: 'small', blocks })
    expect(taken.map(({ length }) => length)).toEqual([0, 0, 0, 0, 0, 0])
  })

  test('the steps of a large upload arrive with every field', async () => {
    const blocks = Array.from({ length: 1_024 }, (_, size) => ({ cid: cidOf(size), size }))
    const [begin, header] = [
      { upload: 'u', key: 'k', bytesMax: 2 ** 40, verifies: true },
      { upload: 'u', blocks, restBytes: 7 },
    ]
    const end = { upload: 'u', roots: [cidOf(1)] }
    const complete = { ...end, bytesMax: Number.MAX_SAFE_INTEGER }
    async function* batch(): AsyncGenerator<BatchMessage> {
      yield { header, block: undefined }
      yield { header: undefined, block: { cid: cidOf(1), data: new Uint8Array(1 << 20) } }
    }
    expect([...(await remote.missingBlocks(to, blocks))]).toEqual(blocks.map(({ size }) => size % 2))
    expect(await remote.beginUpload(to, begin)).toBe('push')
    await remote.storeBatch(to, batch())
    expect([await remote.completeDags(to, complete), await remote.endUpload(to, end)]).toEqual([true, false])
    await remote.storeAll(to, { upload: 'small', blocks: [{ cid: cidOf(1), data: new Uint8Array(1 << 20) }] })
    expect(local.calls.map(([, arg]) => arg)).toEqual([
      begin,
      header,
      [cidOf(1), 1 << 20],
      complete,
      { ...end, key: '', ageMs: 0 },
      ['small', 1 << 20],
    ])
  })

  test('a non-member may only call open methods', async () => {
    isTrusted = false
    expect((await remote.id(to)).id).toBe(PEERS[0])
    expect((await remote.peerAdd(to, PEERS[1])).id).toBe(PEERS[1])
    const refused = (err: unknown) => isClusterError(err, 'RPC_NOT_AUTHORIZED')
    await expect(remote.logPin(to, pinOf(cidOf(1)))).rejects.toSatisfy(refused)
    await expect(remote.rmPeer(to, PEERS[0])).rejects.toSatisfy(refused)
    await expect(Array.fromAsync(remote.statusAll(to, 0))).rejects.toSatisfy(refused)
    await expect(remote.blockStream(to, (async function* () {})())).rejects.toSatisfy(refused)
    expect(local.calls).toEqual([['peerAdd', nodes[0]?.peerId.toString(), PEERS[1]]])
  })

  test('remote errors keep their code and data', async () => {
    local.failure = new ClusterError('NOT_LEADER', { leader: PEERS[1] })
    await expect(remote.logPin(to, pinOf(cidOf(1)))).rejects.toMatchObject({
      code: 'NOT_LEADER',
      data: { leader: PEERS[1] },
    })
    local.failure = new Error('something else')
    await expect(remote.rmPeer(to, PEERS[1])).rejects.toMatchObject({ code: 'RPC_FAILED', message: 'something else' })
  })

  test('a call to an absent peer fails as unreachable, without being sent', async () => {
    await expect(remote.logPin(PEERS[1], pinOf(cidOf(1)))).rejects.toSatisfy((err) =>
      isClusterError(err, 'PEER_UNREACHABLE'),
    )
  })
})
