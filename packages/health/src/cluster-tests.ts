/** The tests of the conditions that compare several peers. */

import { ClusterError } from '@cluster/interface'
import { count, type HealthFacts, lacksLeader, listOf, nameIn, quorumOf } from './facts.ts'
import type { Occurrence } from './rule.ts'

type Result = readonly Occurrence[] | undefined

/** The fewest voters that keep a quorum when one fails. */
const TOLERANT_VOTERS = 3

export function peersDown(facts: HealthFacts): Result {
  const { peers } = facts
  const unreachable = peers.filter(({ error, state }) => error !== '' && state !== 'maintenance')
  // A crdt cluster has no list of members, so a trusted peer that has been away for long is not in the overview.
  const absent = peers
    .flatMap(({ status }) => status?.sync?.absentPeers ?? [])
    .filter((id) => !peers.some(({ peer }) => peer === id))
  const down = [...new Set([...unreachable.map(({ peer }) => peer), ...absent])]
  // A peer that has not been ready yet exchanges no pings, so it sees nobody as down.
  if (down.length === 0 && !peers.some(({ status }) => status?.ready)) return undefined
  return down.map((peer) => {
    const { message } = new ClusterError('OLD_RELEASE', { peers: [peer] })
    return unreachable.some(({ error }) => error === message)
      ? { summary: `${nameIn(facts, peer)} runs a release before 2.0.0, and counts as down`, fix: 'Upgrade it.', peer }
      : { summary: `${nameIn(facts, peer)} is unreachable`, peer }
  })
}

export function noLeader(facts: HealthFacts): Result {
  const isLacking = lacksLeader(facts)
  if (!isLacking) return isLacking === undefined ? undefined : []
  const reporting = facts.peers.filter(({ status }) => status !== undefined)
  // A peer outside the cluster cannot tell whether that has a leader.
  if (reporting.every(({ status }) => status?.role === 'outsider')) {
    const summary = `${listOf(reporting.map(({ peer }) => nameIn(facts, peer)))} is not a member of a cluster, and knows no leader`
    const fix =
      'If it was removed, use another peer. Otherwise `ipfs-cluster-service status` shows what it is waiting for.'
    return [{ summary, fix }]
  }
  const voters = quorumOf(facts)?.voters.length ?? facts.peers.length
  const fix = `A quorum of ${Math.floor(voters / 2) + 1} of ${voters} voters must be running and able to reach each other. If they are lost for good, follow docs/operations/majority-lost.md.`
  return [{ summary: 'No leader: the cluster cannot accept writes', fix }]
}

/** A single peer, a `max_voters` below three and maintenance are the operator's choice. */
export function noFailureTolerated(facts: HealthFacts): Result {
  if (lacksLeader(facts) !== false) return undefined
  const quorum = quorumOf(facts)
  if (quorum === undefined || quorum.failureTolerance > 0) return []
  const { voters, down, neededRelays = [], maxVoters = TOLERANT_VOTERS } = quorum
  if (neededRelays.length > 0) {
    const summary = `The quorum depends on the relay ${listOf(neededRelays.map((peer) => nameIn(facts, peer)))}`
    return [{ summary, fix: 'Add a peer that the others can dial, or forward the cluster port to one of them.' }]
  }
  if (voters.length < TOLERANT_VOTERS) {
    if (facts.peers.length === 1 || maxVoters < TOLERANT_VOTERS) return []
    const summary = `With ${count(voters.length, 'voter', 'voters')}, one failure stops all writes`
    return [{ summary, fix: 'Add a peer without `never_vote`: three voters tolerate one failure.' }]
  }
  const isPlanned = down.every((id) => facts.peers.some(({ peer, state }) => peer === id && state === 'maintenance'))
  return isPlanned ? [] : [{ summary: 'If one more voter fails, writes stop' }]
}

/** Names the keys, and the groups of peers that agree on them. A peer omits the keys that do not apply to it. */
export function differingSettings({ peers }: HealthFacts): Result {
  const keysBySplit = new Map<string, readonly string[]>()
  for (const key of new Set(peers.flatMap(({ settings = {} }) => Object.keys(settings)))) {
    const groups = new Map<string, readonly string[]>()
    for (const { peer, peername, settings } of peers) {
      const digest = settings?.[key]
      if (digest !== undefined) groups.set(digest, [...(groups.get(digest) ?? []), peername || peer])
    }
    const split = [...groups.values()].map(listOf).join(' versus ')
    if (groups.size > 1) keysBySplit.set(split, [...(keysBySplit.get(split) ?? []), key])
  }
  const parts = [...keysBySplit].map(([split, keys]) => `${keys.join(', ')} (${split})`)
  return parts.length === 0 ? [] : [{ summary: `Peers have different settings: ${parts.join('; ')}` }]
}
