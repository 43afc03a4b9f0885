import type { AbortOptions, PeerId } from '@cluster/interface'
import { Connectivity } from '../../membership/peers/index.ts'
import { BalancedAllocator } from '../../replication/placement/allocator/balanced.ts'
import { InFlight } from '../../replication/placement/allocator/in-flight.ts'
import { ReplicaObserver } from '../../replication/replicas/observer.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { WithStorage } from './storage.ts'

/** Adds the view of all peers' replicas and links, and the state from which pins are allocated. */
export function wireReplication(ports: PeerPorts, config: PeerSettings, earlier: WithStorage) {
  const { pinset, ungatedTracker, history, store, clock, random } = earlier
  const allocator = new BalancedAllocator(config.allocateBy, random)
  const replicas = new ReplicaObserver({
    ...earlier,
    allocator,
    log: pinset,
    ipfs: ports.ipfs,
    tracker: ungatedTracker,
  })
  const connectivity = new Connectivity({ ...earlier, replicas })
  history.onEntersOrLeaves((cid, pin) => replicas.lastSeen.changed(cid, pin))
  return {
    ...earlier,
    // The parts of storage report bad blocks themselves.
    ipfs: earlier.verified.watch(earlier.ipfs),
    allocator,
    replicas,
    connectivity,
    inFlight: new InFlight(clock),
    metricsTimedOutAt: new Map<PeerId, number>(),
    awaitedOutages: new Map<PeerId, string>(),
    uploadsFinished: (options: AbortOptions) => store.uploadsFinished(options),
  }
}

export type WithReplication = ReturnType<typeof wireReplication>
