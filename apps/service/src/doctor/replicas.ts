import type { PeerStatus } from '@cluster/interface'
import { replicaProblems } from '../status/replica-problems.ts'
import { type Finding, pass, warn } from './finding.ts'

const FIXES = {
  'under-replicated':
    'start the peers that are down, or add one. The cluster repairs these pins as long as one replica remains',
  unavailable: 'start a peer that holds the unavailable pins, or add the content again',
}

/**
 * Reports under-replicated and unavailable pins. They are only warnings, because `doctor` reserves FAIL for problems
 * that keep this peer from running.
 */
export function replicaFindings(status: PeerStatus): readonly Finding[] {
  const problems = replicaProblems(status)
  if (problems.length > 0)
    return problems.map(({ state, text }) =>
      warn('replicas', `${text}, see \`ipfs-cluster-ctl status --${state}\``, FIXES[state]),
    )
  if (status.replicas === undefined)
    return [
      warn('replicas', 'the running peer has not counted replicas yet', 'run doctor again when the peer is ready'),
    ]
  return [pass('replicas', 'every pin has the required number of confirmed replicas')]
}
