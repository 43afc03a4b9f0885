import type { ClusterOverview, Condition, ReplicaHealth } from '@cluster/interface'
import type { ConditionName } from './conditions.ts'
import { evaluate } from './evaluate.ts'
import { count, listOf, nameIn } from './facts.ts'

type Issue = Condition & { readonly severity: 'critical' | 'warning' }

/** Whether a condition needs attention, as opposed to being only worth knowing. */
export const isIssue = <T extends Condition>(condition: T): condition is T & Issue => condition.severity !== 'info'

/** Whether a cluster needs attention, in words for people. */
export interface HealthVerdict {
  /** That of the most severe issue. Without issues, it is `unknown` until the replicas have been counted. */
  readonly status: Issue['severity'] | 'healthy' | 'unknown'
  readonly summary: string
  /** Empty if there are issues. */
  readonly detail: string
  /** Most severe first. */
  readonly issues: readonly Issue[]
}

/** A condition that more peers have is shown as one issue. */
const SEPARATE_MAX = 3
const OF_REPLICAS: readonly ConditionName[] = ['ClusterPinsUnavailable', 'ClusterPinsScarce']

/** An overview that no peer has made, as `doctor` builds from a public status, has no conditions: they are evaluated here. */
export const conditionsIn = (overview: ClusterOverview, now: number): readonly Condition[] =>
  overview.conditions ?? evaluate(overview, now).present

/** Replaces the peer's last periodic count of replicas, which is too old for a command that follows an `add`. */
export function withReplicaCount(overview: ClusterOverview, replicas: ReplicaHealth, now: number): ClusterOverview {
  const others = conditionsIn(overview, now).filter(({ name }) => !OF_REPLICAS.some((each) => each === name))
  const recounted = { ...overview, replicas: replicas.faults ?? replicas }
  return { ...recounted, conditions: [...others, ...evaluate(recounted, now, OF_REPLICAS).present] }
}

/** Renders the answer of `GET /overview`. `now` is in Unix milliseconds. */
export function healthVerdictOf(overview: ClusterOverview, now: number): HealthVerdict {
  const issues = [...Map.groupBy(conditionsIn(overview, now), ({ name }) => name).values()]
    .flatMap((same) => merged(same, overview))
    .filter(isIssue)
    .sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
  const [worst] = issues
  if (worst !== undefined) {
    const summary = count(issues.length, 'issue needs attention', 'issues need attention')
    return { status: worst.severity, summary, detail: '', issues }
  }
  if (overview.replicas === undefined) {
    const detail = 'This peer does not know yet whether every pin has enough replicas.'
    return { status: 'unknown', summary: 'Counting replicas…', detail, issues }
  }
  return { status: 'healthy', summary: 'Cluster is healthy', detail: healthyText(overview), issues }
}

function merged(same: readonly Condition[], overview: ClusterOverview): readonly Condition[] {
  const [first] = same
  const peers = [...new Set(same.flatMap(({ peer }) => peer ?? []))]
  if (first === undefined || peers.length <= SEPARATE_MAX) return same
  const { name, severity, summary, fix } = first
  const others = listOf(peers.slice(1).map((peer) => nameIn(overview, peer)))
  return [{ name, severity, summary: `${summary} (also ${others})`, fix }]
}

function healthyText({ peers, replicas }: ClusterOverview): string {
  const pending = peers.reduce((sum, { work }) => sum + (work ? work.queued + work.pinning : 0), 0)
  // Go peers report no work, and the count may be newer than the overview.
  const inProgress = Math.max(pending, replicas?.inProgress ?? 0)
  const online = peers.filter(({ error }) => error === '').length
  const inMaintenance = peers.filter(({ state }) => state === 'maintenance').length
  const text =
    inProgress > 0
      ? `${count(inProgress, 'replica is', 'replicas are')} being pinned.`
      : `${count(online, 'peer is', 'peers are')} online, and every pin has enough replicas.`
  return inMaintenance === 0 ? text : `${text} ${count(inMaintenance, 'peer is', 'peers are')} in maintenance.`
}
