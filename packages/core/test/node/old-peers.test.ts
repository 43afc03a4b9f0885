import { ClusterError } from '@cluster/interface'
import { NOT_FOUND } from '@cluster/rpc'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { callOrDefault, reportIfSupported } from '../../../peer-kit/src/rpc/fallbacks.ts'
import { MemberReleases } from '../../../peer-kit/src/rpc/member-releases.ts'
import type { Release } from '../../../peer-kit/src/rpc/release.ts'
import { createRemotePeers } from '../../../peer-kit/src/rpc/rpc-remote-peers.ts'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import { standaloneNetwork } from '../../src/node/network.ts'
import { withoutOldPeers, withoutOldSenders } from '../../src/node/old-peers.ts'

/** The name of each peer is its release. None has been asked yet, and each lacks every method. */
function setUp() {
  const clock = new VirtualClock()
  const releases = new MemberReleases({
    remote: { releaseOf: async (peer) => peer as Release, recordedRelease: async () => undefined },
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
  return { releases, remote: createRemotePeers(network.client) }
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
  const peers = ['go', 'old', '1.3.0']
  await Promise.all(peers.map((peer) => releases.of(peer)))
  const senders: string[] = []
  const pubsub: PubSub = {
    publish: async () => {},
    subscribe(_, handle) {
      for (const peer of peers) handle(new Uint8Array(), peer)
    },
  }
  withoutOldSenders(pubsub, releases).subscribe('metrics', (_, from) => void senders.push(from))
  expect(senders).toEqual(['go', '1.3.0'])
})
