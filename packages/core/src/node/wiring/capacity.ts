import { defaultHistorySettings } from '@cluster/peer-kit'
import type { GuardedIpfs, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import { Capacity, Operations } from '@cluster/replica'
import { AutoGc } from '../../holds/index.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { CommonParts } from './common.ts'

export interface CapacityInputs {
  readonly ports: Pick<PeerPorts, 'ipfs' | 'logger' | 'sizes' | 'stateDisk' | 'freeBytes'>
  readonly config: Pick<PeerSettings, 'tracker' | 'disk'>
  readonly common: CommonParts
}

export interface CapacityParts {
  readonly operations: Operations
  /** Undefined unless this peer frees space by itself. */
  readonly autoGc: AutoGc | undefined
  readonly capacity: Capacity
  /** IPFS whose pins stop at the reserve and are traced, and whose failed writes are noticed. */
  readonly guardedIpfs: GuardedIpfs
  /** Only for `holds/`, and for the store, which unpins the nodes of its leases. */
  readonly removal: IpfsRemoval
}

/** The space of the IPFS node, and the pending operations and removed content, on which its measurements depend. */
export async function wireCapacity(inputs: CapacityInputs): Promise<CapacityParts> {
  const { ports, config } = inputs
  const { self, clock, random, remote, history, metricStore } = inputs.common
  const { traced, members, pinset, policy, needs } = inputs.common
  const operations = new Operations({
    self,
    needs,
    grace: history.grace,
    config: config.tracker,
    clock,
    logger: ports.logger.child('pintracker'),
  })
  const autoGc = await openAutoGc(inputs)
  const capacity = new Capacity({
    self,
    autoGc,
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
    isInGracePeriod: (cid) => history.grace.isInGracePeriod(cid),
    isBusy: (cid) => operations.has(cid),
    metrics: (name) => metricStore.latest(name, members()),
    isLive: (peer) => metricStore.isValid('ping', peer) && members().includes(peer),
    random,
    clock,
    logger: ports.logger.child('diskinfo'),
  })
  operations.on('done', (cid) => capacity.sizes.completed(cid))
  const guardedIpfs = traced?.ipfs(capacity.ipfs) ?? capacity.ipfs
  return { operations, autoGc, capacity, guardedIpfs, removal: capacity.ipfs }
}

async function openAutoGc({ ports, common }: CapacityInputs): Promise<AutoGc | undefined> {
  const { settings, history, pinset, rawIpfs, clock, graceClock } = common
  if (!settings.autoGc || !rawIpfs.canAutoCollect()) {
    history.autoGc = undefined
    await history.flush()
    return undefined
  }
  const { gracePeriodMs } = settings.history ?? defaultHistorySettings
  return AutoGc.open({
    history,
    state: pinset,
    gracePeriodMs,
    ipfs: rawIpfs,
    clock,
    steadyClock: graceClock,
    logger: ports.logger.child('diskinfo'),
  })
}
