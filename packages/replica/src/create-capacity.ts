import type { Logger } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { GuardedIpfs, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import { Capacity, type CapacityDeps } from './capacity/capacity.ts'
import { Operations, type OperationsDeps } from './tracker/operations.ts'
import type { TracedPins } from './tracker/traced-pins.ts'

export interface CapacityPorts
  extends Omit<CapacityDeps, 'isInGracePeriod' | 'isBusy' | 'logger'>,
    Pick<OperationsDeps, 'grace' | 'needs'> {
  readonly trackerConfig: OperationsDeps['config']
  readonly policy: Pick<ConsensusPolicy, 'distrusts'>
  readonly traced: TracedPins | undefined
  /** The root logger. The parts log under Go's names. */
  readonly logger: Logger
}

export interface ReplicaCapacity {
  readonly operations: Operations
  readonly capacity: Capacity
  /** IPFS whose pins stop at the reserve and are traced, and whose failed writes are noticed. */
  readonly guardedIpfs: GuardedIpfs
  /** Only for core's `holds/`, and for the store, which unpins the nodes of its leases. */
  readonly removal: IpfsRemoval
}

/** Builds what measures the space of the IPFS node, and the pending operations, on which the measurements depend. */
export function createCapacity(ports: CapacityPorts): ReplicaCapacity {
  const { grace, policy, remote, logger } = ports
  const operations = new Operations({ ...ports, config: ports.trackerConfig, logger: logger.child('pintracker') })
  const capacity = new Capacity({
    ...ports,
    // A false size would make this peer refuse a pin for lack of space.
    remote: {
      pinSizes: (peer, cids, to) => (policy.distrusts(peer) ? Promise.resolve([]) : remote.pinSizes(peer, cids, to)),
    },
    isInGracePeriod: (cid) => grace.isInGracePeriod(cid),
    isBusy: (cid) => operations.has(cid),
    logger: logger.child('diskinfo'),
  })
  operations.on('done', (cid) => capacity.sizes.completed(cid))
  const guardedIpfs = ports.traced?.ipfs(capacity.ipfs) ?? capacity.ipfs
  return { operations, capacity, guardedIpfs, removal: capacity.ipfs }
}
