import { type Account, type ClusterApi, QUOTA_NAMES, REQUEST_STATUSES } from '@cluster/interface'
import type { Registry } from 'prom-client'
import { derived, gaugesIn, perScrape, type Sample, type ScrapeDeps } from './gauges.ts'

/** Registers the usage and the quotas of all accounts. Every peer reports the same values. */
export function registerAccountGauges(
  registry: Registry,
  cluster: Pick<ClusterApi, 'accounts' | 'peerStatus'>,
  deps: ScrapeDeps,
): void {
  // A peer that is not ready would make the scrape wait.
  const accounts = perScrape(deps, async () =>
    cluster.accounts?.isEnabled && cluster.peerStatus().ready ? cluster.accounts.list() : [],
  )
  const gauge = (
    name: string,
    help: string,
    labels: readonly string[],
    samples: (account: Account) => readonly Sample[],
  ) => {
    const labelled = (account: Account) =>
      samples(account).map(([value, more]): Sample => [value, { account: account.name, ...more }])
    const read = derived(accounts, (all) => all.flatMap(labelled))
    gaugesIn(registry)(`account_${name}`, help, read, ['account', ...labels])
  }
  gauge('pins', 'Pin requests that count towards the quota of an account', [], ({ usage }) => [[usage.pins]])
  gauge('used_bytes', 'Size of the content that an account requests', [], ({ usage }) => [[usage.bytes]])
  gauge('requests', 'Pin requests of an account, by status', ['status'], ({ usage }) =>
    REQUEST_STATUSES.map((status) => [usage[status], { status }]),
  )
  const units = { pins: 'pins', bytes: 'bytes', replication: 'replicas', rate: 'requests_per_second' } as const
  for (const name of QUOTA_NAMES)
    gauge(`quota_${units[name]}`, `The limit of an account for ${name}, if it has one`, [], ({ quota }) => {
      const limit = quota[name]
      return limit === undefined ? [] : [[limit]]
    })
}
