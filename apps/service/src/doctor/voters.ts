import { DEFAULT_MAX_VOTERS } from '@cluster/core'
import type { PeerStatus } from '@cluster/interface'
import { type Finding, pass, warn } from './finding.ts'

/** Reports this peer's role and the failure tolerance, and settings that are not in effect. */
export function voterFindings(
  { role, quorum }: PeerStatus,
  settings: { readonly max_voters?: number | undefined; readonly never_vote: boolean },
): readonly Finding[] {
  if (quorum === undefined || role === 'outsider') return []
  const { voters, down, failureTolerance, maxVoters = 0 } = quorum
  const isVoter = role !== 'non-voter'
  const text =
    `this peer is a ${isVoter ? 'voter' : 'non-voter'}; ${voters.length - down.length} of ${voters.length} voters are up; ` +
    `failure tolerance: ${failureTolerance}; max_voters: ${maxVoters || 'no limit'}`
  const found = [pass('voters', text)]
  const add = (problem: string, fix: string) =>
    found.push(warn('voters', problem, `${fix} (docs/operations/voters.md)`))
  if (settings.max_voters !== undefined && settings.max_voters !== maxVoters)
    add(
      `max_voters is ${settings.max_voters} here, but the cluster uses ${maxVoters}`,
      'restart this peer if you have just changed it; otherwise set it to the same value',
    )
  if (settings.max_voters === undefined && maxVoters === 0 && voters.length > DEFAULT_MAX_VOTERS)
    add(
      `all ${voters.length} voters count towards the quorum`,
      `set consensus.raft.max_voters to ${DEFAULT_MAX_VOTERS} on one peer, and restart it`,
    )
  if (settings.never_vote && isVoter)
    add(
      'this peer votes although never_vote is set',
      'run enough peers without never_vote to form a quorum, and upgrade the leader if it runs Go',
    )
  return found
}
