import { ClusterError, isClusterError } from '@cluster/interface'
import type { LeaderService } from '../consensus/raft-consensus.ts'
import { purgeHere } from '../history/purge.ts'
import { historyPage } from '../history/sync.ts'
import type { LocalPeer } from '../rpc/remote-peers.ts'
import type { Cluster } from './cluster.ts'
import type { ClusterDeps } from './deps.ts'
import { explainHere } from './explain.ts'
import { collectLocalGarbage, isStoredWhole } from './gc.ts'
import { tellPeerRequest } from './log-lines.ts'
import { addPeer } from './peers.ts'
import { refuseDiverged } from './quarantine.ts'
import { answerHoldings } from './sources.ts'
import { verifyHere } from './verify.ts'

/** What this peer does when others call it. `asLeader` does what only a leader can. */
export const localPeerOf = (cluster: Cluster, deps: ClusterDeps, asLeader: LeaderService): LocalPeer => {
  const { tracker, ipfs, intake, consensus, comparison } = deps
  return {
    id(options) {
      // The other peer may lack the metrics of this one, and be about to refuse a pin because of that.
      cluster.publishMetrics()
      return cluster.id(options)
    },
    peers: (options) => cluster.peers(options),
    async peerAdd(added, { from, ...options }) {
      if (from !== added && !consensus.peers().includes(from))
        throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Cluster.PeerAdd for another peer' })
      // If a peer asks to be added itself, the log has a line when it is added.
      if (from !== added) tellPeerRequest(deps, 'add', added, { by: { user: undefined, address: from } })
      return addPeer(deps, added, options)
    },
    peerRemove: (removed, { from, ...options }) =>
      cluster.removeFor(removed, { ...options, by: { user: undefined, address: from } }),
    async *replicaReport(request, options) {
      // So the others count it as unreachable, both for replicas and for the quorum.
      refuseDiverged(deps.divergence())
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
      return pin !== undefined && isStoredWhole(deps, pin, options)
    },
    holdings: (cids, options) => answerHoldings((cid) => tracker.holding(cid, options), cids),
    verifyLocal: (wanted, options) => verifyHere(deps, wanted, options),
    repoGcLocal: (options) => collectLocalGarbage(deps, options),
    pinSizes: (cids) => deps.capacity.sizes.answer(cids),
    repoStat: (options) => ipfs.repoStat(options),
    swarmPeers: (options) => ipfs.swarmPeers(options),
    blockStream: (blocks, options) => intake.receive(blocks, options),
    history: (request, options) => historyPage(deps, request, options),
    purge: (operation, options) => purgeHere(deps, operation, options),
    comparePinset: async (theirs, { from }) => comparison.answer(from, theirs),
    ...asLeader,
  }
}
