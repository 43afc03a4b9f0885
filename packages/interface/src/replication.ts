/** The only definition of "replicated" (docs/internals/replication.md#when-a-pin-is-replicated). */

import { distinctReplicas } from './distinct-replicas.ts'
import type { PeerId, UnixNanos } from './pin.ts'
import type { Replication } from './replicas.ts'
import { type GlobalPinInfo, type PeerPinStatus, TrackerStatus } from './status.ts'

/** What is known about a pin on one of the peers that should hold it. */
export interface Replica {
  /** The peer's name or ID. */
  readonly name: string
  /** `unreachable`: the peer or its IPFS node does not respond. */
  readonly state: Replication['status'] | 'unreachable'
  /** The ID of the peer's IPFS node. Peers that share a node have one replica. */
  readonly node?: PeerId | undefined
  readonly error?: string
}

const countOf = (replicas: readonly Replica[]): number => distinctReplicas(replicas, ({ node }) => node).length

/**
 * Judges a pin by its minimum replication factor and its replicas. Factor -1 requires every reachable peer, and at
 * least two unless there is only one.
 */
export function replicationOf(minimum: number, replicas: readonly Replica[]): Replication {
  const having = (...states: Replica['state'][]) => replicas.filter(({ state }) => states.includes(state))
  const [held, reachable] = [countOf(having('pinned')), countOf(having('pinned', 'pinning', 'queued', 'failed'))]
  const fewest = minimum > 0 ? minimum : Math.min(Math.max(countOf(replicas), 1), 2)
  const required = minimum > 0 ? minimum : Math.max(fewest, reachable)
  // Factor -1 waits for each of the peers that share a node ID: they may be clones with separate disks.
  const confirmed = minimum > 0 ? held : reachable - countOf(having('pinning', 'queued', 'failed'))
  const unreachable = having('unreachable').map(({ name }) => name)
  const counts = { confirmed, required, isStored: held >= fewest, unreachable }
  if (confirmed >= required) return { status: 'pinned', ...counts }

  const status = having('pinned', 'pinning', 'failed').length > 0 ? 'pinning' : 'queued'
  const remaining = having('pinned', 'pinning', 'queued')
  const hasFailed = having('failed').length > 0
  if (countOf(remaining) >= required && (minimum > 0 || !hasFailed)) return { status, ...counts }
  const faults = having('failed', 'unreachable').map(({ name, state, error }) => `${name}: ${error || state}`)
  if (countOf(remaining) < remaining.length)
    faults.push('some of its peers share an IPFS node, and so have only one replica. Give each peer its own node')
  const fault = faults.length > 0 && { fault: faults.join('; ') }
  return { status: hasFailed ? 'failed' : status, ...counts, ...fault }
}

const STATES: Partial<Record<TrackerStatus, Replica['state']>> = {
  [TrackerStatus.pinned]: 'pinned',
  [TrackerStatus.pinning]: 'pinning',
  [TrackerStatus.clusterError]: 'unreachable',
  [TrackerStatus.undefined]: 'failed',
  [TrackerStatus.pinError]: 'failed',
  [TrackerStatus.unpinError]: 'failed',
}
/** The message of IPFS_UNREACHABLE, which a queued or failed pin shows. A status has no error code. */
const IPFS_DOWN = 'IPFS is not reachable at '
const SECOND = 1_000_000_000n

/**
 * Whether a peer's timestamp of a pin is from before the write at `since`. The peer then speaks of an older pin of the
 * same CID, such as a direct one, which confirms no replica. Peers store timestamps in whole seconds.
 */
export const isEarlierWrite = (timestamp: UnixNanos = 0n, since: UnixNanos = 0n): boolean =>
  timestamp / SECOND < since / SECOND

/** Reads a peer's status as a replica of the pin that was written at `since`. */
export function replicaOf(peer: PeerId, reported: PeerPinStatus, since: UnixNanos = 0n): Replica {
  const { peername, status, ipfsPeerId: node, error, timestamp } = reported
  const isStale = status === TrackerStatus.pinned && isEarlierWrite(timestamp, since)
  const state = error.startsWith(IPFS_DOWN) ? 'unreachable' : (STATES[status] ?? 'queued')
  return { name: peername || peer, state: isStale ? 'queued' : state, node, error }
}

/** The replicas that a status shows. Prefer its `replication`, which also knows of absent and untrusted peers. */
export const replicasIn = ({ peerMap }: Pick<GlobalPinInfo, 'peerMap'>, since?: UnixNanos): readonly Replica[] =>
  [...peerMap].flatMap(([peer, each]) => (each.status === TrackerStatus.remote ? [] : replicaOf(peer, each, since)))
