import { distinctReplicas } from './distinct-replicas.ts'
import { type CidText, isEverywhere, type Pin } from './pin.ts'
import { type GlobalPinInfo, type PeerPinStatus, TrackerStatus } from './status.ts'

/**
 * The metadata key that marks a pin for replacement; its value is `OLD_CID NEW_CID`. The old pin is removed once enough
 * peers hold the new one. Go peers preserve the metadata without interpreting it.
 */
const KEY = 'pin-replaced-by'

/** The CID that will replace this pin, or undefined if it is not being replaced. */
export function successorOf({ cid, metadata }: Pick<Pin, 'cid' | 'metadata'>): CidText | undefined {
  // Check that the marker names this pin's own CID. `pin update` copies metadata to the pin of another CID, and that
  // new pin must not be replaced too.
  const [replaced, by] = (metadata[KEY] ?? '').split(' ')
  return replaced === cid ? by : undefined
}

/** Marks a pin for replacement by the CID `by`. Undefined removes the mark. */
export function withSuccessor(pin: Pin, by: CidText | undefined): Pin {
  const { [KEY]: _, ...metadata } = pin.metadata
  return { ...pin, metadata: by === undefined ? metadata : { ...metadata, [KEY]: `${pin.cid} ${by}` } }
}

const SECOND = 1_000_000_000n
const FAILED_STATUSES: ReadonlySet<TrackerStatus> = new Set([
  TrackerStatus.clusterError,
  TrackerStatus.pinError,
  TrackerStatus.unpinned,
])

const countOf = (peers: readonly PeerPinStatus[]): number => distinctReplicas(peers, (peer) => peer.ipfsPeerId).length

/**
 * Reports whether enough peers hold a pin. If the required number of replicas can no longer be reached, `fault`
 * explains why. A pin with replication factor -1 must be held by all reachable peers.
 */
export function replicationStatusOf(pin: Pin, { peerMap }: GlobalPinInfo): { isHeld: boolean; fault?: string } {
  const peers = [...peerMap.values()].filter(({ status }) => status !== TrackerStatus.remote)
  const reachable = peers.filter(({ status }) => status !== TrackerStatus.clusterError)
  const needed = isEverywhere(pin) ? countOf(reachable) : Math.min(pin.replicationFactorMin, pin.allocations.length)
  // Check the timestamp too. A peer that has not received the new pin yet may still report an older pin of the same
  // CID, such as a direct pin. Timestamps are compared in whole seconds, because that is the precision that peers
  // store.
  const since = (pin.timestamp ?? 0n) / SECOND
  const holders = reachable.filter(
    ({ status, timestamp = 0n }) => status === TrackerStatus.pinned && timestamp / SECOND >= since,
  )
  if (countOf(holders) >= Math.max(1, needed)) return { isHeld: true }
  const failed = peers.filter(({ status }) => FAILED_STATUSES.has(status))
  const others = peers.filter(({ status }) => !FAILED_STATUSES.has(status))
  if (countOf(others) >= Math.max(1, needed)) return { isHeld: false }
  const faults = failed.map(({ peername, error }) => `${peername}: ${error || 'unpinned'}`)
  if (countOf(others) < others.length) faults.push('some of its peers share an IPFS node, and so have only one replica')
  return { isHeld: false, fault: faults.join('; ') }
}
