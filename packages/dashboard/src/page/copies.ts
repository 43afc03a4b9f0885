import { type PeerPinStatus, TrackerStatus } from '@cluster/interface'
import { texts } from './texts.ts'

/** How good a state is, for its colour. */
export type Level = 'ok' | 'warn' | 'bad' | 'busy' | 'none'

const t = texts.copies

/** Peers with these statuses do not have to hold the pin. */
const ELSEWHERE = TrackerStatus.remote | TrackerStatus.sharded | TrackerStatus.unpinned
const FAILED =
  TrackerStatus.pinError | TrackerStatus.unpinError | TrackerStatus.clusterError | TrackerStatus.unexpectedlyUnpinned
const WORKING = TrackerStatus.pinning | TrackerStatus.pinQueued | TrackerStatus.unpinning | TrackerStatus.unpinQueued

export const levelOf = (status: TrackerStatus): Level => {
  if ((status & FAILED) !== 0) return 'bad'
  if ((status & WORKING) !== 0) return 'busy'
  return status === TrackerStatus.pinned ? 'ok' : 'none'
}

/** The status of a pin in a few words: its errors, or else the work in progress, or else the number of copies. */
export function copiesOf({ peerMap }: { peerMap: ReadonlyMap<string, Pick<PeerPinStatus, 'status'>> }): {
  level: Level
  text: string
  isSettled: boolean
} {
  const statuses = [...peerMap.values()].map(({ status }) => status)
  const count = (mask: number) => statuses.filter((status) => (status & mask) !== 0).length
  const wanted = statuses.length - count(ELSEWHERE)
  const [held, failed, working] = [count(TrackerStatus.pinned), count(FAILED), count(WORKING)]
  if (failed > 0) return { level: 'bad', text: t.failed(failed, wanted), isSettled: false }
  if (working > 0) return { level: 'busy', text: t.held(held, wanted), isSettled: false }
  if (wanted === 0)
    return { level: 'none', text: count(TrackerStatus.sharded) > 0 ? t.sharded : t.none, isSettled: true }
  return { level: 'ok', text: t.all(wanted), isSettled: true }
}
