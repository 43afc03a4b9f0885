/** What a removal would do, for the operator to read before it starts. */

import {
  type AbortOptions,
  type BlockedPins,
  ClusterError,
  isAllocatedTo,
  isEverywhere,
  type PeerId,
  type RemovalPlan,
} from '@cluster/interface'
import type { Survey } from '../../holdings/survey.ts'
import type { PlacementDeps } from '../deps.ts'
import { isOnDisk } from '../reconciler/departure.ts'
import { OnlyCopies } from '../reconciler/only-copy.ts'
import { factorsOf } from '../reconciler/plan.ts'
import { leftoversOf } from './leftovers.ts'

/** Judges the removal of all these peers together. A non-member has only leftovers. Throws BAD_REQUEST. */
export async function planRemoval(
  deps: PlacementDeps,
  asked: readonly PeerId[],
  options: AbortOptions = {},
): Promise<RemovalPlan> {
  const { peerSet, policy, holdings } = deps
  if (asked.length === 0) throw new ClusterError('BAD_REQUEST', { why: 'name at least one peer to remove' })
  const known = [...peerSet.storagePeers(), ...(policy.sync.offlinePeers?.() ?? [])]
  const peers = [...new Set(asked)].filter((peer) => known.includes(peer))
  // The machine of a former member has the same.
  const leftovers = await leftoversOf(deps, peers, options)
  if (peers.length === 0)
    return { peers, copied: 0, reduced: 0, onlyCopies: { count: 0, examples: [] }, warnings: [], leftovers }
  using survey = await holdings.survey(options)
  const pins = await countPins(deps, survey, peers)
  // The last peer cannot be removed.
  const warnings = known.length === 1 ? [] : [quorumWarning(deps, survey, peers), copiesWarning(pins.onlyCopies)]
  return {
    peers,
    ...pins,
    warnings: warnings.filter((warning) => warning !== undefined),
    leftovers,
  }
}

async function countPins(deps: PlacementDeps, survey: Survey, peers: readonly PeerId[]) {
  const { guard } = deps.holdings
  const only = new OnlyCopies(deps, survey, peers)
  let [copied, reduced] = [0, 0]
  for await (const chunk of survey.all()) {
    for (const observed of chunk) {
      const { pin } = observed
      only.examine(
        observed,
        peers.some((peer) => isOnDisk(guard, observed, peer)),
      )
      if (!peers.some((peer) => isAllocatedTo(pin, peer))) continue
      const staying = pin.allocations.filter((peer) => !peers.includes(peer))
      const targets = isEverywhere(pin) ? [] : only.keepersOf(observed).filter((peer) => !staying.includes(peer))
      if (targets.length > 0 && staying.length < factorsOf(pin).max) copied++
      else reduced++
    }
  }
  return { copied, reduced, onlyCopies: only.result }
}

const WILL_NOT_SURVIVE = 'the cluster will not survive the failure of a peer'

function quorumWarning({ consensus, peerSet, policy }: PlacementDeps, { reports }: Survey, peers: readonly PeerId[]) {
  if (!policy.needsQuorum) return undefined
  const stays = (peer: PeerId) => !peers.includes(peer)
  const isUp = (peer: PeerId) => reports.get(peer)?.isReachable === true
  const before = peerSet.voters()
  const staying = before.filter(stays)
  // At `max_voters`, other members take the places that become free. Below it, those that do not vote never will.
  const { maxVoters = Number.POSITIVE_INFINITY } = consensus.status().quorum ?? {}
  const spare = peerSet.storagePeers().filter((peer) => stays(peer) && isUp(peer) && !before.includes(peer))
  const voters = before.length < maxVoters ? staying : [...staying, ...spare].slice(0, before.length)
  const [up, needed] = [voters.filter(isUp).length, Math.floor(voters.length / 2) + 1]
  // With fewer, the removal is refused.
  if (up !== needed) return undefined
  return `${WILL_NOT_SURVIVE}: writes will need ${up === 1 ? 'the only running voter' : `all ${up} running voters`}`
}

const copiesWarning = ({ count }: BlockedPins): string | undefined =>
  count === 0 ? undefined : `${WILL_NOT_SURVIVE}: ${count} ${count === 1 ? 'pin' : 'pins'} will have only one copy`
