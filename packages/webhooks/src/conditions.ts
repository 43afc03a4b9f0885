import type { Peer } from '@cluster/core'
import { CONDITIONS, isIssue } from '@cluster/health'
import { type AbortOptions, millisOf } from '@cluster/interface'
import type { Conditions } from './alerts.ts'

export interface ConditionsDeps {
  readonly cluster: Pick<Peer['cluster'], 'conditions' | 'peerStatus' | 'work'>
  /** When the webhooks started, in Unix milliseconds. */
  readonly startedAt: number
}

/** Returns the peer's conditions, and keeps the alerts open whose cause a restart has only made the peer forget. */
export async function conditionsOf({ cluster, startedAt }: ConditionsDeps, options: AbortOptions): Promise<Conditions> {
  const [{ present, unknown }, work] = await Promise.all([
    cluster.conditions(options),
    cluster.work().catch(() => undefined),
  ])
  const open = new Set<string>(unknown)
  if (!cluster.peerStatus().ready) open.add('ClusterPinsFail').add('ClusterPinsWait').add('ClusterCannotAllocate')
  // Failures are counted in memory, so a pin from before the start may be about to fail again.
  if (work?.oldest !== undefined && millisOf(work.oldest) < startedAt) open.add('ClusterPinsFail')
  return {
    present: present.filter(isIssue).map((condition) => {
      const { scope, delayMinutes = 0 } = CONDITIONS[condition.name]
      const runbook = `docs/operations/runbook.md#${condition.name.toLowerCase()}`
      return { ...condition, runbook, isShared: scope === 'cluster', forMs: delayMinutes * 60_000 }
    }),
    isUnknown: ({ name }) => open.has(name),
  }
}
