import { type ConditionName, type HealthVerdict, healthVerdictOf } from '@cluster/health'
import type { ClusterOverview, Condition } from '@cluster/interface'

/** Something that needs attention, and what to do about it. */
export interface Finding {
  readonly level: 'bad' | 'warn'
  readonly title: string
  readonly fix: string
  /** The route with more details. */
  readonly path?: readonly string[]
  readonly query?: Readonly<Record<string, string>>
}

/** Whether a cluster needs attention, as the overview page shows it. */
export interface Verdict {
  /** That of the most severe finding. Without findings, it is `unknown` until the replicas have been counted. */
  readonly level: Finding['level'] | 'ok' | 'unknown'
  readonly title: string
  /** Empty if there are findings. */
  readonly detail: string
  /** Most severe first. */
  readonly findings: readonly Finding[]
}

const LEVELS = { healthy: 'ok', unknown: 'unknown', warning: 'warn', critical: 'bad' } as const

/** The filter that lists the pins with a condition. */
const PIN_FILTERS: ReadonlyMap<string, string> = new Map<ConditionName, string>([
  ['ClusterPinsUnavailable', 'unavailable'],
  ['ClusterPinsScarce', 'under-replicated'],
  ['ClusterPinsFail', 'error'],
  ['ClusterPinsWait', 'waiting'],
])

/** Renders the answer of `GET /overview`, with links. `now` is in Unix milliseconds. */
export function verdictOf(overview: ClusterOverview, now: number): Verdict {
  const { status, summary, detail, issues } = healthVerdictOf(overview, now)
  return { level: LEVELS[status], title: summary, detail, findings: issues.map(findingOf) }
}

function findingOf(condition: HealthVerdict['issues'][number]): Finding {
  const { severity, summary, fix } = condition
  return { level: LEVELS[severity], title: summary, fix, ...linkOf(condition) }
}

function linkOf({ name, peer }: Condition): Pick<Finding, 'path' | 'query'> {
  const state = PIN_FILTERS.get(name)
  if (state !== undefined) return { path: ['pins'], query: { state } }
  if (peer !== undefined) return { path: ['peers', peer] }
  return name === 'ClusterPeerDown' ? { path: ['peers'], query: { search: 'unreachable' } } : { path: ['peers'] }
}
