import { crdtConsensus, crdtSettingsOf } from '@cluster/consensus-crdt'
import { createPeer, type Peer, type PeerOptions } from '@cluster/core'
import type { Host } from '@cluster/host'
import { assertNotDiverged, ClusterError, type Logger, type PeerId } from '@cluster/interface'
import { parsePeerAddress } from '@cluster/peerstore'
import { type CrdtMode, modeOf, type RaftMode } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { PeerMetrics } from '../metrics/peer-metrics.ts'
import { reportCrdtPeers } from './crdt-peers.ts'

export interface ConsensusOptions {
  readonly self: PeerId
  readonly host: Host
  readonly bootstrap: readonly string[]
  readonly trustsBootstrap: boolean
  readonly peerAddresses: readonly string[]
  readonly hasFormerData: boolean
  readonly metrics: PeerMetrics | undefined
  readonly logger: Logger
}

/** The parts of a running peer that depend on its consensus mode. */
export interface DaemonConsensus {
  readonly folder: string
  /** Whether the REST API may be served on the cluster's own libp2p host. */
  readonly sharesHost: boolean
  start(options: PeerOptions): Promise<Peer>
  /** Whether to believe a report that makes this peer exit. `peer` is undefined until it has been created. */
  believes(peer: Peer | undefined, from: PeerId): boolean
  /** Throws unless this peer may invite others now. */
  assertCanInvite(peer: Peer): void
}

export function daemonConsensus(config: ServiceConfig, options: ConsensusOptions): DaemonConsensus {
  const mode = modeOf(config)
  return mode.name === 'raft' ? withRaft(mode, options) : withCrdt(mode, options)
}

function withRaft({ section, folder }: RaftMode, options: ConsensusOptions): DaemonConsensus {
  const { self, host, bootstrap, peerAddresses, metrics, logger } = options
  const { init_peerset: listed, wait_for_leader_timeout: bootstrapTimeoutMs } = section
  return {
    folder: folder.path,
    sharesHost: true,
    async start(common) {
      reportCrdtPeers(host, logger)
      const peer = await createPeer({
        ...common,
        raftFolder: folder.path,
        // As in Go, a peer is an initial peer even if `init_peerset` omits it.
        ...(listed.length > 0 && { initPeerset: [...listed, self] }),
        bootstrap,
        bootstrapTimeoutMs,
        namedPeers: [...new Set(peerAddresses.map((address) => parsePeerAddress(address).peer))],
        onCommit: metrics?.observeCommit,
      })
      metrics?.followRaft(peer)
      return peer
    },
    // Two processes with one identity could vote twice in one election, so believe anyone while no members are known.
    believes(peer, from) {
      const members = peer?.session.peers.storagePeers() ?? []
      return members.length === 0 || members.includes(from)
    },
    assertCanInvite({ session }) {
      assertNotDiverged(session.divergence())
      // A peer that has not caught up may have been removed while it was down.
      session.readiness.assertCaughtUp()
      if (!session.peers.storagePeers().includes(self)) throw new ClusterError('REMOVED', {})
    },
  }
}

function withCrdt({ section, folder }: CrdtMode, options: ConsensusOptions): DaemonConsensus {
  const { host: libp2p, bootstrap, trustsBootstrap, peerAddresses, hasFormerData, metrics } = options
  const settings = crdtSettingsOf(section)
  return {
    folder: folder.path,
    // Untrusted peers know the secret too, and must not be able to write through the API.
    sharesHost: false,
    async start(common) {
      const consensus = crdtConsensus({
        libp2p,
        folder: folder.path,
        settings,
        bootstrap,
        trustsBootstrap,
        peerAddresses,
        hasFormerData,
      })
      const peer = await createPeer({ ...common, consensus })
      metrics?.followCrdt(peer)
      return peer
    },
    believes: (peer, from) => peer?.session.peers.isTrusted(from) ?? false,
    assertCanInvite() {
      throw new ClusterError('BAD_REQUEST', {
        why: 'join tokens need raft, because a crdt cluster has no membership. Give the new peer the cluster secret, and start it with --bootstrap',
      })
    },
  }
}
