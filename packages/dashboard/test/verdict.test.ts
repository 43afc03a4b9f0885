import type { ClusterOverview, PeerOverview } from '@cluster/interface'
import { expect, test } from 'vitest'
import { quorumText } from '../src/health/peers.ts'
import { verdictOf } from '../src/health/verdict.ts'

/** These overviews have no `conditions`, so the verdict evaluates them. */
const findingsOf = (overview: ClusterOverview, now: number) => verdictOf(overview, now).findings
const NOW = Date.parse('2026-01-02T00:00:00Z')
const peer = (name: string, changes: Partial<PeerOverview> = {}): PeerOverview => ({
  peer: `id of ${name}`,
  peername: name,
  version: '1',
  error: '',
  ipfsError: '',
  status: {
    ready: true,
    role: 'follower',
    leader: 'id of a',
    appliedIndex: 9,
    commitIndex: 9,
    leaderContactMs: 1,
    cluster: 'c',
  },
  work: { queued: 0, pinning: 0, failed: 0, unpinning: 0, oldest: undefined },
  usedBytes: 10n,
  freeBytes: 90n,
  dashboards: [],
  ...changes,
})
const cluster = (...peers: PeerOverview[]): ClusterOverview => ({
  pins: 5,
  replicas: { underReplicated: 0, unavailable: 0 },
  peers,
})
const titles = (overview: ClusterOverview) => findingsOf(overview, NOW).map(({ title }) => title)
const unreachable = { error: 'refused', status: undefined, work: undefined, usedBytes: undefined, freeBytes: undefined }

test('a healthy cluster has no findings, even with pins in progress', () => {
  const oldest = BigInt(NOW - 60_000) * 1_000_000n
  const busy = peer('b', { work: { queued: 3, pinning: 2, failed: 0, unpinning: 1, oldest } })
  expect(titles(cluster(peer('a'), busy))).toEqual([])
})

test('critical findings come before warnings', () => {
  const leaderless = { ready: false, role: 'candidate', leader: undefined } as const
  const status = (of: PeerOverview) => of.status && { ...of.status, ...leaderless }
  const a = peer('a', { status: status(peer('a')), freeBytes: 0n })
  const found = findingsOf(cluster(a, peer('b', unreachable), peer('c', unreachable)), NOW)
  expect(found[0]?.title).toBe('No leader: the cluster cannot accept writes')
  expect(found[0]?.fix).toContain('2 of 3')
  expect(found.map(({ level }) => level)).toEqual(['bad', 'warn', 'warn', 'warn', 'warn'])
})

test('many unreachable peers are one finding, which leaves out those in maintenance', () => {
  const down = ['b', 'c', 'd', 'e'].map((name) => peer(name, unreachable))
  const excused = peer('f', { ...unreachable, state: 'maintenance' })
  expect(titles(cluster(peer('a'), ...down, excused))).toEqual(['b is unreachable (also c, d, e)'])
})

test('without a leader, the advice counts only the voters', () => {
  const quorum = { voters: ['id of b'], down: ['id of b'], failureTolerance: 0 }
  const { status } = peer('a')
  const a = peer('a', { status: status && { ...status, role: 'non-voter', leader: undefined, quorum } })
  expect(findingsOf(cluster(a, peer('b', unreachable), peer('c', unreachable)), NOW)[0]?.fix).toContain('1 of 1 voters')
})

test('without a leader, the summary of the voters follows the latest log and promises no writes', () => {
  const member = (name: string, leader: string | undefined, appliedIndex: number, voters: string[]) => {
    const { status } = peer(name)
    const quorum = { voters, down: [], failureTolerance: 1 }
    return peer(name, { status: status && { ...status, leader, appliedIndex, quorum } })
  }
  expect(quorumText(cluster(member('a', 'b', 9, ['a', 'b', 'c'])))).toBe(
    '3 of 3 voters up. The quorum survives 1 more voter failure.',
  )
  expect(quorumText(cluster(member('a', undefined, 2, ['a']), member('b', undefined, 9, ['b', 'c', 'd'])))).toBe(
    '3 of 3 voters up. There is no leader, so the cluster accepts no writes.',
  )
})

test.each<[string, ClusterOverview]>([
  ['b is unreachable', cluster(peer('a'), peer('b', unreachable))],
  ['IPFS on b is unreachable: refused', cluster(peer('a'), peer('b', { ipfsError: 'refused' }))],
  ['b has only 4% of its space left', cluster(peer('a'), peer('b', { usedBytes: 96n, freeBytes: 4n }))],
  ['b is full', cluster(peer('a'), peer('b', { state: 'full', usedBytes: 96n, freeBytes: 4n }))],
  ['2 pins are under-replicated', { ...cluster(peer('a')), replicas: { underReplicated: 2, unavailable: 0 } }],
  ['3 pins are unavailable', { ...cluster(peer('a')), replicas: { underReplicated: 3, unavailable: 3 } }],
  [
    '2 replicas failed to pin on a',
    cluster(peer('a', { work: { queued: 0, pinning: 0, failed: 2, unpinning: 0, oldest: undefined } })),
  ],
  [
    'A pin that is 20 hours old is pending on a',
    cluster(
      peer('a', { work: { queued: 1, pinning: 0, failed: 0, unpinning: 0, oldest: BigInt(NOW - 7.3e7) * 1_000_000n } }),
    ),
  ],
])('%s', (title, overview) => expect(titles(overview)).toEqual([title]))

