import type { Peer, PeerFacts } from '@cluster/core'
import { type AbortOptions, millisOf } from '@cluster/interface'
import { CONDITIONS, isIssue, type PeerHealthFacts } from '@cluster/interface/health'
import type { Conditions } from './alerts.ts'

/** What a program knows about its peer. Only one that makes backups or serves TLS has the optional methods. */
export interface Facts extends Pick<PeerFacts, 'ipfs' | 'stateDisk'> {
  backup?(): Promise<{ intervalMs: number; lastSuccessMs: number | undefined; error: string | undefined } | undefined>
  certificates?(): readonly { readonly api: string; readonly expiresMs: number }[]
}

/** Converts the deprecated option `facts`. */
export async function healthFactsOf(facts: Facts): Promise<Partial<PeerHealthFacts>> {
  const [{ error = '', storage }, disk, backup] = await Promise.all([facts.ipfs(), facts.stateDisk(), facts.backup?.()])
  return {
    ipfsError: error,
    usedBytes: storage && BigInt(Math.round(storage.totalBytes - storage.freeBytes)),
    freeBytes: storage && BigInt(Math.round(storage.freeBytes)),
    stateShortage: disk?.isLow ? 'its state disk is below its reserve' : undefined,
    backup,
    certificates: facts.certificates?.(),
  }
}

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
