import {
  type Membership,
  openRaftSession,
  type PinState,
  type RaftConsensus,
  type RaftSession,
} from '@cluster/consensus-raft'
import type { SessionHooks } from '@cluster/interface'
import type { Configuration, RaftNode } from '@cluster/raft'
import { ipfsPortOf } from '../common/ipfs/index.ts'
import { type AssembledPeer, assemblePeer } from './assemble.ts'
import { credentialPolicyOf } from './credentials.ts'
import type { PeerAdapters, PeerSettings } from './peer-adapters.ts'
import { remotePeersOf } from './releases.ts'

export type { PeerAdapters, PeerSettings }

/** The components of a peer whose consensus provider is raft. */
export interface RaftComponents {
  readonly raft: RaftNode
  readonly state: PinState
  readonly membership: Membership
  readonly consensus: RaftConsensus
}

export interface ComposedPeer extends Omit<AssembledPeer, 'session' | 'internals'>, RaftComponents {}

export const raftComponentsOf = ({ raft, pinset, membership, consensus }: RaftSession): RaftComponents => ({
  raft,
  state: pinset,
  membership,
  consensus,
})

/**
 * Assembles a raft peer, and leaves its startup to the caller. If the log is empty and `bootstrap` is given, the peer
 * creates a cluster of those servers without asking them, which can lose pins after the loss of a disk. `createPeer`
 * asks first. Throws DATA_DAMAGED, DISK_FAILED, WRONG_CLUSTER.
 */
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
    pubsubOf: () => supplied.pubsub,
  }
  const { peerWatchIntervalMs } = settings.cluster
  const credentials = credentialPolicyOf(supplied, { self, remote, clock })
  const open = (hooks: SessionHooks) =>
    openRaftSession(adapters, { ...settings, peerWatchIntervalMs }, hooks, bootstrap)
  const assembled = await assemblePeer(adapters, settings, open, { credentials, releases })
  const { session, internals: _, ...peer } = assembled.peer
  return { ...peer, ...raftComponentsOf(session) }
}
