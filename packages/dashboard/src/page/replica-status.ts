import {
  type ClusterOverview,
  type GlobalPinInfo,
  isUnderReplicated,
  type PeerId,
  type PeerPinStatus,
  TrackerStatus,
} from '@cluster/interface'
import { pinTexts } from './pin-texts.ts'
import { texts } from './texts.ts'

/** The severity of a state, which determines its colour. */
export type Level = 'ok' | 'warn' | 'bad' | 'busy' | 'none'

const t = texts.replicas

/** Peers with these statuses do not have to hold the pin. */
const NOT_ALLOCATED = TrackerStatus.remote | TrackerStatus.sharded | TrackerStatus.unpinned
/**
 * The error statuses that a peer can report without listing all its IPFS pins. A pin with one of these statuses is
 * shown in red and matches the error filter.
 */
export const FAILED = TrackerStatus.pinError | TrackerStatus.unpinError
const IN_PROGRESS =
  TrackerStatus.pinning | TrackerStatus.pinQueued | TrackerStatus.unpinning | TrackerStatus.unpinQueued

/** The level of a pin's status on one peer. */
export const levelOf = (status: TrackerStatus): Level => {
  if ((status & FAILED) !== 0) return 'bad'
  if ((status & (TrackerStatus.clusterError | TrackerStatus.unexpectedlyUnpinned)) !== 0) return 'warn'
  if ((status & IN_PROGRESS) !== 0) return 'busy'
  return status === TrackerStatus.pinned ? 'ok' : 'none'
}

export interface ReplicaStatus {
  readonly level: Level
  readonly text: string
  /** Why replicas are missing. Empty if none are. */
  readonly detail: string
  /** False if the status is likely to change soon. */
  readonly isSettled: boolean
  /** Whether a peer can serve the content. */
  readonly isAvailable: boolean
}

type Status = Pick<GlobalPinInfo, 'allocations' | 'replicas'> & {
  readonly peerMap: ReadonlyMap<PeerId, Pick<PeerPinStatus, 'status'>>
}

export const peersInMaintenance = ({ peers }: ClusterOverview): ReadonlySet<PeerId> =>
  new Set(peers.flatMap(({ peer, state }) => (state === 'maintenance' ? peer : [])))

/**
 * Summarizes a pin's status across all peers. The severity (`level`) is derived from the replica count, so that it
 * agrees with the counts on the overview page.
 */
export function replicaStatusOf(
  { allocations, peerMap, replicas }: Status,
  inMaintenance: ReadonlySet<PeerId> = new Set(),
): ReplicaStatus {
  // An unreachable peer does not matter for a pin that is not allocated to it.
  const relevant = [...peerMap].filter(
    ([peer, { status }]) =>
      status !== TrackerStatus.clusterError || allocations.length === 0 || allocations.includes(peer),
  )
  const statuses = relevant.map(([, { status }]) => status)
  const excused = relevant.filter(
    ([peer, { status }]) => status === TrackerStatus.clusterError && inMaintenance.has(peer),
  ).length
  const count = (mask: number) => statuses.filter((status) => (status & mask) !== 0).length
  const expected = statuses.length - count(NOT_ALLOCATED)
  const { confirmed, required } = replicas ?? { confirmed: count(TrackerStatus.pinned), required: 0 }
  const isBelowMinimum = isUnderReplicated({ confirmed, required })
  const wanted = Math.max(expected, required, confirmed)
  const isSharded = count(TrackerStatus.sharded) > 0
  if (wanted === 0 || (isSharded && !isBelowMinimum))
    return { level: 'none', text: isSharded ? t.sharded : t.none, detail: '', isSettled: true, isAvailable: isSharded }

  const [failed, inProgress] = [count(FAILED), count(IN_PROGRESS)]
  const causes = [
    [failed, t.failed],
    [count(TrackerStatus.clusterError) - excused, t.unreachable],
    [excused, pinTexts.inMaintenance],
    [count(TrackerStatus.unexpectedlyUnpinned), t.missing],
    [inProgress, t.inProgress],
  ] as const
  const detail = causes.flatMap(([n, text]) => (n > 0 ? [text(n)] : [])).join(', ')
  const isSettled = confirmed === wanted && detail === ''
  const level = confirmed === 0 || failed > 0 ? 'bad' : isBelowMinimum ? 'warn' : inProgress > 0 ? 'busy' : 'ok'
  const text = isSettled ? t.all(wanted) : t.pinned(confirmed, wanted)
  return { level, text, detail, isSettled, isAvailable: confirmed > 0 }
}
