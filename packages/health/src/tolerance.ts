/** How many peers may fail at the same time (docs/operations/failures.md#what-the-cluster-survives). */

import type { ClusterOverview, QuorumStatus, WriteCapacity } from '@cluster/interface'
import { count, lacksLeader, listOf, quorumOf } from './facts.ts'

export interface ToleranceLine {
  readonly summary: string
  readonly detail: string
}

/** The numbers are those of further failures. They are also 0 if it is too late, and undefined if they are not known. */
export interface FailureTolerance {
  /** After which every pin still has a replica. */
  readonly content: number | undefined
  /** After which an upload at the default replication factors still succeeds. */
  readonly writes: number | undefined
  /** The same in words for people, and what one more would take. */
  readonly lines: readonly ToleranceLine[]
}

/** `failures` is negative if too many peers have failed already. */
interface Answer extends ToleranceLine {
  readonly failures?: number
}

const peersText = (n: number): string => count(n, 'peer', 'peers')
const replicasText = (n: number): string => count(n, 'replica', 'replicas')
const failuresText = (n: number): string => (n === 0 ? 'no failure' : count(n, 'failure', 'failures'))
const joined = (parts: readonly (string | false | undefined)[]): string =>
  new Intl.ListFormat('en-GB').format(parts.filter((part) => typeof part === 'string'))

/** Undefined for the overview of a peer that is starting. */
export function failureToleranceOf(overview: ClusterOverview): FailureTolerance | undefined {
  const { writes: capacity } = overview
  if (capacity === undefined) return undefined
  const [content, writes] = [ofContent(overview, capacity), ofWrites(overview, capacity)]
  const advice = adviceOf(overview, capacity, content.failures, writes.failures)
  return {
    content: content.failures && Math.max(0, content.failures),
    writes: writes.failures && Math.max(0, writes.failures),
    lines: [content, writes, ...(advice ? [advice] : [])].map(({ summary, detail }) => ({ summary, detail })),
  }
}

/** The replicas that a new pin would get. */
const defaultReplicas = ({ replicationFactorMax: max, eligiblePeers }: WriteCapacity): number =>
  max < 0 ? eligiblePeers : Math.min(max, eligiblePeers)

function ofContent({ pins, replicas }: ClusterOverview, capacity: WriteCapacity): Answer {
  if (pins === 0) {
    const expected = defaultReplicas(capacity)
    if (expected === 0) return { summary: 'There is no content yet', detail: 'no peer can take any' }
    const summary = `New content will survive ${failuresText(expected - 1)}`
    return { failures: expected - 1, summary, detail: `a pin gets ${replicasText(expected)}` }
  }
  const { fewestReplicas: fewest, copying = 0 } = replicas ?? {}
  if (fewest === undefined)
    return { summary: 'What the content survives is unknown', detail: 'its replicas are not counted yet' }
  if (fewest === 0) return { failures: -1, summary: 'Content is unavailable', detail: 'a pin has no confirmed replica' }
  const except = copying === 0 ? '' : `, except ${count(copying, 'new pin that has', 'new pins that have')} none yet`
  const detail = fewest === 1 ? 'a pin has only 1 replica' : `every pin has at least ${replicasText(fewest)}${except}`
  return { failures: fewest - 1, summary: `Content survives ${failuresText(fewest - 1)}`, detail }
}

/** The leader takes a moment to notice a voter that has not answered for this overview. */
const votersUp = ({ peers }: ClusterOverview, { voters, down }: QuorumStatus): number =>
  voters.filter((id) => !down.includes(id) && !peers.some(({ peer, error }) => peer === id && error !== '')).length

const majorityOf = ({ voters }: QuorumStatus): number => Math.floor(voters.length / 2) + 1

const dependsOnRelays = (quorum: QuorumStatus): boolean =>
  quorum.failureTolerance < quorum.voters.length - quorum.down.length - majorityOf(quorum)

