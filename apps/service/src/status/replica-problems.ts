import type { PeerStatus } from '@cluster/interface'

export interface ReplicaProblem {
  /** Also the flag of `ipfs-cluster-ctl status` that lists these pins. */
  readonly state: 'under-replicated' | 'unavailable'
  readonly text: string
}

/** The counts of a peer that are not 0. A running peer of an older release has only `scarcePins`. */
export function replicaProblems({ replicas, scarcePins = 0 }: PeerStatus): readonly ReplicaProblem[] {
  const counts = [
    ['under-replicated', replicas?.underReplicated ?? scarcePins],
    ['unavailable', replicas?.unavailable ?? 0],
  ] as const
  return counts
    .filter(([, count]) => count > 0)
    .map(([state, count]) => ({ state, text: `${count} ${count === 1 ? 'pin' : 'pins'} ${state}` }))
}
