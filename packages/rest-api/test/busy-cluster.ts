import {
  type BlockedPins,
  type ClusterApi,
  type ClusterOverview,
  type Factors,
  type Invitation,
  type PeerCheck,
  type PinsetCheck,
  pinOf,
  type RestoredPin,
  TrackerStatus,
} from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { FAKE_PEER_ID, type FakeClusterApi, fakePeer, fakeReadyStatus } from '@cluster/testkit'
import { UPLOAD_TYPE } from '../src/contract/content-types.ts'
import { encodeParts } from '../src/contract/upload-frames.ts'
import { ACCOUNT, withAccounts } from './busy-accounts.ts'
import { busyGateway } from './busy-gateway.ts'
import type { RawRequest } from './raw-request.ts'
import { fakeApi } from './server-for-test.ts'

export const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
export const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const UPLOAD = '--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\nx\r\n--b--\r\n'

const FACTS = { format: 1, cluster: null, index: 7, pins: 0, time: '2026-12-20T10:00:00.000Z', sha256: '0'.repeat(64) }
const BACKUP = `${JSON.stringify({ backup: FACTS })}\n`
const CHANGES = `{"type":"unpin","cid":"${CID}"}\n{"type":"end","changes":1}\n`

const MISSING = JSON.stringify({ blocks: [{ cid: CID, size: 1 }] })

export const OPERATION = {
  operation: '1f2e3d4c',
  command: 'restore',
  user: 'a "user"',
  time: 1_767_225_600_001,
  heldUntil: 1_767_312_000_001,
}
export const STEP: RestoredPin = {
  cid: CID,
  name: '<ü>',
  change: 'add',
  what: '',
  error: '',
  operation: OPERATION.operation,
  isUnderReplicated: true,
}

export const INVITATION: Invitation = {
  id: '0123456789abcdef',
  peer: OTHER,
  state: 'open',
  expiresAt: Date.UTC(2030, 0),
  uses: 2,
  usedBy: [OTHER],
}

const FRAMES = Buffer.concat([
  ...encodeParts([
    { type: 'start', key: 'k' },
    { type: 'end', roots: [CID] },
  ]),
])

const BODIES: Readonly<Record<NonNullable<Route['body']>, string | Uint8Array>> = {
  frames: FRAMES,
  json: JSON.stringify({ peer_id: OTHER }),
  multipart: UPLOAD,
  changes: CHANGES,
  lines: BACKUP,
  text: `/ipfs/${CID}\n`,
  NewAccount: '{"name":"acme"}',
  QuotaChange: '{"quota":{"pins":1}}',
  TokenOptions: '{"account":"acme","scopes":["read"]}',
}

const JSON_BODIES: Readonly<Record<string, string>> = {
  '/blocks/missing': MISSING,
  '/tar/:namespace/*': '{"paths":["a"]}',
  '/bulk/edit': '{"filter":{},"set":{"name":"a"}}',
  '/tokens/upload': '{"account":"acme","max_bytes":1}',
}

const EVERYWHERE = { min: -1, max: -1 }
const REPLICATION = {
  factors: EVERYWHERE,
  isSet: true,
  peers: [{ peer: OTHER, peername: 'other', source: 'cluster', factors: EVERYWHERE, configured: { min: 1, max: 2 } }],
} as const

