import { Capacity } from '../../capacity/capacity.ts'
import { defaultHistorySettings } from '../../common/settings/history.ts'
import { Trash } from '../../replication/retention/index.ts'
import { memoryHistoryStores } from '../../storage/history/stores.ts'
import { Operations } from '../../storage/tracker/operations.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { WithCommon } from './common.ts'

/** Adds the space of the IPFS node, and the pending operations and the trash, on which its measurements depend. */
export async function wireCapacity(ports: PeerPorts, config: PeerSettings, earlier: WithCommon) {
  const { pinset, policy, remote, history, metricStore, members, traced } = earlier
  const operations = new Operations({
    ...earlier,
    grace: history,
    config: config.tracker,
    logger: ports.logger.child('pintracker'),
  })
  const trash = await openTrash(ports, config)
  const capacity = new Capacity({
    ...earlier,
    trash,
    state: pinset,
    ipfs: ports.ipfs,
    sizes: ports.sizes,
    stateDisk: ports.stateDisk,
    freeBytes: ports.freeBytes,
    config: config.disk,
    // A false size would make this peer refuse a pin for lack of space.
    remote: {
      pinSizes: (peer, cids, to) => (policy.distrusts(peer) ? Promise.resolve([]) : remote.pinSizes(peer, cids, to)),
    },
    isInGracePeriod: (cid) => history.isInGracePeriod(cid),
    isBusy: (cid) => operations.has(cid),
    metrics: (name) => metricStore.latest(name, members()),
    isLive: (peer) => metricStore.isValid('ping', peer) && members().includes(peer),
    logger: ports.logger.child('diskinfo'),
  })
  operations.on('done', (cid) => capacity.sizes.completed(cid))
  // Later parts get the connector that checks for room, unless they are given `ports.ipfs`.
  const guardedIpfs = traced?.ipfs(capacity.ipfs) ?? capacity.ipfs
  return { ...earlier, operations, trash, capacity, ipfs: guardedIpfs }
}

export type WithCapacity = Awaited<ReturnType<typeof wireCapacity>>

/** Returns undefined unless this peer frees space by itself. */
async function openTrash({ ipfs, trash, clock, logger }: PeerPorts, { cluster }: PeerSettings) {
  if (!cluster.autoGc || !ipfs.canAutoCollect()) return void (await trash?.destroy())
  const { gracePeriodMs } = cluster.history ?? defaultHistorySettings
  return Trash.open({
    store: trash ?? memoryHistoryStores(),
    gracePeriodMs,
    ipfs,
    clock,
    logger: logger.child('diskinfo'),
  })
}
