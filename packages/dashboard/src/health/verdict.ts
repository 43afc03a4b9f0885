import type { ClusterOverview } from '@cluster/interface'
import { type Finding, findingsOf, workOf } from './findings.ts'
import { verdictTexts as t } from './texts.ts'

/** Whether a cluster needs attention. The overview page and `ipfs-cluster-ctl health` both show it. */
export interface Verdict {
  /** That of the most severe finding. Without findings, it is `unknown` until the replicas have been counted. */
  readonly level: Finding['level'] | 'ok' | 'unknown'
  readonly title: string
  /** Empty if there are findings. */
  readonly detail: string
  /** Most severe first. */
  readonly findings: readonly Finding[]
}

/** Judges the answer of `GET /overview`. `now` is in Unix milliseconds. */
export function verdictOf(overview: ClusterOverview, now: number): Verdict {
  const findings = findingsOf(overview, now)
  const [worst] = findings
  if (worst !== undefined) return { level: worst.level, title: t.attention(findings.length), detail: '', findings }
  if (overview.replicas === undefined)
    return { level: 'unknown', title: t.counting, detail: t.countingDetail, findings }
  return { level: 'ok', title: t.healthy, detail: healthyText(overview), findings }
}

function healthyText(overview: ClusterOverview): string {
  const { inProgress } = workOf(overview)
  const online = overview.peers.filter(({ error }) => error === '').length
  const inMaintenance = overview.peers.filter(({ state }) => state === 'maintenance').length
  const text = inProgress > 0 ? t.busy(inProgress) : t.healthyDetail(online)
  return inMaintenance === 0 ? text : `${text} ${t.inMaintenance(inMaintenance)}`
}