/** A valid request for a route. */
export const requestOf = ({ method, path, body }: Route): RawRequest => ({
  method,
  path: path
    .replace(':namespace', 'ipfs')
    .replace('*', CID)
    .replace(':peer', OTHER)
    .replace(':operation', OPERATION.operation)
    .replace('/names/:name', `/names/site?cid=${CID}`)
    .replace(':name', 'ping')
    .replace(/^\/replication(\/plan)?$/, method === 'POST' || path.endsWith('plan') ? '$&?factors=2-3' : '$&')
    .replace(/\/peers\/(check|removal-plan)/, `$&?peers=${OTHER}`)
    .replace('/moves/limit', '/moves/limit?bytes-per-second=1')
    .replace(/^\/sites$/, method === 'GET' ? '$&' : `$&?host=example.org${method === 'POST' ? '&name=site' : ''}`)
    .replace('/sites/all', '$&?name=site')
    .replace('/sites/grants', '$&?host=example.org&account=acme')
    .replace(/^\/denylist$/, method === 'GET' ? '$&' : `$&?path=${CID}`)
    .replace(/:bucket\/(object|content)$/, '$&?key=a')
    .replace(':bucket', 'photos')
    .replace(':account', ACCOUNT.name)
    .replace(':id', INVITATION.id)
    .replace(':hash', CID),
  ...(body !== undefined && { body: JSON_BODIES[path] ?? BODIES[body] }),
})
export const headersOf = ({ body, path }: Route, accept: string): [string, string][] => [
  ['Accept', accept],
  ...(path.includes(':bucket') ? [['X-Cluster-Account', ACCOUNT.name] as [string, string]] : []),
  ...(body === 'multipart' ? [['Content-Type', 'multipart/form-data; boundary=b'] as [string, string]] : []),
  ...(body === 'frames' ? [['Content-Type', UPLOAD_TYPE] as [string, string]] : []),
]

export const CHECK: PinsetCheck = {
  peer: OTHER,
  peername: 'a "name" <&>',
  pins: 2 ** 30,
  pending: 3,
  blocks: 2 ** 40,
  bytes: 2 ** 50,
  faults: [{ cid: CID, name: 'ü', why: 'a block is missing' }],
  more: 7,
  error: 'an <error>',
  notChecked: { count: 12, examples: [{ cid: CID, name: '"git"', why: 'codec 0x78 is not supported' }] },
}

const ENTRY = { name: 'ü "<a>".txt', cid: CID, size: 4n, isFolder: false }

export const PROGRESS = { bytesLeft: 6, bytesPerSecond: 2, secondsLeft: 3, isPaused: false }
export const BLOCKED: BlockedPins = { count: 7, examples: [{ cid: CID, name: 'ü "<a>"', why: 'no peer has <room>' }] }

export const PEER_CHECK: PeerCheck = {
  peer: OTHER,
  stop: { isSafe: true, reasons: [], pins: { count: 0, examples: [] } },
  wipe: { isSafe: false, reasons: ['7 pins would be "under-replicated"'], pins: BLOCKED },
}

export const OVERVIEW: ClusterOverview = {
  pins: 2 ** 40,
  replicas: { underReplicated: 3, unavailable: 1 },
  usableBytes: 2n ** 60n + 1n,
  largestPinBytes: 2n ** 59n + 1n,
  writes: { replicationFactorMin: -1, replicationFactorMax: -1, requiredReplicas: 2, eligiblePeers: 3, writers: 1 },
  peers: [
    {
      peer: FAKE_PEER_ID,
      peername: 'a "name" <&>',
      version: '1.1.6',
      error: '',
      status: fakeReadyStatus,
      ipfsError: 'refused',
      usedBytes: 2n ** 60n,
      freeBytes: 1n,
      dashboards: ['http://127.0.0.1:9094/ui/'],
      work: { queued: 1, pinning: 2, failed: 3, unpinning: 4, oldest: 1_767_225_600_000_000_000n },
      scrub: {
        intervalMs: 2_592_000_000,
        completedAt: 1_767_225_600_000_000_000n,
        progress: 0.25,
        unverifiablePins: 1,
        corruptBlocks: 3,
        repairedBlocks: 2,
      },
      alerts: [{ name: 'corrupt_blocks', peer: FAKE_PEER_ID, value: 'Check the "disk"' }],
    },
    {
      peer: OTHER,
      peername: '',
      version: '',
      error: 'no answer',
      status: undefined,
      ipfsError: '',
      work: undefined,
      usedBytes: undefined,
      freeBytes: undefined,
      dashboards: [],
      state: 'maintenance',
    },
  ],
}

