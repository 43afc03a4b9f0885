import { join } from 'node:path'
import { initPeerOf, MemoryFolder, RaftFolder, RaftProvider, type RaftSession } from '@cluster/consensus-raft'
import { ClusterError, type ConsensusSession } from '@cluster/interface'
import type { ConsensusContext, ConsensusFactory, PeerOptions } from './peer-options.ts'
import { type Peer, startPeer } from './start-peer.ts'

export interface RaftPeer extends Peer<RaftSession>, Pick<RaftSession, 'raft' | 'membership' | 'consensus'> {
  readonly state: RaftSession['pinset']
}

/**
 * Starts a complete cluster peer, and resolves when it is ready. Depending on its disk and on what other peers report,
 * the peer resumes, bootstraps a cluster, joins one, or recovers from the loss of its disk. The consensus provider is
 * raft, unless `consensus` supplies another.
 */
export function createPeer<Session extends ConsensusSession>(
  options: PeerOptions & { readonly consensus: ConsensusFactory<Session> },
): Promise<Peer<Session>>
export function createPeer(options: PeerOptions): Promise<RaftPeer>
export async function createPeer(
  options: PeerOptions & { readonly consensus?: ConsensusFactory<ConsensusSession> },
): Promise<Peer | RaftPeer> {
  // Check this first: a join is recorded on disk, and every later start would resume it.
  if (options.bootstrap?.length && options.libp2p === undefined && options.network === undefined)
    invalidOption('bootstrap: a peer without a network cannot join a cluster; also pass `libp2p`')
  if (options.consensus !== undefined) return startPeer(options, options.consensus)
  const peer = await startPeer(options, (context) => raftProvider(options, context))
  const { raft, pinset, membership, consensus } = peer.session
  return { ...peer, raft, state: pinset, membership, consensus }
}

function raftProvider(options: PeerOptions, context: ConsensusContext): RaftProvider {
  const { self, network, remote, handshake, settings, workers, clock, random, logger } = context
  const { initPeerset, bootstrap = [], bootstrapTimeoutMs = 0, folder } = options
  const { raftFolder = folder === undefined ? new MemoryFolder() : join(folder, 'raft') } = options
  // The log check is an RPC, which a transport that only carries raft's messages cannot make.
  const skipsLogCheck = options.raftTransport !== undefined
  const listed = initPeerset?.map(
    (entry) =>
      initPeerOf(entry)?.peer ??
      // A custom transport may name its nodes as it likes, and no peer dials itself.
      (skipsLogCheck || entry === self
        ? entry
        : invalidOption(`initPeerset: "${entry}" is neither a peer ID nor a multiaddress that ends in /p2p/ID`)),
  )
  if (skipsLogCheck && listed !== undefined && listed.length > 1)
    logger.warn('with `raftTransport`, the loss of one disk can lose pins: use `libp2p` or `network` instead')
  const { admits, clusterId, isConnected, raftStorage, stateStores } = options
  return new RaftProvider({
    self,
    network,
    remote,
    handshake,
    workers,
    clock,
    random,
    logger,
    raftTransport: options.raftTransport ?? network.raftTransport,
    namedPeers: options.namedPeers,
    tracing: options.tracing,
    onCommit: options.onCommit,
    // The provider has a default for each of these, which an undefined value would replace.
    ...(admits && { admits }),
    ...(clusterId && { clusterId }),
    ...(isConnected && { isConnected }),
    ...(raftStorage && { raftStorage }),
    ...(stateStores && { stateStores }),
    ...('quarantine' in options && { quarantine: options.quarantine }),
    settings: { ...settings, peerWatchIntervalMs: settings.cluster.peerWatchIntervalMs },
    folder: typeof raftFolder === 'string' ? new RaftFolder(raftFolder) : raftFolder,
    initPeerset: initPeerset ?? [],
    waitsToBeAdded: listed !== undefined && !listed.includes(self),
    bootstrap,
    bootstrapTimeoutMs,
    skipsLogCheck,
  })
}

function invalidOption(problem: string): never {
  throw new ClusterError('CONFIG_INVALID', { file: 'the options of createPeer', problems: [problem] })
}
