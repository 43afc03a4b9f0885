import { assertNotDiverged, ClusterError, type ConsensusService, isClusterError } from '@cluster/interface'
import type { ClusterDeps } from '../cluster/deps.ts'
import { logPeerRequest } from '../common/log-lines.ts'
import { collectLocalGarbage, hasAllBlocks } from '../content/gc.ts'
import { verifyHere } from '../content/verify.ts'
import { purgeHere } from '../history/purge.ts'
import { historyPage } from '../history/sync.ts'
import { addPeer } from '../peers/peers.ts'
import { encodeHoldings } from '../peers/sources.ts'
import type { LocalPeer } from '../rpc/remote-peers.ts'
import { explainHere } from '../status/explain.ts'
import type { Cluster } from './cluster.ts'

/** Implements the RPC methods that other peers call on this one. */
export const localPeerOf = (cluster: Cluster, deps: ClusterDeps, service: ConsensusService): LocalPeer => {
  const { tracker, ipfs, intake, consensus } = deps
  return {
    id(options) {
      // Publish metrics now: the caller may be about to reject a pin because it lacks this peer's metrics.
      cluster.publishMetrics()
      return cluster.id(options)
    },
    peers: (options) => cluster.peers(options),
    async peerAdd(added, { from, ...options }) {
      if (from !== added && !consensus.peers().includes(from))
        throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Cluster.PeerAdd for another peer' })
      // Log the request only if the caller asks to add a different peer. If the caller asks to add itself, that is
      // logged later, once it has been added.
      if (from !== added) logPeerRequest(deps, 'add', added, { by: { user: undefined, address: from } })
      return addPeer(deps, added, options)
    },
    peerRemove: (removed, { from, ...options }) =>
      cluster.removeFor(removed, { ...options, by: { user: undefined, address: from } }),
    async *replicaReport(request, options) {
      // If this peer's pinset has diverged, fail the request. Other peers then treat this peer as unreachable, so it
      // counts neither as a replica nor towards the quorum.
      assertNotDiverged(deps.divergence())
      yield* deps.replicas.reporter.report(request, options)
    },
    version: async () => ({ version: cluster.version() }),
    clusterId: async () => cluster.peerStatus().cluster,
    status: (cid, options) => tracker.status(cid, options),
    statusAll: (filter, options) => tracker.statusAll(filter, options),
    recover: (cid, options) => tracker.recover(cid, options),
    recoverAllLocal: (options) => tracker.recoverAll(options),
    overview: (options) => cluster.overviewHere(options),
    log: async () => deps.host.log?.() ?? [],
    config: async () => deps.host.config?.() ?? [],
    explain: (cid, options) => explainHere(deps, cid, options),
    async blockGet(cid, options) {
      try {
        return await ipfs.blockGet(cid, { ...options, isOffline: true })
      } catch (err) {
        if (isClusterError(err, 'CONTENT_NOT_HERE')) return new Uint8Array()
        throw err
      }
    },
    async storesWhole(cid, options) {
      const pin = await deps.state.get(cid)
      return pin !== undefined && hasAllBlocks(deps, pin, options)
    },
    holdings: (cids, options) => encodeHoldings((cid) => tracker.holding(cid, options), cids),
    verifyLocal: (wanted, options) => verifyHere(deps, wanted, options),
    repoGcLocal: (options) => collectLocalGarbage(deps, options),
    pinSizes: (cids) => deps.capacity.sizes.answer(cids),
    repoStat: (options) => ipfs.repoStat(options),
    swarmPeers: (options) => ipfs.swarmPeers(options),
    blockStream: (blocks, options) => intake.receive(blocks, options),
    history: (request, options) => historyPage(deps, request, options),
    purge: (operation, options) => purgeHere(deps, operation, options),
    ...service,
  }
}