/** A fake cluster that returns non-empty data on every route. */
type BusyCluster = FakeClusterApi & Required<Pick<ClusterApi, 'restore' | 'history' | 'operations' | 'undo' | 'purge'>>

export const busyCluster = async (): Promise<BusyCluster> => {
  const api = fakeApi({ others: [fakePeer(OTHER, 'two')] })
  await api.pin(pinOf(CID, { name: 'n', metadata: { k: 'v' }, expireAt: 2_051_319_845_000_000_001n }))
  const pin = api.pinset.get(CID)
  if (pin === undefined) throw new Error('the mock has lost its pin')
  api.pinset.set(CID, { ...pin, size: 2 ** 50 })
  api.replicas.set(CID, { confirmed: 1, required: 2 })
  api.readiness = { ...api.readiness, replicas: { underReplicated: 3, unavailable: 1 } }
  const status = (await api.status(CID)).peerMap.get(OTHER)
  if (status !== undefined)
    api.statuses.set(CID, new Map([[OTHER, { ...status, status: TrackerStatus.pinError, error: 'e' }]]))
  const metric = { name: 'ping', peer: OTHER, value: '{}', valid: true, partitionable: false }
  const numbers = { expire: 1_795_501_878_658_303_719n, weight: -1n, receivedAt: 2n ** 62n }
  api.metricValues.set('ping', [{ ...metric, ...numbers }])
  api.alertList = [{ ...metric, ...numbers, triggeredAt: 1n }]
  api.protocols.set('/x', { totalIn: 2n ** 60n, totalOut: 0n, rateIn: 1.5, rateOut: 0 })
  api.garbage = [{ peer: OTHER, peername: '', keys: [{ key: undefined, error: 'x' }], more: 3, error: 'y' }]
  api.added = () => [{ name: 'a', cid: CID, bytes: 1n, size: 2n, allocations: [OTHER] }]
  const changes = await api.changes({ since: 0 })[Symbol.asyncIterator]().next()
  api.changes = async function* () {
    yield changes.value ?? []
    yield [
      { type: 'unpin', index: 2, cid: CID },
      { type: 'replaced', index: 3 },
    ]
  }
  async function* read() {
    yield Buffer.from('text')
  }
  const file = { ...ENTRY, read }
  return Object.assign(withAccounts(api), {
    ...busyGateway(),
    resolveName: async (name: string) => ({ name, cid: ENTRY.cid, addedAt: 1_000, hasVersions: true }),
    fileAt: async () => file,
    dagAt: async () => ({ ...ENTRY, block: Buffer.from('text'), file, car: read, tar: read }),
    async *entriesAt() {
      yield [ENTRY, { ...ENTRY, isFolder: true }]
    },
    peerLog: async () => ['a "line" <&>'],
    peerConfig: async () => [{ key: 'a.b', value: '"x" <&>', origin: 'default' }],
    overview: async () => OVERVIEW,
    metricHistory: () => [{ peer: OTHER, points: [[1_767_225_600_000, 1.5] as const] }],
    async *verify() {
      yield [CHECK]
    },
    invite: async () => ({ ...INVITATION, token: 'join1_x', addresses: ['/ip4/192.0.2.1/tcp/9096'] }),
    invitations: async () => ({ invitations: [INVITATION], unreachable: [OTHER] }),
    revokeInvitation: async () => ({ ...INVITATION, state: 'revoked' }),
    reloadConfig: async () => ({ changed: [{ key: 'a.b', what: '"x"' }], restart: [] }),
    pinsetBackups: async () => [{ ...FACTS, file: '/data/backups/pins-20261220T100000Z.backup', isUnrestored: false }],
    async *backup() {
      yield BACKUP
    },
    async *restore(backup: AsyncIterable<Uint8Array>) {
      for await (const _ of backup);
      yield [
        { cid: CID, name: 'a "name"', change: 'change' as const, what: 'name', error: '' },
        { cid: CID, name: '', change: 'keep' as const, what: '', error: 'an <error>' },
      ]
    },
    async *bulk(changes: AsyncIterable<unknown>) {
      for await (const _ of changes);
      yield [STEP]
    },
    async *history() {
      yield [
        { ...OPERATION, change: 'unpin' as const, pin },
        { ...OPERATION, heldUntil: undefined, change: 'overwrite' as const, pin },
      ]
    },
    operations: async () => [{ ...OPERATION, unpinned: 2 ** 40, overwritten: 1 }],
    async *editPins() {
      yield [STEP]
    },
    async *undo() {
      yield [STEP]
    },
    purge: async () => [{ peer: OTHER, pins: 3, error: 'an <error>' }],
    async *peerRemoval() {
      yield [
        {
          isRemoved: false,
          moved: 3,
          pending: 2,
          short: 1,
          why: 'a <reason>',
          stuck: BLOCKED,
          waitingFor: 'a <quorum>',
          completed: 1,
          stall: { cause: 'a <quorum>', fix: 'Start a <peer>.' },
          progress: PROGRESS,
        },
      ]
      yield [{ isRemoved: true, moved: 3, pending: 0, short: 1, why: '', lastReplicas: BLOCKED }]
    },
    async *peerDrain() {
      yield [{ moved: 3, pending: 2, short: 1, why: 'a <reason>', everywhere: 5, stuck: BLOCKED, progress: PROGRESS }]
    },
    replicaHealth: async () => ({ underReplicated: 3, unavailable: 1 }),
    peerCheck: async () => PEER_CHECK,
    peersCheck: async (peers: readonly string[]) => ({ peers, stop: PEER_CHECK.stop, wipe: PEER_CHECK.wipe }),
    removalPlan: async (peers: readonly string[]) => ({
      peers,
      copied: 1,
      reduced: 2,
      onlyCopies: PEER_CHECK.wipe.pins,
      warnings: ['a pin will have only one copy'],
      leftovers: [{ what: 'the cluster secret', fix: 'Rotate it.' }],
    }),
    async peerUndrain() {},
    async peerMaintenance() {},
    peerNames: () => [
      { id: OTHER, peername: 'two', isRemoved: true },
      { id: FAKE_PEER_ID, peername: undefined, isRemoved: false },
    ],
    adminStates: () => [
      { peer: OTHER, isDrained: true, isLeaving: true, maintenanceUntil: undefined },
      { peer: OTHER, isDrained: false, maintenanceUntil: 2_051_319_845_000 },
    ],
    async *repoGcWithProgress() {
      yield [{ peer: OTHER, peername: 'other', isDone: true, removed: 3, error: 'a <reason>', left: 1 }]
    },
    missingBlocks: async () => [CID],
    async *addBlocks() {
      yield { name: 'ü "<a>"', cid: CID, bytes: undefined, size: 1n, allocations: [OTHER] }
    },
    async rebalanceStop() {},
    moves: async () => ({
      copying: { pins: 1, bytes: 2 },
      waiting: { pins: 3, bytes: 4 },
      surplus: { pins: 6, bytes: 7 },
      ...PROGRESS,
      limit: 5,
    }),
    replication: async () => REPLICATION,
    replicationPlan: async (factors: Factors) => ({
      current: REPLICATION,
      factors,
      existing: { from: [REPLICATION.factors], pins: 1, others: 2, bytes: 3, plannedBytes: 4 },
      belowMinimum: 1,
      freeBytes: 5,
      refusal: 'a <reason>',
    }),
    async *replicationSet() {
      yield [{ cid: CID, name: 'a', change: 'change', what: 'replication', error: '' }]
    },
    async replicationUnset() {},
    async movesPause() {},
    async movesResume() {},
    async movesLimit() {},
    async *rebalance() {
      yield [
        {
          moved: 1,
          left: 2,
          peers: [{ peer: OTHER, pins: 3, planned: 4, bytes: 5, plannedBytes: 6 }],
          stuck: BLOCKED,
          progress: PROGRESS,
        },
      ]
    },
  })
}
