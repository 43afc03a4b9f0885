import { openRaftSession, type RaftSession } from '@cluster/consensus-raft'
import type { SessionHooks } from '@cluster/interface'
import type { Configuration } from '@cluster/raft'
import { Workers } from '@cluster/runtime'
import { ipfsPortOf } from '../../../peer-kit/src/ipfs/index.ts'
import { withReleases } from '../../../peer-kit/src/rpc/fallbacks.ts'
import { MemberReleases, type MemberReleasesDeps } from '../../../peer-kit/src/rpc/member-releases.ts'
import type { RemotePeers } from '../../../peer-kit/src/rpc/remote-peers.ts'
import { type AssembledPeer, assemblePeer } from '../../src/node/assemble.ts'
import type { RaftPeer } from '../../src/node/create-peer.ts'
import { credentialPolicyOf } from '../../src/node/credentials.ts'
import type { PeerAdapters, PeerSettings } from '../../src/node/peer-adapters.ts'

/** The client for calls to other peers, with its record of their releases. */
export function remotePeersOf(
  remote: RemotePeers,
  deps: Omit<MemberReleasesDeps, 'remote'>,
): { readonly remote: RemotePeers; readonly releases: MemberReleases } {
  const releases = new MemberReleases({ ...deps, remote, logger: deps.logger.child('cluster') })
  return { remote: withReleases(remote, releases), releases }
}

export type ComposedPeer = AssembledPeer<RaftSession> & Pick<RaftPeer, 'raft' | 'state' | 'membership' | 'consensus'>

/** Assembles a raft peer of the servers in `bootstrap`, and leaves the steps of its startup to the test. */
export async function composePeer(
  supplied: PeerAdapters,
  settings: PeerSettings,
  bootstrap: Configuration | undefined,
): Promise<ComposedPeer> {
  const { self, isConnected, connections, clock, logger } = supplied
  const { remote, releases } = remotePeersOf(supplied.remote, { self, isConnected, connections, clock, logger })
  const adapters = {
    ...supplied,
    ipfs: ipfsPortOf(supplied.ipfs, supplied.clock),
    remote,
    workers: new Workers({ clock, logger: logger.child('cluster') }),
    pubsubOf: () => supplied.pubsub,
  }
  const { peerWatchIntervalMs } = settings.cluster
  const credentials = credentialPolicyOf(supplied, { self, remote, clock })
  const open = (hooks: SessionHooks) =>
    openRaftSession(adapters, { ...settings, peerWatchIntervalMs }, hooks, bootstrap)
  const { peer } = await assemblePeer(adapters, settings, open, { credentials, releases })
  const { raft, pinset, membership, consensus } = peer.session
  return { ...peer, raft, state: pinset, membership, consensus }
}
