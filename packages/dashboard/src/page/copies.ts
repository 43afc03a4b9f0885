import {
  type GlobalPinInfo,
  isUnderReplicated,
  type PeerId,
  type PeerPinStatus,
  TrackerStatus,
} from '@cluster/interface'
import { texts } from './texts.ts'

/** How good a state is, for its colour. */
export type Level = 'ok' | 'warn' | 'bad' | 'busy' | 'none'

const t = texts.copies

/** Peers with these statuses do not have to hold the pin. */
const ELSEWHERE = TrackerStatus.remote | TrackerStatus.sharded | TrackerStatus.unpinned
/** The failures that a peer knows without asking IPFS for all its pins. Red rows and the filter share it. */
export const FAILED = TrackerStatus.pinError | TrackerStatus.unpinError
const WORKING = TrackerStatus.pinning | TrackerStatus.pinQueued | TrackerStatus.unpinning | TrackerStatus.unpinQueued

/** The level of a pin's status on one peer. */
export const levelOf = (status: TrackerStatus): Level => {
  if ((status & FAILED) !== 0) return 'bad'
  if ((status & (TrackerStatus.clusterError | TrackerStatus.unexpectedlyUnpinned)) !== 0) return 'warn'
  if ((status & WORKING) !== 0) return 'busy'
  return status === TrackerStatus.pinned ? 'ok' : 'none'
}

export interface Copies {
  readonly level: Level
  readonly text: string
  /** Why replicas are missing. Empty if none is. */
  readonly detail: string
  /** False if the status is likely to change soon. */
  readonly isSettled: boolean
  /** Whether a peer can serve the content. */
  readonly isAvailable: boolean
}

type Status = Pick<GlobalPinInfo, 'allocations' | 'replicas'> & {
  readonly peerMap: ReadonlyMap<PeerId, Pick<PeerPinStatus, 'status'>>
}

/** The cluster-wide status of a pin in a few words. The level follows `replicas`, as the counts of the overview do. */
export function copiesOf({ allocations, peerMap, replicas }: Status): Copies {
  // An unreachable peer does not matter for a pin that is not allocated to it.
  const statuses = [...peerMap]
    .filter(
      ([peer, { status }]) =>
        status !== TrackerStatus.clusterError || allocations.length === 0 || allocations.includes(peer),
    )
    .map(([, { status }]) => status)
  const count = (mask: number) => statuses.filter((status) => (status & mask) !== 0).length
  const expected = statuses.length - count(ELSEWHERE)
  const { confirmed, required } = replicas ?? { confirmed: count(TrackerStatus.pinned), required: 0 }
  const isShort = isUnderReplicated({ confirmed, required })
  const wanted = Math.max(expected, required, confirmed)
  const isSharded = count(TrackerStatus.sharded) > 0
  if (wanted === 0 || (isSharded && !isShort))
    return { level: 'none', text: isSharded ? t.sharded : t.none, detail: '', isSettled: true, isAvailable: isSharded }

  const [failed, working] = [count(FAILED), count(WORKING)]
  const causes = [
    [failed, t.failed],
    [count(TrackerStatus.clusterError), t.unreachable],
    [count(TrackerStatus.unexpectedlyUnpinned), t.missing],
    [working, t.working],
  ] as const
  const detail = causes.flatMap(([n, text]) => (n > 0 ? [text(n)] : [])).join(', ')
  const isSettled = confirmed === wanted && detail === ''
  const level = confirmed === 0 || failed > 0 ? 'bad' : isShort ? 'warn' : working > 0 ? 'busy' : 'ok'
  const text = isSettled ? t.all(wanted) : t.held(confirmed, wanted)
  return { level, text, detail, isSettled, isAvailable: confirmed > 0 }
}
