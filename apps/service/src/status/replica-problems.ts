import type { PeerStatus } from '@cluster/interface'

export interface ReplicaProblem {
  /** Also the name of the `ipfs-cluster-ctl status` flag that lists these pins. */
  readonly state: 'under-replicated' | 'unavailable'
  readonly text: string
}

/** Returns the non-zero counts in a peer's status. A peer running an older release only reports `scarcePins`. */
export function replicaProblems({ replicas, scarcePins = 0 }: PeerStatus): readonly ReplicaProblem[] {
  const counts = [
    ['under-replicated', replicas?.underReplicated ?? scarcePins],
    ['unavailable', replicas?.unavailable ?? 0],
  ] as const
  return counts
    .filter(([, count]) => count > 0)
    .map(([state, count]) => ({ state, text: `${count} ${count === 1 ? 'pin' : 'pins'} ${state}` }))
}
