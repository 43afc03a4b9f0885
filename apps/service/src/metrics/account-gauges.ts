import { type Account, type ClusterApi, QUOTA_NAMES, REQUEST_STATUSES } from '@cluster/interface'
import { Gauge, type Registry } from 'prom-client'

type Sample = readonly [value: number, labels?: Readonly<Record<string, string>>]

/** Registers the usage and the quotas of all accounts. Every peer reports the same values. */
export function registerAccountGauges(registry: Registry, cluster: Pick<ClusterApi, 'accounts' | 'peerStatus'>): void {
  let listing: Promise<readonly Account[]> | undefined
  // The gauges of one scrape share a listing. A peer that is not ready would make the scrape wait.
  const accounts = () => {
    if (!cluster.accounts?.isEnabled || !cluster.peerStatus().ready) return []
    listing ??= cluster.accounts.list().finally(() => {
      listing = undefined
    })
    return listing
  }
  const gauge = (
    name: string,
    help: string,
    labels: readonly string[],
    samples: (account: Account) => readonly Sample[],
  ) =>
    new Gauge({
      name: `ipfscluster_account_${name}`,
      help,
      labelNames: ['account', ...labels],
      registers: [registry],
      async collect() {
        const all = await accounts()
        this.reset()
        for (const account of all)
          for (const [value, more] of samples(account)) this.set({ account: account.name, ...more }, value)
      },
    })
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
