import type { ClusterOverview, PeerOverview, ReplicaHealth } from '@cluster/interface'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const INTACT = { underReplicated: 0, unavailable: 0 }
const PEER: PeerOverview = {
  peer: OTHER,
  peername: 'garage',
  version: '1',
  error: '',
  ipfsError: '',
  dashboards: [],
  status: undefined,
  work: undefined,
  usedBytes: undefined,
  freeBytes: undefined,
}

/** Runs `health` against a peer with this overview, for which a new count of the replicas gives `counted`, or fails. */
async function health(changes: Partial<ClusterOverview>, counted: ReplicaHealth | undefined, ...flags: string[]) {
  const { api, host } = await startCluster()
  const overview: ClusterOverview = { pins: 1, peers: [PEER], ...changes }
  Object.assign(api, {
    overview: async () => overview,
    replicaHealth: async () => counted ?? Promise.reject(new Error('cannot count')),
  })
  return runProgram(['--host', host, 'health', ...flags])
}

it('exits with 0 for a healthy cluster, and says what still fits', async () => {
  expect(await health({ usableBytes: 9_400_000_000n }, INTACT)).toEqual({
    code: 0,
    stdout:
      'Cluster is healthy. 1 peer is online, and every pin has enough replicas.\n' +
      '9.4 GB more fit at the default replication.\n',
    stderr: '',
  })
})

it('says what the cluster survives by the new count, and the largest pin', async () => {
  const overview = {
    replicas: { ...INTACT, fewestReplicas: 3 },
    usableBytes: 114_000_000n,
    largestPinBytes: 38_000_000n,
    writes: { replicationFactorMin: 1, replicationFactorMax: 1, requiredReplicas: 1, eligiblePeers: 3, writers: 3 },
  }
  const counted = { ...INTACT, faults: { ...INTACT, fewestReplicas: 1 } }
  const { code, stdout } = await health(overview, counted)
  expect([code, ...stdout.split('\n').slice(1)]).toEqual([
    0,
    'Content survives no failure: a pin has only 1 replica.',
    'Writes survive 2 failures: 3 peers accept them, and an upload needs 1 of the 3 peers that can take it.',
    'Surviving 1 failure takes 3 peers and 2 replicas: run `ipfs-cluster-ctl replication set 2 --existing`.',
    '114 MB more fit at the default replication, and up to 38 MB in one pin.',
    '',
  ])
  expect(JSON.parse((await health(overview, counted, '--json')).stdout)).toMatchObject({
    survives: { content: 0, writes: 2 },
    usable_bytes: 114_000_000,
    largest_pin_bytes: 38_000_000,
  })
})

it('calls a peer full in `peers ls` too', async () => {
  const { api, host } = await startCluster()
  const peers = [{ ...PEER, peer: FAKE_PEER_ID, state: 'full', usedBytes: 200n, freeBytes: 0n }]
  Object.assign(api, { overview: async () => ({ pins: 0, peers }) })
  expect((await runProgram(['--host', host, 'peers', 'ls', '--table'])).stdout).toMatch(/ 0 B +full\n/)
})

it('exits with 4 for a warning, and escapes the name of its peer', async () => {
  const { code, stdout } = await health({ peers: [{ ...PEER, peername: 'a\x1b[2J', error: 'refused' }] }, INTACT)
  expect(code).toBe(4)
  expect(stdout).toMatch(/^1 issue needs attention:\n {2}WARNING: a\S+ is unreachable\n {4}Check that/)
  expect(stdout).not.toContain('\x1b')
})

it('counts the replicas again before it calls a cluster healthy', async () => {
  const { code, stdout } = await health({ replicas: INTACT }, { underReplicated: 1, unavailable: 1 }, '--json')
  expect(code).toBe(5)
  expect(JSON.parse(stdout)).toEqual({
    status: 'critical',
    summary: '1 issue needs attention',
    issues: [
      {
        name: 'ClusterPinsUnavailable',
        status: 'critical',
        summary: '1 pin is unavailable',
        fix: expect.stringContaining('No reachable peer'),
      },
    ],
  })
})

it('counts them again despite other issues, and in either direction', async () => {
  const lost = { underReplicated: 1, unavailable: 1 }
  expect((await health({ replicas: INTACT, peers: [{ ...PEER, error: 'refused' }] }, lost)).code).toBe(5)
  expect((await health({ replicas: lost }, INTACT)).code).toBe(0)
})

it('reports the other issues if the count fails, but is never healthy then', async () => {
  expect((await health({ peers: [{ ...PEER, error: 'refused' }] }, undefined)).code).toBe(4)
  expect((await health({ replicas: INTACT }, undefined)).code).toBe(2)
})