function ofWrites(overview: ClusterOverview, { requiredReplicas, eligiblePeers, writers }: WriteCapacity): Answer {
  const stopped = (detail: string) => ({ failures: -1, summary: 'Writes have stopped', detail })
  if (lacksLeader(overview)) return stopped('there is no leader')
  if (writers === 0) return stopped('no trusted peer that accepts them is up')
  if (eligiblePeers < requiredReplicas) {
    const detail = `each needs ${peersText(requiredReplicas)}, and ${eligiblePeers} can take it`
    return { failures: -1, summary: 'Uploads cannot get their replicas', detail }
  }
  const limits = [
    {
      failures: eligiblePeers - requiredReplicas,
      why: `an upload needs ${requiredReplicas} of the ${peersText(eligiblePeers)} that can take it`,
    },
  ]
  const quorum = quorumOf(overview)
  if (writers !== undefined)
    limits.unshift({ failures: writers - 1, why: `${count(writers, 'peer accepts', 'peers accept')} them` })
  else if (quorum === undefined)
    return { summary: 'What writes survive is unknown', detail: 'no peer reports the voters' }
  else {
    const up = votersUp(overview, quorum)
    if (up < majorityOf(quorum))
      return stopped(`only ${up} of ${count(quorum.voters.length, 'voter', 'voters')} can be reached`)
    const relays = dependsOnRelays(quorum) ? ' and their relays' : ''
    const failures = Math.min(quorum.failureTolerance, up - majorityOf(quorum))
    limits.unshift({
      failures,
      why: `the quorum needs ${majorityOf(quorum)} of the ${count(up, 'running voter', 'running voters')}${relays}`,
    })
  }
  const failures = Math.min(...limits.map((limit) => limit.failures))
  return {
    failures,
    summary: `Writes survive ${failuresText(failures)}`,
    detail: limits.map(({ why }) => why).join(', and '),
  }
}

/** What has to be put right before more peers or replicas would help. */
function firstStepOf(overview: ClusterOverview, lacksReplicas: boolean): string | undefined {
  const down = overview.peers.flatMap(({ peer, peername, error, ipfsError }) => {
    if (error !== '') return peername || peer
    return ipfsError === '' ? [] : `the IPFS node of ${peername || peer}`
  })
  if (down.length > 0) return `start ${listOf(down)}`
  if (quorumOf(overview)?.down.length) return 'wait until the leader reaches all voters'
  if (lacksReplicas && overview.replicas?.underReplicated) return 'repair the pins that are under-replicated'
  if (lacksReplicas && overview.replicas?.inProgress) return 'wait until the new pins have their replicas'
  return undefined
}

/** What it takes for both the content and the writes to survive one failure more than the weaker of them. */
function adviceOf(
  overview: ClusterOverview,
  capacity: WriteCapacity,
  content: number | undefined,
  writes: number | undefined,
): ToleranceLine | undefined {
  if (content === undefined || writes === undefined || content < 0 || writes < 0) return undefined
  const target = Math.min(content, writes) + 1
  const first = firstStepOf(overview, content < target)
  if (first !== undefined) return { summary: `To survive ${failuresText(target)}`, detail: `first ${first}` }
  const replicas = target + 1
  const { replicationFactorMin: min, replicationFactorMax: max, eligiblePeers, writers } = capacity
  const raisesDefault = content < target && max > 0 && max < replicas
  // `replication set` also raises the minimum, for which uploads then need spare peers.
  const storing = target + (raisesDefault ? replicas : min < 0 ? 2 : min)
  const quorum = writers === undefined ? quorumOf(overview) : undefined
  const voters = quorum ? 2 * target + 1 : 0
  const needs = joined([
    quorum && count(voters, 'voter', 'voters'),
    storing > voters && peersText(storing),
    replicasText(replicas),
  ])
  const added = Math.max(0, voters - overview.peers.length, storing - eligiblePeers)
  const lacksWriters = writers !== undefined && writers <= target
  const hasOwnFactor = content < target && content + 1 < defaultReplicas(capacity)
  const steps = joined([
    added > 0 && `add ${peersText(added)}`,
    lacksWriters && `have ${replicas} trusted peers without \`follower_mode\``,
    ...(quorum ? voterSteps(quorum, voters, added, target) : []),
    raisesDefault && `run \`ipfs-cluster-ctl replication set ${replicas} --existing\``,
    hasOwnFactor &&
      `raise the pins that have fewer replicas than the default with \`ipfs-cluster-ctl pin edit --replication ${replicas}\``,
  ])
  const summary = `Surviving ${failuresText(target)} takes ${needs}`
  return { summary, detail: steps || 'wait until all peers have caught up' }
}

function voterSteps(quorum: QuorumStatus, needed: number, added: number, target: number): readonly (string | false)[] {
  const { voters, maxVoters = Number.POSITIVE_INFINITY, failureTolerance } = quorum
  return [
    maxVoters < needed && `set \`max_voters\` to ${needed}`,
    maxVoters >= needed && voters.length + added < needed && `turn off \`never_vote\` until ${needed} peers vote`,
    failureTolerance < target && dependsOnRelays(quorum) && `have ${target + 1} peers that the others can dial`,
  ]
}