test('unavailable pins are red, under-replicated ones amber, and each links to its filter', () => {
  const found = findingsOf({ ...cluster(peer('a')), replicas: { underReplicated: 5, unavailable: 1 } }, NOW)
  expect(found.map(({ level, query }) => [level, query?.state])).toEqual([
    ['bad', 'unavailable'],
    ['warn', 'under-replicated'],
  ])
})

test.each([unreachable, { ipfsError: 'refused' }])('a peer in maintenance causes no finding, even with %j', (down) => {
  expect(titles(cluster(peer('a'), peer('b', { ...down, state: 'maintenance' })))).toEqual([])
})

test('a Go peer, which reports no details, causes no finding', () => {
  expect(titles(cluster(peer('a'), peer('go', { ...unreachable, error: '' })))).toEqual([])
})

test('a crdt cluster needs no leader, and only a peer that has never been synced is a finding', () => {
  const crdt = (name: string, ready: boolean, state: 'synced' | 'syncing' | 'waiting') => {
    const { status } = peer(name)
    const sync = { state, heads: 1, height: 9, missingNodes: 0 }
    return peer(name, { status: status && { ...status, ready, role: 'peer', leader: undefined, sync } })
  }
  const peers = [crdt('a', true, 'synced'), crdt('b', true, 'syncing'), crdt('c', false, 'waiting')]
  expect(titles(cluster(...peers))).toEqual(['c is not ready', 'c is not synced'])
})

test.each([
  [['a', 'b'], ['a', 'b'], undefined, ['With 2 voters, one failure stops all writes']],
  [['a', 'b', 'c'], ['a', 'b'], 5, ['With 2 voters, one failure stops all writes']],
  [['a', 'b', 'c'], ['a', 'b', 'c'], 5, []],
  [['a', 'b', 'c'], ['a'], 1, []],
  [['a'], ['a'], 5, []],
])('the peers %j with the voters %j and max_voters %s give the findings %j', (names, voters, maxVoters, expected) => {
  const quorum = { voters, down: [], failureTolerance: 0, ...(maxVoters && { maxVoters }) }
  const { status } = peer('a')
  expect(titles(cluster(...names.map((name) => peer(name, { status: status && { ...status, quorum } }))))).toEqual(
    expected,
  )
})

test.each([
  ['repairs_held', 'bad', 'Repairs are on hold: too many peers are down'],
  ['moves_paused', 'warn', 'Background copying is paused'],
  ['partial_partition', 'warn', 'b has a broken link to another peer'],
  ['ipfs_read_only', 'bad', 'IPFS on b cannot write'],
  ['corrupt_blocks', 'warn', 'b has lost blocks'],
  ['pinset_lost', 'warn', 'Most pins of b are not in the pinset'],
  ['scrub_behind', 'warn', 'The scrub of b is behind'],
])('the alert %s is one finding, however many peers raise it', (name, level, title) => {
  const alerts = [name, 'too_few_copies'].map((each) => ({ name: each, peer: 'id of b', value: 'Do this.' }))
  for (const a of [peer('a'), peer('a', { alerts })])
    expect(findingsOf(cluster(a, peer('b', { alerts })), NOW)).toMatchObject([{ level, title, fix: 'Do this.' }])
})

test.each([
  ['raft', undefined],
  ['crdt', { state: 'synced', heads: 1, height: 9, missingNodes: 0 } as const],
])('with %s, the fix for a lost peer is to remove it', (_, sync) => {
  const { status } = peer('a')
  const survivor = peer('a', { status: status && { ...status, ...(sync && { sync }) } })
  const findings = findingsOf(cluster(survivor, peer('b'), peer('c', unreachable)), NOW)
  expect(findings).toMatchObject([{ fix: expect.stringContaining('`ipfs-cluster-ctl peers rm`') }])
})

test.each([
  ['active', ['c is unreachable', 'If one more voter fails, writes stop']],
  ['maintenance', []],
] as const)('one of three voters that is down in the state %s gives %j', (state, expected) => {
  const quorum = { voters: ['id of a', 'id of b', 'id of c'], down: ['id of c'], failureTolerance: 0 }
  const { status } = peer('a')
  const a = peer('a', { status: status && { ...status, quorum } })
  expect(titles(cluster(a, peer('b'), peer('c', { ...unreachable, state })))).toEqual(expected)
})

test('a trusted crdt peer is unreachable until it is retired, even if the overview no longer lists it', () => {
  const { status } = peer('a')
  const sync = { state: 'synced', heads: 1, height: 9, missingNodes: 0, absentPeers: ['c'] } as const
  expect(titles(cluster(peer('a', { status: status && { ...status, sync } })))).toEqual(['c is unreachable'])
})

test('the advice for unavailable pins is to start a peer only if one is down', () => {
  const replicas = { underReplicated: 1, unavailable: 1 }
  const fixOf = (other: PeerOverview) => findingsOf({ ...cluster(peer('a'), other), replicas }, NOW)[0]?.fix
  expect(fixOf(peer('b'))).toMatch(/^All peers are up.*add it again/)
  for (const down of [unreachable, { ...unreachable, state: 'maintenance' as const }, { ipfsError: 'refused' }])
    expect(fixOf(peer('b', down))).toContain('Start a peer')
})

test('a removed peer does not advise a disaster recovery', () => {
  const { status } = peer('a')
  const removed = peer('a', { status: status && { ...status, ready: false, role: 'outsider', leader: undefined } })
  const [first] = findingsOf(cluster(removed), NOW)
  expect(first?.title).toContain('a is not a member')
  expect(first?.fix).not.toContain('majority-lost')
})
