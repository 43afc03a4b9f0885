import type { PeerStatus } from '@cluster/interface'

export interface ReplicaProblem {
  /** The kind of problem. `ipfs-cluster-ctl status` has a flag of the same name that lists the affected pins. */
  readonly state: 'under-replicated' | 'unavailable'
  readonly text: string
}

/** Returns the numbers of under-replicated and unavailable pins from a peer's status, omitting zeros. */
export function replicaProblems({ replicas }: PeerStatus): readonly ReplicaProblem[] {
  const counts = [
    ['under-replicated', replicas?.underReplicated ?? 0],
    ['unavailable', replicas?.unavailable ?? 0],
  ] as const
  return counts
    .filter(([, count]) => count > 0)
    .map(([state, count]) => ({ state, text: `${count} ${count === 1 ? 'pin' : 'pins'} ${state}` }))
}
