import type { PeerInfo } from '@cluster/interface'
import { expect, it } from 'vitest'
import { type StatusFacts, statusJson, statusLine } from '../src/status/run-status.ts'

const peer = (id: string, error = ''): PeerInfo => ({
  id,
  addresses: [],
  clusterPeers: [],
  clusterPeersAddresses: [],
  version: '',
  commit: '',
  rpcProtocolVersion: '',
  error,
  ipfs: { id: 'I', addresses: [], error: '' },
  peername: '',
})
const facts: StatusFacts = {
  status: {
    ready: true,
    role: 'follower',
    leader: 'A',
    appliedIndex: 7,
    commitIndex: 7,
    leaderContactMs: 5,
    cluster: 'abc',
  },
  self: peer('B'),
  peers: [peer('A'), peer('B')],
}

it('a status line shows cluster, role, leader, peers, lag and IPFS', () => {
  expect(statusLine(facts)).toBe('READY; cluster abc; voter, led by A; 2 of 2 peers up; up to date; IPFS I')
})

it('a status line reports a split brain first, with a link to the docs', () => {
  const differsFrom = [{ peer: 'C', index: 3 }]
  expect(statusLine({ ...facts, status: { ...facts.status, differsFrom } })).toMatch(
    /^READY; TWO HISTORIES: pinset differs from that of C, see docs\/operations\/split-brain\.md; cluster abc;/,
  )
})

it.each([
  [{ replicas: { underReplicated: 0, unavailable: 0 } }, 'READY; cluster abc;'],
  [{ replicas: { underReplicated: 3, unavailable: 1 } }, 'READY; 3 pins under-replicated; 1 pin unavailable; cluster'],
])('a status line with %j begins "%s"', (counts, start) => {
  expect(statusLine({ ...facts, status: { ...facts.status, ...counts } }).slice(0, start.length)).toBe(start)
})

it('a status line names what is missing', () => {
  const line = statusLine({
    status: { ...facts.status, ready: false, role: 'candidate', leader: undefined, commitIndex: 9, cluster: undefined },
    self: { ...peer('B'), ipfs: { id: undefined, addresses: [], error: 'connection refused' } },
    peers: [peer('A', 'no answer'), peer('B')],
  })
  expect(line).toBe(
    'NOT READY; voter, no leader; 1 of 2 peers up (not A); 2 log entries behind; IPFS fails: connection refused',
  )
})

it('the JSON status has the facts of the line', () => {
  expect(JSON.parse(statusJson({ ...facts, peers: [peer('A', 'down')] }))).toEqual({
    ready: true,
    role: 'follower',
    leader: 'A',
    cluster: 'abc',
    applied_index: 7,
    commit_index: 7,
    problems: [],
    peers: [{ id: 'A', peername: '', up: false }],
    ipfs: { id: 'I', error: '' },
  })
})

it.each([
  ['synced', 0, 'synced at height 9 with 1 head'],
  ['syncing', 4, 'not synced: still fetching 4 or more nodes'],
  ['waiting', 0, 'not synced: waiting to hear from a trusted peer'],
] as const)('the status of a crdt peer that is %s has no leader and no log', (state, missingNodes, text) => {
  const sync = { state, heads: 1, height: 9, missingNodes }
  const crdt = {
    ...facts,
    status: { ...facts.status, role: 'peer' as const, leader: undefined, cluster: undefined, sync },
  }
  expect(statusLine(crdt)).toBe(`READY; crdt; 2 of 2 peers up; ${text}; IPFS I`)
  expect(JSON.parse(statusJson(crdt)).sync).toEqual({ state, heads: 1, height: 9, missing_nodes: missingNodes })
})

it('the status of a crdt peer names absent peers, what they hold up, and that it is not trusted', () => {
  const absentPeers = [...'CDEFGHIJKLMN']
  const sync = { state: 'synced', heads: 1, height: 9, missingNodes: 0, absentPeers } as const
  const withSync = (more: object) => ({ ...facts, status: { ...facts.status, sync: { ...sync, ...more } } })
  expect(statusLine(withSync({}))).toContain('crdt; 2 of 14 peers up (not C, D, E, F, G, H, I, J, K, L and 2 more);')
  expect(JSON.parse(statusJson(withSync({}))).sync.absent_peers).toEqual(absentPeers)
  expect(statusLine(withSync({ isInMinority: true }))).toMatch(/^READY; repairs and expiry wait/)
  expect(statusLine(withSync({ isDistrusted: true }))).toMatch(/^READY; NOT TRUSTED/)
})
