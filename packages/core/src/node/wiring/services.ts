import { parseCid } from '@cluster/interface/forms'
import { Reclaimer } from '../../capacity/reclaimer.ts'
import { MonitorService } from '../../membership/monitor/index.ts'
import { PeerService } from '../../membership/peers/index.ts'
import { skippedTasksOf } from '../../membership/peers/liveness.ts'
import { Placement } from '../../replication/placement/index.ts'
import { appointeeOf } from '../../replication/placement/reconciler/coordinator.ts'
import { isAnyCollectable } from '../../replication/retention/index.ts'
import { AccountService } from '../../services/accounts/index.ts'
import { collectUnattended } from '../../services/content/index.ts'
import { SiteService } from '../../services/gateway/sites/service.ts'
import { BlockSource } from '../../services/gateway/source.ts'
import { TakedownService } from '../../services/gateway/takedowns/service.ts'
import { PinService } from '../../services/pins/index.ts'
import { RootProvider } from '../../services/providing/root-provider.ts'
import { StatusService } from '../../services/status/index.ts'
import { SlowPeers } from '../../services/status/slow-peers.ts'
import { HistoryMaintenance } from '../../storage/history/maintenance.ts'
import type { PeerPorts } from '../peer-adapters.ts'
import type { WithReplication } from './replication.ts'

/** Adds what users and other peers call. The earlier parts must have loaded their stored state. */
export function wireServices(ports: PeerPorts, earlier: WithReplication) {
  const parts = wireGateway(ports, wirePins(ports, earlier))
  const accounts = new AccountService({ ...parts, whenReadable: (options) => parts.gate.pass(options) })
  const reclaimer = new Reclaimer({
    ...parts,
    content: {
      collectUnattended: (options) => collectUnattended(parts, options),
      isAnyCollectable: (kept, options) => isAnyCollectable(parts, kept, options),
    },
    pending: ports.pendingCollection,
    logger: ports.logger.child('diskinfo'),
  })
  return { ...parts, accounts, reclaimer }
}

export type Parts = ReturnType<typeof wireServices>

/** Adds the pin service, and those through which it places pins and reports on them. */
function wirePins(ports: PeerPorts, earlier: WithReplication) {
  const { settings, policy, replicas, connectivity, clock } = earlier
  const peers = new PeerService(earlier)
  const monitoring = new MonitorService({
    ...earlier,
    pingIntervalMs: settings.monitorPingIntervalMs,
    leavesToOthers: () => skippedTasksOf(settings, policy),
    isInSync: () => replicas.reporter.isInSync,
    linksReport: () => ({ ...connectivity.report(), coordinator: appointeeOf(earlier) }),
  })
  const historyMaintenance = new HistoryMaintenance(earlier)
  const placement = new Placement({ ...earlier, peers })
  const following = { isInUse: false, failures: [] }
  const parts = { ...earlier, peers, monitoring, historyMaintenance, placement, following }
  const status = new StatusService({ ...parts, healthFacts: ports.healthFacts, slowPeers: new SlowPeers(clock) })
  return { ...parts, status, pins: new PinService({ ...parts, status }) }
}

/** Adds what this peer serves and announces to the public. */
function wireGateway(ports: PeerPorts, earlier: ReturnType<typeof wirePins>) {
  const { pinset, consensus, operations, reader, host } = earlier
  const blocks = new BlockSource({
    ...earlier,
    state: pinset,
    ipfs: ports.ipfs,
    readiness: consensus.readiness,
    indexFolder: ports.blockIndexFolder,
    logger: ports.logger.child('gateway'),
  })
  operations.on('pinned', (cid) => blocks.fetched(cid))
  const sites = new SiteService(earlier)
  const takedowns = new TakedownService({
    ...earlier,
    domains: () => host.gateway?.().domains ?? [],
    open: (cid, options) => blocks.open(cid, options),
    openRecord: (cid, options) => blocks.open(cid, { ...options, includesRecords: true }),
  })
  const provider = ports.ipfs.announcesRoots()
    ? new RootProvider({
        ...earlier,
        state: pinset,
        ipfs: ports.ipfs,
        isTakenDown: async (cid, signal) => (await takedowns.denylist({ signal })).blocks(`/ipfs/${cid}`),
        readBlock: async (pin, cid, signal) => reader.open('cluster', pin)(parseCid(cid), { signal }),
      })
    : undefined
  operations.on('pinned', (cid) => provider?.consider(cid))
  return { ...earlier, blocks, sites, takedowns, provider }
}
