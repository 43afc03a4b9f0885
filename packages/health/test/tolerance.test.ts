import type { ClusterOverview, PeerStatus, QuorumStatus } from '@cluster/interface'
import { expect, it } from 'vitest'
import { emptyOverview } from '../src/facts.ts'
import { failureToleranceOf } from '../src/tolerance.ts'

interface Shape {
  readonly peers: number
  readonly factor: number
  readonly fewest?: number
  readonly voters?: number
  /** The last peers, which the leader has not missed yet. */
  readonly down?: number
  readonly quorum?: Partial<QuorumStatus>
}

function cluster({ peers, factor, fewest, voters = peers, down = 0, quorum }: Shape): ClusterOverview {
  const ids = [...'abcdefg'].slice(0, peers)
  const status: PeerStatus = {
    ready: true,
    role: 'leader',
    leader: 'a',
    appliedIndex: 1,
    commitIndex: 1,
    leaderContactMs: 0,
    cluster: 'c',
    quorum: {
      voters: ids.slice(0, voters),
      down: [],
      failureTolerance: Math.floor((voters - 1) / 2),
      maxVoters: 5,
      ...quorum,
    },
  }
  return {
    pins: 1,
    replicas: { underReplicated: 0, unavailable: 0, ...(fewest !== undefined && { fewestReplicas: fewest }) },
    peers: ids.map((id, i) => ({
      ...emptyOverview(id, id),
      ...(i < peers - down ? { status } : { error: 'refused' }),
    })),
    writes: {
      replicationFactorMin: factor,
      replicationFactorMax: factor,
      requiredReplicas: factor < 0 ? Math.min(2, peers) : factor,
      eligiblePeers: peers - down,
    },
  }
}

const linesOf = (overview: ClusterOverview) =>
  failureToleranceOf(overview)?.lines.map(({ summary, detail }) => `${summary}: ${detail}`)

it.each<[Shape, number, number, string]>([
  [{ peers: 1, factor: -1, fewest: 1 }, 0, 0, '1 failure takes 3 voters and 2 replicas: add 2 peers'],
  [{ peers: 3, factor: -1, fewest: 3 }, 2, 1, '2 failures takes 5 voters and 3 replicas: add 2 peers'],
  [{ peers: 3, factor: 1, fewest: 1 }, 0, 1, '2 replicas: run `ipfs-cluster-ctl replication set 2 --existing`'],
  [{ peers: 3, factor: -1, fewest: 1 }, 0, 1, 'with `ipfs-cluster-ctl pin edit --replication 2`'],
  [{ peers: 3, factor: 3, fewest: 3 }, 2, 0, '3 voters, 4 peers and 2 replicas: add 1 peer'],
  [
    { peers: 4, factor: 2, fewest: 2 },
    1,
    1,
    '5 voters and 3 replicas: add 1 peer and run `ipfs-cluster-ctl replication set 3 --existing`',
  ],
  [{ peers: 7, voters: 5, factor: 4, fewest: 4 }, 3, 2, '7 voters and 4 replicas: set `max_voters` to 7'],
  [{ peers: 5, voters: 3, factor: 3, fewest: 3 }, 2, 1, 'turn off `never_vote` until 5 peers vote'],
  [{ peers: 3, factor: 2, fewest: 2, quorum: { failureTolerance: 0 } }, 1, 0, '2 peers that the others can dial'],
  [{ peers: 5, factor: 1, fewest: 3, down: 1 }, 2, 1, 'To survive 2 failures: first start e'],
  [{ peers: 4, factor: -1, fewest: 3, down: 1 }, 2, 0, 'To survive 1 failure: first start d'],
  [
    { peers: 4, factor: -1, fewest: 4, quorum: { down: ['d'], failureTolerance: 0 } },
    3,
    0,
    'To survive 1 failure: first wait until the leader reaches all voters',
  ],
])('%j: content survives %i failures, and writes %i', (shape, content, writes, advice) => {
  expect(failureToleranceOf(cluster(shape))).toMatchObject({ content, writes })
  expect(linesOf(cluster(shape))?.[2]?.slice(-advice.length)).toBe(advice)
})

it('says when it is too late, and promises nothing', () => {
  const overview = cluster({ peers: 3, factor: 3, fewest: 0, down: 1 })
  expect(failureToleranceOf(overview)).toMatchObject({ content: 0, writes: 0 })
  expect(linesOf(overview)).toEqual([
    'Content is unavailable: a pin has no confirmed replica',
    'Uploads cannot get their replicas: each needs 3 peers, and 2 can take it',
  ])
  const peers = overview.peers.map((peer) => ({
    ...peer,
    status: peer.status && { ...peer.status, leader: undefined },
  }))
  expect(linesOf({ ...overview, peers })?.[1]).toBe('Writes have stopped: there is no leader')
  expect(linesOf(cluster({ peers: 4, factor: 1, down: 2 }))?.[1]).toBe(
    'Writes have stopped: only 2 of 4 voters can be reached',
  )
})

it('guesses nothing about replicas that are not counted, but tells an empty cluster what to expect', () => {
  const overview = cluster({ peers: 3, factor: 2 })
  expect(failureToleranceOf(overview)).toMatchObject({ content: undefined, writes: 1 })
  expect(linesOf({ ...overview, pins: 0 })?.[0]).toBe('New content will survive 1 failure: a pin gets 2 replicas')
})

it('names the new pins that have no replica so far', () => {
  const replicas = { underReplicated: 0, unavailable: 0, fewestReplicas: 2, copying: 3 }
  expect(linesOf({ ...cluster({ peers: 3, factor: 2 }), replicas })?.[0]).toContain('except 3 new pins')
})

it('advises no other factor for a new pin that is being copied', () => {
  const replicas = { underReplicated: 0, unavailable: 0, fewestReplicas: 1, inProgress: 1 }
  expect(linesOf({ ...cluster({ peers: 3, factor: -1 }), replicas })?.[2]).toBe(
    'To survive 1 failure: first wait until the new pins have their replicas',
  )
})

it('tells a stopped IPFS node from a stopped peer', () => {
  const overview = cluster({ peers: 3, factor: 2, fewest: 1 })
  const peers = overview.peers.map((each) => (each.peer === 'c' ? { ...each, ipfsError: 'refused' } : each))
  expect(linesOf({ ...overview, peers })?.[2]).toBe('To survive 1 failure: first start the IPFS node of c')
})
