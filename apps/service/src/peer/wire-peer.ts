import {
  adminStateFile,
  adoptionStore,
  type ComposedPeer,
  composePeer,
  LevelLedger,
  LevelSizeStore,
  levelHistoryStores,
  levelStores,
  quarantineFiles,
  trustedTimeFile,
} from '@cluster/core'
import { HostPubSub } from '@cluster/host'
import { errorText } from '@cluster/interface'
import type { Request } from '@cluster/raft'
import { systemRandom } from '@cluster/runtime'
import pjson from '../../package.json' with { type: 'json' }
import { shownValues } from '../config/show.ts'
import { followMembers } from './follow-members.ts'
import type { Opening } from './open-peer.ts'
import type { Base } from './prepare-peer.ts'

/** Opens the log and the pinset, and wires up all components of the peer. */
export async function wirePeer(base: Base, { log, bootstrap, admission }: Opening): Promise<ComposedPeer> {
  const { options, settings, folder, network, rpc, transport, ipfs } = base
  const { identity, clock, logger } = options
  base.lastIndexes.end()
  let peer: ComposedPeer | undefined
  const hasPeerset = () => peer !== undefined && peer.membership.peers().length > 0
  await folder.create()
  // Read the cluster id from its file. If the file is unreadable, only log a warning, because the raft log also
  // contains the id. (Logs written by earlier releases do not.)
  base.clusterId = await folder.clusterId().catch((err: unknown): undefined => {
    logger.child('cluster').warn(errorText(err))
  })
  const adapters = {
    self: identity.id,
    version: pjson.version,
    clock,
    random: systemRandom,
    logger,
    raftStorage: log,
    raftTransport: transport,
    // Until a joining peer has received a peerset, `admission` filters its incoming raft messages. Without the filter,
    // the peer would follow the first leader that contacts it. That leader could belong to a cluster that the peer used
    // to be in.
    admits: (request: Request) => admission === undefined || hasPeerset() || admission.admits(request),
    stateStores: levelStores(folder.statePath),
    ledger: new LevelLedger(folder.ledgerPath, { clock, logger: logger.child('pintracker') }),
    ipfs: base.metrics?.count(ipfs.connector) ?? ipfs.connector,
    pubsub: new HostPubSub(network.host),
    metricCodec: rpc.metricCodec,
    remote: rpc.remote,
    addresses: network.book,
    host: {
      addresses: () => network.addresses(),
      bandwidth: () => network.bandwidth.byProtocol(),
      dashboards: () => base.apis.dashboards,
      config: () => (options.live === undefined ? [] : [...shownValues(options.live.settings)]),
      log: () => (options.config.api.restapi?.show_log ? (options.logTail?.() ?? []) : []),
    },
    isConnected: (peer: string) => network.connections.isConnected(peer),
    clusterId: () => base.clusterId,
    freeBytes: ipfs.freeBytes,
    history: levelHistoryStores(folder.historyPath),
    sizes: new LevelSizeStore(folder.sizesPath, { clock, logger: logger.child('diskinfo') }),
    adoption: adoptionStore(folder, { clock, logger: logger.child('pintracker') }),
    trustedTime: trustedTimeFile(folder.path),
    adminStates: adminStateFile(folder.path),
    quarantine: quarantineFiles(folder.path),
    tracing: base.tracing,
    onCommit: base.metrics?.observeCommit,
  }
  const raft = { ...settings.raft, ...(base.clusterId !== undefined && { group: base.clusterId }) }
  peer = await composePeer(adapters, { ...settings, raft }, bootstrap)
  followMembers(peer, network, logger)
  base.metrics?.follow(peer, network.host)
  return peer
}
