import { ClusterError } from '@cluster/interface'
import type { Release } from '@cluster/peer-kit/rpc'
import { callOrDefault, createRemotePeers, MemberReleases, reportIfSupported } from '@cluster/peer-kit/rpc'
import type { Request, Response } from '@cluster/raft'
import { NOT_FOUND } from '@cluster/rpc'
import { withMethods } from '@cluster/runtime'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import { standaloneNetwork } from '../../src/node/network.ts'
import { withoutOldPeers, withoutOldSenders } from '../../src/node/old-peers.ts'

/** The name of each peer is its release. None has been asked yet, and each lacks every method. */
function setUp(releaseOf = async (peer: string) => peer as Release) {
  const clock = new VirtualClock()
  const releases = new MemberReleases({
    remote: { releaseOf, recordedRelease: async () => undefined },
    self: 'self',
    isConnected: () => true,
    connections: undefined,
    clock,
    logger: new MemoryLogger(),
  })
  const refuse = () => Promise.reject(new ClusterError('RPC_FAILED', { why: NOT_FOUND }))
  const client = {
    isOurs: () => true,
    call: refuse,
    stream: async function* () {
      yield refuse()
    },
  }
  const network = withoutOldPeers({ ...standaloneNetwork(clock), client }, releases)
  return { clock, releases, remote: createRemotePeers(network.client) }
}

it('an old peer that lacks a method is not taken for a Go peer, even before it has been asked', async () => {
  const purge = (peer: string) => callOrDefault(setUp().remote, 'purge', peer, undefined)
  const request = { index: 0, isVerified: false, notes: [] }
  const report = (peer: string) => Array.fromAsync(reportIfSupported(() => setUp().remote.replicaReport(peer, request)))
  expect([await purge('go'), await report('go')]).toEqual(['unsupported', []])
  await expect(purge('old')).rejects.toMatchObject({ code: 'OLD_RELEASE' })
  await expect(report('old')).rejects.toMatchObject({ code: 'OLD_RELEASE' })
})

it('the metrics of an old peer are dropped', async () => {
  const { releases } = setUp()
  const peers = ['go', 'old', '2.0.0']
  await Promise.all(peers.map((peer) => releases.of(peer)))
  const senders: string[] = []
  const pubsub: PubSub = {
    publish: async () => {},
    subscribe(_, handle) {
      for (const peer of peers) handle(new Uint8Array(), peer)
    },
  }
  withoutOldSenders(pubsub, releases).subscribe('metrics', (_, from) => void senders.push(from))
  expect(senders).toEqual(['go', '2.0.0'])
})

describe('in an election', () => {
  /** `from` asks for a vote and grants one. Returns what has reached raft so far. */
  function voting({ clock, releases }: ReturnType<typeof setUp>) {
    const bare = standaloneNetwork(clock)
    const wire = { request: (_: Request): unknown => undefined, response: (_: Response) => {} }
    const raftTransport = withMethods(bare.raftTransport, {
      onRequest: (handle) => Object.assign(wire, { request: handle }),
      onResponse: (response) => Object.assign(wire, { response }),
    })
    const guarded = withoutOldPeers({ ...bare, raftTransport }, releases).raftTransport
    const heard: string[] = []
    guarded.onRequest(async ({ type, from }) => void heard.push(`${type} ${from}`))
    guarded.onResponse(({ type, from }) => void heard.push(`${type} ${from}`))
    return async (from: string, waitMs = 0) => {
      const header = { id: 1, from, to: 'self', term: 1 }
      wire.request({ ...header, type: 'vote', lastIndex: 0, lastTerm: 0, leadershipTransfer: false })
      wire.response({ ...header, type: 'vote-response', granted: true })
      await clock.advance(waitMs)
      return heard.splice(0)
    }
  }

  it('an old peer is not heard, even before it has been asked', async () => {
    const vote = voting(setUp())
    expect(await vote('old')).toEqual([])
    expect(await vote('go')).toEqual(['vote go', 'vote-response go'])
  })

  it('a peer that does not tell its release is late once, and then heard at once', async () => {
    const vote = voting(setUp(() => new Promise(() => {})))
    expect(await vote('silent', 3_000)).toHaveLength(2)
    expect(await vote('silent')).toHaveLength(2)
  })
})
