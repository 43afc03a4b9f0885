import { ClusterError, isClusterError } from '@cluster/interface'
import type { LeaderService } from '../consensus/raft-consensus.ts'
import { purgeHere } from '../history/purge.ts'
import { historyPage } from '../history/sync.ts'
import type { LocalPeer } from '../rpc/remote-peers.ts'
import type { Cluster } from './cluster.ts'
import { explainHere } from './explain.ts'
import { collectLocalGarbage, isStoredWhole } from './gc.ts'
import { tellPeerRequest } from './log-lines.ts'
import type { ClusterParts } from './parts.ts'
import { addPeer } from './peers.ts'
import { refuseDiverged } from './quarantine.ts'
import { answerHoldings } from './sources.ts'
import { verifyHere } from './verify.ts'

/** What this peer does when others call it. `asLeader` does what only a leader can. */
export const localPeerOf = (cluster: Cluster, parts: ClusterParts, asLeader: LeaderService): LocalPeer => {
  const { tracker, ipfs, intake, consensus, comparison } = parts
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
      if (from !== added) tellPeerRequest(parts, 'add', added, { by: { user: undefined, address: from } })
      return addPeer(parts, added, options)
    },
    peerRemove: (removed, { from, ...options }) =>
      cluster.removeFor(removed, { ...options, by: { user: undefined, address: from } }),
    async *replicaReport(request, options) {
      // So the others count it as unreachable, both for replicas and for the quorum.
      refuseDiverged(parts.divergence())
      yield* parts.replicas.reporter.report(request, options)
    },
    version: async () => ({ version: cluster.version() }),
    clusterId: async () => cluster.peerStatus().cluster,
    status: (cid, options) => tracker.status(cid, options),
    statusAll: (filter, options) => tracker.statusAll(filter, options),
    recover: (cid, options) => tracker.recover(cid, options),
    recoverAllLocal: (options) => tracker.recoverAll(options),
    overview: (options) => cluster.overviewHere(options),
    log: async () => parts.host.log?.() ?? [],
    config: async () => parts.host.config?.() ?? [],
    explain: (cid, options) => explainHere(parts, cid, options),
    async blockGet(cid, options) {
      try {
        return await ipfs.blockGet(cid, { ...options, isOffline: true })
      } catch (err) {
        if (isClusterError(err, 'CONTENT_NOT_HERE')) return new Uint8Array()
        throw err
      }
    },
    async storesWhole(cid, options) {
      const pin = await parts.state.get(cid)
      return pin !== undefined && isStoredWhole(parts, pin, options)
    },
    holdings: (cids, options) => answerHoldings((cid) => tracker.holding(cid, options), cids),
    verifyLocal: (wanted, options) => verifyHere(parts, wanted, options),
    repoGcLocal: (options) => collectLocalGarbage(parts, options),
    pinSizes: (cids) => parts.capacity.sizes.answer(cids),
    repoStat: (options) => ipfs.repoStat(options),
    swarmPeers: (options) => ipfs.swarmPeers(options),
    blockStream: (blocks, options) => intake.receive(blocks, options),
    history: (request, options) => historyPage(parts, request, options),
    purge: (operation, options) => purgeHere(parts, operation, options),
    comparePinset: async (theirs, { from }) => comparison.answer(from, theirs),
    ...asLeader,
  }
}
