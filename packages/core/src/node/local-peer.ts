import { type AbortOptions, assertNotDiverged, ClusterError } from '@cluster/interface'
import { PEER_CALL_NAMES } from '@cluster/interface/api'
import type { LocalPeer, Progress, ProgressQuestion } from '@cluster/peer-kit/rpc'
import { RUN_BYTES } from '@cluster/peer-kit/rpc'
import { collectLocalGarbage } from '../content/index.ts'
import { allPeers, ownInfo, ownLinks } from '../membership/peers/index.ts'
import { sealBatch } from '../placement/unshared-writes.ts'
import { register } from './register.ts'
import type { CapacityParts } from './wiring/capacity.ts'
import type { CommonParts } from './wiring/common.ts'
import type { Features } from './wiring/features.ts'
import type { MembershipParts } from './wiring/membership.ts'
import type { ReplicationParts } from './wiring/replication.ts'
import type { ServiceParts } from './wiring/services/services.ts'
import type { StorageParts } from './wiring/storage.ts'

type LocalPeerDeps = CommonParts & CapacityParts & MembershipParts & StorageParts & ReplicationParts & ServiceParts

/** The calls that prepare this peer for accounts. */
function accountCallsOf(
  deps: LocalPeerDeps,
): Pick<LocalPeer, 'requireCredentials' | 'prepareAccountsUpgrade' | 'prepareAccountsV3'> {
  const { self, consensus } = deps
  /** Without raft, any peer can make the calls for accounts. With raft, so can another cluster that has the same secret. */
  const policyFor = (from: string) => {
    const { isCaughtUp, isEnabled } = deps.accounts.api
    const isForeign = isCaughtUp && !isEnabled && !consensus.peers.isTrusted(from)
    if (consensus.accountLog === undefined || isForeign)
      throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: `${self} belongs to another cluster` })
    return deps.credentials
  }
  return {
    requireCredentials: async ({ from }) => policyFor(from).requireOf(self),
    prepareAccountsUpgrade: async ({ from }) => policyFor(from).prepareUpgradeOf(self, 2),
    prepareAccountsV3: async ({ from }) => policyFor(from).prepareUpgradeOf(self, 3),
  }
}

/** Implements the RPC methods that other peers call on this one. */
export const localPeerOf = (deps: LocalPeerDeps, features: Features): LocalPeer => {
  const { gatedTracker: tracker, watchedIpfs: ipfs, blockStore: store, consensus, peers, monitoring, placement } = deps
  const { policy, checker, ownHoldings, clock, peersDeps, undo, gcDeps } = deps
  const collect = (options: { isForced?: boolean } & AbortOptions) =>
    policy.allowsRemoteGc
      ? collectLocalGarbage(gcDeps, options)
      : Promise.reject(new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Cluster.RepoGCLocal' }))
  const pullBlocks: LocalPeer['pullBlocks'] = async ({ cids, bytesMax }, options) => {
    const run = await ipfs.blockGetRun(cids, { ...options, bytesMax: Math.min(bytesMax, RUN_BYTES) })
    // The caller asks for the others again, one by one.
    const cid = cids[run.indexOf(undefined)]
    if (cid !== undefined) checker.reportBadBlock({ cid })
    return run
  }
  const progressOf = async (question: ProgressQuestion, options: AbortOptions): Promise<Progress> => {
    const { cid, compare } = question
    if (compare === undefined) return ownHoldings.progress(question, options)
    return { status: 'queued', compared: await deps.accounts.comparer.answer({ cid, ...compare }, options) }
  }
  return {
    id(options) {
      // The caller may be about to reject a pin because it lacks this peer's metrics.
      monitoring.onRequest()
      return ownInfo(peersDeps, options)
    },
    info: (options) => ownInfo(peersDeps, options),
    peers: (options) => allPeers(peersDeps, options),
    recordedRelease: async (peer) => deps.releases.recorded(peer),
    recordedNode: async (peer) => deps.backupGuard.nodes.recorded(peer),
    links: (silent, options) => ownLinks(peersDeps, silent, options),
    admissions: (theirs, options) => deps.admissions.answer(theirs, options),
    peerAdd: (added, { from, ...options }) => peers.addFor(from, added, options),
    peerRemove: (removed, { from, ...options }) =>
      placement.removeFor(removed, { ...options, by: { user: undefined, address: from } }),
    async *replicaReport(request, options) {
      // If this peer's pinset has diverged, fail the request. Other peers then treat this peer as unreachable, so it
      // counts neither as a replica nor towards the quorum.
      assertNotDiverged(consensus.divergence())
      yield* deps.holdings.reporter.report(request, options)
    },
    reportMetrics: async (metrics, { from }) => monitoring.hub.report(from, metrics),
    watchMetrics: (request, options) => monitoring.hub.watch(request, options),
    version: async () => ({ version: deps.version }),
    clusterId: async () => consensus.status().cluster,
    statusAll: (filter, options) => tracker.statusAll(filter, options),
    recover: (cid, options) => tracker.recover(cid, options),
    recoverAllLocal: (options) => tracker.recoverAll(options),
    pullBlocks,
    blockGet: async (cid, options) => (await pullBlocks({ cids: [cid], bytesMax: 0 }, options))[0] ?? new Uint8Array(),
    downloads: async () => deps.downloads.roots(),
    blockOwners: (cid, options) => deps.publishing.ownersOf(cid, options),
    repoGcLocal: collect,
    repoGcForced: (options) => collect({ ...options, isForced: true }),
    ...accountCallsOf(deps),
    progress: (questions, options) => Promise.all(questions.map((question) => progressOf(question, options))),
    webhooks: async (question) => deps.host.webhooks?.(question) ?? '',
    pinSizes: (cids) => deps.capacity.sizes.answer(cids),
    blockStream: (blocks, options) => store.storeStream(blocks, options),
    history: undo.page,
    purge: undo.purgeHere,
    sealBatch: (options) => sealBatch({ policy, clock }, options),
    ...register(['storeAll', 'missingBlocks', 'beginUpload', 'storeBatch', 'completeDags', 'endUpload'], [store]),
    ...register(['status', 'holdings', 'storesWhole', 'orphans', 'hasContent', 'readReplica'], [ownHoldings]),
    ...register(['repoStat', 'swarmPeers'], [ipfs]),
    ...register(PEER_CALL_NAMES, features, 'Here'),
    ...consensus.service,
  }
}
